/** Decides what a resource of a replica cluster inherits from the source cluster (docs/adr/0058). Pure. */
import { findAccessDenial } from "../../../api/kinds/access";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import type { InspectedObject } from "../../../api/wire/accountsInspection";
import type { AccountHandover } from "../../../api/wire/users";
import type { ReplicatedLogin } from "./replicatedLogin";
import { formatAccountOwner, type AccountResource, type UserResource } from "./resources";
import { openSealedLogin, type SharedLogin } from "./sealedLogin";

export interface AccountSource {
  /** Absent if the source is in another Kubernetes cluster. */
  readonly namespace?: string;
  /** Absent if the source is remote, has been deleted or has withdrawn its consent. */
  readonly cluster?: MySQLCluster;
  /** Opens the logins that the source has sealed. */
  readonly loginKey?: string;
}

export interface CounterpartContext {
  readonly cluster: MySQLCluster;
  /** The keys of all resources of `cluster`. */
  readonly declaredKeys: ReadonlySet<string>;
  readonly handover?: AccountHandover;
  readonly source: AccountSource;
}

export const trustsNamespace = (cluster: MySQLCluster, namespace: string | undefined): boolean =>
  findAccessDenial({ metadata: { namespace } }, "adopt", cluster) === undefined;

/**
 * Whether the resource could also get the account by its own means: by setting `adopt`, or by using the other
 * name in its own namespace. `status.counterpart` counts only then, so a forged status gains nothing.
 */
export function mayInheritFrom(
  { kind, metadata }: AccountResource,
  owner: string,
  { cluster, declaredKeys }: Pick<CounterpartContext, "cluster" | "declaredKeys">,
): boolean {
  if (owner === formatAccountOwner({ metadata })) return true;
  if (declaredKeys.has(`${kind} ${owner}`)) return false;
  const [namespace] = owner.split("/");
  return namespace === metadata.namespace || trustsNamespace(cluster, metadata.namespace);
}

/** Returns the recorded owner if it stands for the same declaration at the other site. */
export function findCounterpart(
  object: AccountResource,
  { recordedOwner }: InspectedObject,
  context: CounterpartContext,
): string | undefined {
  if (recordedOwner === undefined || !mayInheritFrom(object, recordedOwner, context)) return undefined;
  const { source, handover } = context;
  const [namespace = ""] = recordedOwner.split("/");
  if (namespace === object.metadata.namespace || namespace === source.namespace) return recordedOwner;
  if (source.cluster) return trustsNamespace(source.cluster, namespace) ? recordedOwner : undefined;
  const isRemoteNamespace = source.namespace === undefined && handover?.notFrom.includes(namespace) === false;
  return isRemoteNamespace || recordedOwner === object.status?.counterpart ? recordedOwner : undefined;
}

/** Returns what the user's Secrets may learn about the replicated account. */
export function readReplicatedLogin(
  user: UserResource,
  found: InspectedObject,
  context: CounterpartContext,
): ReplicatedLogin {
  const isTrusted = trustsNamespace(context.cluster, user.metadata.namespace);
  const counterpart = findCounterpart(user, found, context);
  const { hashes, subject } = found;
  if (counterpart === undefined)
    return user.spec.adopt === true && isTrusted ? { hashes, mayStoreHashes: true } : {};
  const isSameNamespace = counterpart.startsWith(`${user.metadata.namespace}/`);
  // A namespace with the same name in another Kubernetes cluster may belong to someone with more rights.
  const mayStoreHashes = isTrusted || context.source.namespace !== undefined;
  const shared = openCurrentLogin(user, found, context.source);
  const mayRead = shared?.isTrusted === true ? mayStoreHashes : isSameNamespace;
  return { hashes, subject, mayStoreHashes, sharedPassword: mayRead ? shared : undefined };
}

/** Ignores a sealed login that no longer describes the account's passwords. */
function openCurrentLogin(
  user: UserResource,
  { recordedOwner = "", sealedLogin, hashes }: InspectedObject,
  { loginKey }: AccountSource,
): SharedLogin | undefined {
  if (user.spec.password || loginKey === undefined || sealedLogin === undefined) return undefined;
  const login = openSealedLogin(loginKey, { owner: recordedOwner, name: getAccountName(user) }, sealedLogin);
  return login?.record.hashes.join() === hashes?.join() ? login : undefined;
}
