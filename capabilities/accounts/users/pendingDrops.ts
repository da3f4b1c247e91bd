/**
 * Tracks accounts whose MySQLUser was deleted while their cluster did not exist. They are recorded in the
 * `<cluster>-system` Secret, which is retained with the volumes, and dropped when the cluster is recreated on
 * those volumes. A missing MySQLUser alone never causes a drop.
 */
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { DesiredUser } from "../../../api/wire/users";
import { LABEL } from "../../../api/kinds/labels";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { getClusterNamespace } from "../../../api/kinds/object";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { toObjectRef, type KubeObjectRef, type Secret } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { MAX_ACCOUNT_RESOURCES, isRetainedOnDeletion } from "./classify";
import { isUserResource, formatAccountOwner, type AccountResource, type UserResource } from "./resources";

export interface PendingAccountDrop {
  readonly owner: string;
  /** The account name in MySQL. */
  readonly name: string;
}

type SecretPatcher = Pick<KubeClient, "get" | "patch">;

const PENDING_DROPS_KEY = "withdrawn-accounts";

export function readPendingAccountDrops(secret: Secret | undefined): readonly PendingAccountDrop[] {
  const text = decodeSecretValue(secret, PENDING_DROPS_KEY);
  return text.split("\n").flatMap((line) => {
    const [owner = "", name = ""] = line.split(" ");
    return owner === "" || name === "" ? [] : [{ owner, name }];
  });
}

/** Retained volumes can hold the account only if a primary once reported its hosts. */
export const needsDeferredAccountDrop = (object: AccountResource): object is UserResource =>
  isUserResource(object) && !isRetainedOnDeletion(object) && (object.status?.hosts ?? []).length > 0;

const systemSecretRef = (namespace: string, cluster: string): KubeObjectRef => ({
  apiVersion: "v1",
  kind: "Secret",
  namespace,
  name: resourceNames.systemSecret(cluster),
});

/**
 * All `users` must belong to one cluster. Returns those that could not be recorded because the Secret is
 * user-managed.
 * @throws KubeError
 */
export async function recordPendingAccountDrops(
  kube: SecretPatcher,
  users: readonly UserResource[],
): Promise<readonly UserResource[]> {
  const [first] = users;
  if (!first) return [];
  const { cluster } = first.spec;
  const secret = await kube.get<Secret>(systemSecretRef(getClusterNamespace(first), cluster));
  // Without the Secret, no volumes were retained.
  if (!secret) return [];
  if (secret.metadata.labels?.[LABEL.cluster] !== cluster) return users;
  const entries = users.map((user) => ({ owner: formatAccountOwner(user), name: getAccountName(user) }));
  const before = readPendingAccountDrops(secret).filter(
    (one) => !entries.some((other) => isSame(one, other)),
  );
  await writePendingDrops(kube, secret, [...before, ...entries].slice(-MAX_ACCOUNT_RESOURCES));
  return [];
}

/**
 * Returns the entries that were removed.
 * @throws KubeError
 */
export async function clearPendingAccountDrops(
  kube: SecretPatcher,
  [namespace, cluster]: readonly [string, string],
  resolved: readonly PendingAccountDrop[],
): Promise<readonly PendingAccountDrop[]> {
  const secret =
    resolved.length === 0 ? undefined : await kube.get<Secret>(systemSecretRef(namespace, cluster));
  if (!secret) return [];
  const entries = readPendingAccountDrops(secret);
  const isGone = (one: PendingAccountDrop): boolean => resolved.some((other) => isSame(one, other));
  const forgotten = entries.filter(isGone);
  if (forgotten.length > 0)
    await writePendingDrops(
      kube,
      secret,
      entries.filter((one) => !isGone(one)),
    );
  return forgotten;
}

const isSame = (a: PendingAccountDrop, b: PendingAccountDrop): boolean =>
  a.owner === b.owner && a.name === b.name;

async function writePendingDrops(
  kube: SecretPatcher,
  secret: Secret,
  entries: readonly PendingAccountDrop[],
): Promise<void> {
  const text = entries.map(({ owner, name }) => `${owner} ${name}\n`).join("");
  const { resourceVersion } = secret.metadata;
  const value = text === "" ? null : Buffer.from(text).toString("base64");
  await kube.patch(toObjectRef(secret), {
    metadata: { resourceVersion },
    data: { [PENDING_DROPS_KEY]: value },
  });
}

/** Skips accounts whose MySQLUser has been recreated. */
export function buildAccountDropRequests(
  pendingDrops: readonly PendingAccountDrop[],
  objects: readonly AccountResource[],
): readonly DesiredUser[] {
  const owners = new Set(objects.filter(isUserResource).map(formatAccountOwner));
  return pendingDrops.filter(({ owner }) => !owners.has(owner)).map(buildDropRequest);
}

const buildDropRequest = ({ owner, name }: PendingAccountDrop): DesiredUser => ({
  owner,
  name,
  present: false,
  adopt: false,
  hosts: ["%"],
  hashes: [],
  require: "none",
  grants: [],
  roles: [],
  locked: false,
  limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
});

/** Finds the accounts that have been dropped, or adopted by a recreated MySQLUser. */
export function findResolvedAccountDrops(
  pendingDrops: readonly PendingAccountDrop[],
  objects: readonly AccountResource[],
  { users }: AccountsReport,
): { readonly dropped: readonly PendingAccountDrop[]; readonly adopted: readonly PendingAccountDrop[] } {
  const names = new Map(
    objects.filter(isUserResource).map((user) => [formatAccountOwner(user), getAccountName(user)]),
  );
  const states = new Map(users.map(({ owner, state }) => [owner, state]));
  return {
    dropped: pendingDrops.filter(({ owner }) => states.get(owner) === "absent" && !names.has(owner)),
    adopted: pendingDrops.filter(
      ({ owner, name }) => states.get(owner) === "applied" && names.get(owner) === name,
    ),
  };
}
