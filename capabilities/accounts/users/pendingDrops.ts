/**
 * Tracks accounts whose MySQLUser was deleted while their cluster did not exist, or while they were definers.
 * They are recorded in the `<cluster>-system` Secret, which is retained with the volumes, until the agent has
 * dropped them. A missing MySQLUser alone never causes a drop.
 */
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { DesiredUser } from "../../../api/wire/users";
import { LABEL } from "../../../api/kinds/labels";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { getClusterNamespace } from "../../../api/kinds/object";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { type Secret } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { MAX_ACCOUNT_RESOURCES, isRetainedOnDeletion } from "./classify";
import {
  isLockedOnDeletion,
  isUserResource,
  formatAccountOwner,
  type AccountResource,
  type UserResource,
} from "./resources";

export interface PendingAccountDrop {
  readonly owner: string;
  /** The account name in MySQL. */
  readonly name: string;
}

/** The namespace and name of a MySQLCluster. */
export type ClusterName = readonly [string, string];
export type SecretPatcher = Pick<KubeClient, "get" | "patch">;

const PENDING_DROPS_KEY = "withdrawn-accounts";

export const readPendingAccountDrops = (secret: Secret | undefined): readonly PendingAccountDrop[] =>
  parsePendingDrops(decodeSecretValue(secret, PENDING_DROPS_KEY));

const formatPendingDrops = (entries: readonly PendingAccountDrop[]): string =>
  entries.map(({ owner, name }) => `${owner} ${name}\n`).join("");

function parsePendingDrops(text: string): readonly PendingAccountDrop[] {
  return text.split("\n").flatMap((line) => {
    const [owner = "", name = ""] = line.split(" ");
    return owner === "" || name === "" ? [] : [{ owner, name }];
  });
}

/** Retained volumes can hold the account only if a primary once reported its hosts. */
export const needsDeferredAccountDrop = (object: AccountResource): object is UserResource =>
  isUserResource(object) &&
  !isRetainedOnDeletion(object) &&
  !isLockedOnDeletion(object) &&
  (object.status?.hosts ?? []).length > 0;

export const getClusterName = (user: UserResource): ClusterName => [
  getClusterNamespace(user),
  user.spec.cluster,
];

/**
 * Returns false if the Secret is user-managed, or `edit` returns undefined. An empty text removes the key.
 * @throws KubeError
 */
export async function editSystemSecret(
  kube: SecretPatcher,
  [namespace, cluster]: ClusterName,
  key: string,
  edit: (text: string) => string | undefined,
): Promise<boolean> {
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.systemSecret(cluster) };
  const secret = await kube.get<Secret>(ref);
  // Without the Secret, no volumes were retained.
  if (!secret) return true;
  const { labels, resourceVersion } = secret.metadata;
  const before = decodeSecretValue(secret, key);
  const text = labels?.[LABEL.cluster] === cluster ? edit(before) : undefined;
  if (text === undefined) return false;
  const value = text === "" ? null : Buffer.from(text).toString("base64");
  if (text !== before) await kube.patch(ref, { metadata: { resourceVersion }, data: { [key]: value } });
  return true;
}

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
  const entries = users.map((user) => ({ owner: formatAccountOwner(user), name: getAccountName(user) }));
  const isRecorded = await editSystemSecret(kube, getClusterName(first), PENDING_DROPS_KEY, (text) => {
    const others = parsePendingDrops(text).filter((one) => !entries.some((other) => isSame(one, other)));
    return formatPendingDrops([...others, ...entries].slice(-MAX_ACCOUNT_RESOURCES));
  });
  return isRecorded ? [] : users;
}

/**
 * Returns the entries that were removed.
 * @throws KubeError
 */
export async function clearPendingAccountDrops(
  kube: SecretPatcher,
  cluster: ClusterName,
  resolved: readonly PendingAccountDrop[],
): Promise<readonly PendingAccountDrop[]> {
  if (resolved.length === 0) return [];
  const isGone = (one: PendingAccountDrop): boolean => resolved.some((other) => isSame(one, other));
  let entries: readonly PendingAccountDrop[] = [];
  await editSystemSecret(kube, cluster, PENDING_DROPS_KEY, (text) => {
    entries = parsePendingDrops(text);
    return formatPendingDrops(entries.filter((one) => !isGone(one)));
  });
  return entries.filter(isGone);
}

const isSame = (a: PendingAccountDrop, b: PendingAccountDrop): boolean =>
  a.owner === b.owner && a.name === b.name;

export const buildDropRequest = ({ owner, name }: PendingAccountDrop): DesiredUser => ({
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
  const states = new Map(
    users.map(({ owner, state, keptDefiners = [] }) => [
      owner,
      state === "absent" && keptDefiners.length > 0 ? "kept" : state,
    ]),
  );
  return {
    dropped: pendingDrops.filter(({ owner }) => states.get(owner) === "absent" && !names.has(owner)),
    adopted: pendingDrops.filter(
      ({ owner, name }) => states.get(owner) === "applied" && names.get(owner) === name,
    ),
  };
}

/** Returns the objects that keep the accounts of deleted MySQLUsers in MySQL. */
export function listKeptDefiners(
  pendingDrops: readonly PendingAccountDrop[],
  { users }: AccountsReport,
): string[] {
  const owners = new Set(pendingDrops.map(({ owner }) => owner));
  return users.flatMap(({ owner, keptDefiners = [] }) => (owners.has(owner) ? keptDefiners : []));
}
