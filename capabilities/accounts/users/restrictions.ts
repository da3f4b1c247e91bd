/**
 * Reduces a stored resource to what it may have. Leaving a rejected MySQLUser out of the agent's document would
 * let its account keep everything (docs/security.md, Cross-namespace access). Pure.
 */
import { allowsNamespace } from "../../../api/kinds/allowedNamespaces";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName, listGrants, type MySQLUserGrant } from "../../../api/kinds/mysqluser";
import { listPermittedGrants } from "../../../api/mysql/grantRules";
import { MySQLUserDefaults } from "../../../api/generated/mysqluser";
import { trustsNamespace } from "./counterparts";
import type { AccountReconcileOutcome } from "./outcome";
import type { ReplicatedLogin } from "./replicatedLogin";
import {
  isLockedOnDeletion,
  isUserResource,
  type AccountResource,
  type SecretsAccess,
  type UserResource,
} from "./resources";

export interface UserRejection {
  /** The stored resource. */
  readonly user: UserResource;
  /** The outcome with admission's message. */
  readonly outcome: AccountReconcileOutcome;
  /** The older resources with the same account name. */
  readonly namesakes: readonly UserResource[];
  /** The spec would be accepted from a trusted namespace. */
  readonly lacksOnlyTrust: boolean;
  /** `spec.hosts` cannot be enforced, so the account must admit nobody. */
  readonly hasRejectedHosts: boolean;
}

/** Returns the resource with the spec that is applied. It must never be written back. */
export function restrictResource(
  object: AccountResource,
  cluster: MySQLCluster,
  rejection: UserRejection | undefined,
): AccountResource {
  const { namespace = "" } = object.metadata;
  const isTenant = !trustsNamespace(cluster, namespace);
  if (!isUserResource(object))
    return isTenant ? { ...object, spec: { ...object.spec, adopt: false } } : object;
  const mustLock =
    isLockedOnDeletion(object) ||
    !allowsNamespace(cluster, namespace) ||
    rejection?.hasRejectedHosts === true;
  if (!isTenant && !rejection && !mustLock) return object;
  const spec = {
    ...object.spec,
    adopt: false,
    hosts: listUncontestedHosts(object, rejection?.namesakes ?? []),
    grants: listPermittedGrants(object.spec, { isTenant }),
    ...(isTenant && { roles: [] }),
    ...(mustLock && { locked: true }),
  };
  return { ...object, spec };
}

const listHosts = ({ spec }: UserResource): readonly string[] => spec.hosts ?? MySQLUserDefaults.hosts;

/** The document needs at least one host. With only contested hosts, a duplicate gets no password to create one. */
function listUncontestedHosts(user: UserResource, namesakes: readonly UserResource[]): readonly string[] {
  const claimed = namesakes.flatMap(listHosts);
  const own = listHosts(user).filter((host) => !claimed.includes(host) || user.status?.hosts?.includes(host));
  return own.length > 0 ? own : listHosts(user);
}

const isDuplicate = ({ user, namesakes }: UserRejection): boolean =>
  namesakes.length > 0 && !user.status?.hosts?.length;

/** An unlisted namespace must learn nothing about a replicated account, and a duplicate must not inherit it. */
export const mayCompareWithSource = (rejection: UserRejection, cluster: MySQLCluster): boolean =>
  allowsNamespace(cluster, rejection.user.metadata.namespace ?? "") && !isDuplicate(rejection);

/** The lock for rejected hosts ends without a change of the spec, so it must not hide that the source has locked the user. */
export const withDeclaredLock = (restricted: AccountResource, { user }: UserRejection): AccountResource =>
  isUserResource(restricted)
    ? { ...restricted, spec: { ...restricted.spec, locked: user.spec.locked } }
    : restricted;

/** `replicated` is set if the user is being compared with the source cluster. */
export function chooseSecretsAccess(
  user: UserResource,
  cluster: MySQLCluster,
  rejection: UserRejection | undefined,
  replicated?: ReplicatedLogin,
): SecretsAccess {
  const { metadata, status } = user;
  // After a promotion, the Secret may be older than the account's password.
  if ((rejection && isDuplicate(rejection)) || (!replicated && status?.replicatedFrom !== undefined))
    return "none";
  if (isLockedOnDeletion(user) || !allowsNamespace(cluster, metadata.namespace ?? "")) return "readOnly";
  // The Secret of a replicated account remembers whether its password is outdated.
  return rejection && !rejection.lacksOnlyTrust && !replicated?.hashes ? "existing" : "full";
}

/** Adds the state of the account to admission's message. `applied` is the outcome of the restricted spec. */
export function buildRestrictedOutcome(
  { user, outcome }: UserRejection,
  restricted: UserResource,
  applied: AccountReconcileOutcome | undefined,
): AccountReconcileOutcome {
  const { hosts = user.status?.hosts ?? [], findings, compromisedAt } = applied ?? {};
  const withheld = listWithheld(user, restricted).join("; ");
  const isApplied = applied?.phase === "Ready";
  const verb = isApplied ? "Revoked" : "To be revoked";
  const details = [
    withheld !== "" && `${verb} from account ${getAccountName(user)}: ${withheld}.`,
    isApplied ? "The rest of the spec is applied." : applied?.message,
  ];
  const message = [outcome.message, ...(hosts.length > 0 ? details : [])].filter(Boolean).join(" ");
  return { ...outcome, message, hosts: applied?.hosts, findings, compromisedAt };
}

const listGrantItems = (grants: readonly MySQLUserGrant[]): string[] =>
  grants.flatMap(({ scope, preset, privileges = [], grantOption }) =>
    [...(preset ? [`preset ${preset}`] : privileges), ...(grantOption ? ["GRANT OPTION"] : [])].map(
      (name) => `${name} on ${scope}`,
    ),
  );

function listWithheld(stored: UserResource, restricted: UserResource): string[] {
  const [declared = [], permitted = []] = [stored, restricted].map(({ spec }) => [
    ...(spec.locked ? [] : ["all logins, by locking it"]),
    ...listGrantItems(listGrants(spec)),
    ...(spec.roles ?? []).map((role) => `role ${role}`),
  ]);
  return [...new Set(declared)].filter((item) => !permitted.includes(item));
}
