/**
 * Tracks accounts whose MySQLUser was deleted while their cluster did not exist. They are recorded in the
 * `<cluster>-system` Secret, which is retained with the volumes, and dropped when the cluster is recreated on
 * those volumes. A missing MySQLUser alone never causes a drop.
 */
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { WantedUser } from "../../api/wire/users";
import { LABEL } from "../../api/kinds/labels";
import { accountName } from "../../api/kinds/mysqluser";
import { names } from "../../api/kinds/names";
import { clusterNamespaceOf } from "../../api/kinds/object";
import { valueOf } from "../cluster/secrets";
import { refOf, type Ref, type Secret } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { MOST, stays } from "./judge";
import { isUser, ownerOf, type Declared, type User } from "./kind";

export interface Withdrawn {
  readonly owner: string;
  /** The account name in MySQL. */
  readonly name: string;
}

type Notes = Pick<Kube, "get" | "patch">;

const KEY = "withdrawn-accounts";

export function withdrawnIn(secret: Secret | undefined): readonly Withdrawn[] {
  const text = valueOf(secret, KEY);
  return text.split("\n").flatMap((line) => {
    const [owner = "", name = ""] = line.split(" ");
    return owner === "" || name === "" ? [] : [{ owner, name }];
  });
}

/** Retained volumes can hold the account only if a primary once reported its hosts. */
export const isLeftBehind = (object: Declared): object is User =>
  isUser(object) && !stays(object) && (object.status?.hosts ?? []).length > 0;

const systemSecret = (namespace: string, cluster: string): Ref => ({
  apiVersion: "v1",
  kind: "Secret",
  namespace,
  name: names.systemSecret(cluster),
});

/**
 * All `users` must belong to one cluster. Returns those that could not be recorded because the Secret is
 * user-managed.
 * @throws KubeError
 */
export async function noteWithdrawn(kube: Notes, users: readonly User[]): Promise<readonly User[]> {
  const [first] = users;
  if (!first) return [];
  const { cluster } = first.spec;
  const secret = await kube.get<Secret>(systemSecret(clusterNamespaceOf(first), cluster));
  // Without the Secret, no volumes were retained.
  if (!secret) return [];
  if (secret.metadata.labels?.[LABEL.cluster] !== cluster) return users;
  const noted = users.map((user) => ({ owner: ownerOf(user), name: accountName(user) }));
  const before = withdrawnIn(secret).filter((one) => !noted.some((other) => isSame(one, other)));
  await write(kube, secret, [...before, ...noted].slice(-MOST));
  return [];
}

/**
 * Returns the entries that were removed.
 * @throws KubeError
 */
export async function forgetWithdrawn(
  kube: Notes,
  [namespace, cluster]: readonly [string, string],
  gone: readonly Withdrawn[],
): Promise<readonly Withdrawn[]> {
  const secret = gone.length === 0 ? undefined : await kube.get<Secret>(systemSecret(namespace, cluster));
  if (!secret) return [];
  const noted = withdrawnIn(secret);
  const isGone = (one: Withdrawn): boolean => gone.some((other) => isSame(one, other));
  const forgotten = noted.filter(isGone);
  if (forgotten.length > 0)
    await write(
      kube,
      secret,
      noted.filter((one) => !isGone(one)),
    );
  return forgotten;
}

const isSame = (a: Withdrawn, b: Withdrawn): boolean => a.owner === b.owner && a.name === b.name;

async function write(kube: Notes, secret: Secret, noted: readonly Withdrawn[]): Promise<void> {
  const text = noted.map(({ owner, name }) => `${owner} ${name}\n`).join("");
  const { resourceVersion } = secret.metadata;
  const value = text === "" ? null : Buffer.from(text).toString("base64");
  await kube.patch(refOf(secret), { metadata: { resourceVersion }, data: { [KEY]: value } });
}

/** Skips accounts whose MySQLUser has been recreated. */
export function withdrawnUsers(
  withdrawn: readonly Withdrawn[],
  objects: readonly Declared[],
): readonly WantedUser[] {
  const owners = new Set(objects.filter(isUser).map(ownerOf));
  return withdrawn.filter(({ owner }) => !owners.has(owner)).map(toDrop);
}

const toDrop = ({ owner, name }: Withdrawn): WantedUser => ({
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

/** Finds the accounts that have been `dropped`, or `taken` over by a recreated MySQLUser. */
export function settledAmong(
  withdrawn: readonly Withdrawn[],
  objects: readonly Declared[],
  { users }: AccountsReport,
): { readonly dropped: readonly Withdrawn[]; readonly taken: readonly Withdrawn[] } {
  const names = new Map(objects.filter(isUser).map((user) => [ownerOf(user), accountName(user)]));
  const states = new Map(users.map(({ owner, state }) => [owner, state]));
  return {
    dropped: withdrawn.filter(({ owner }) => states.get(owner) === "absent" && !names.has(owner)),
    taken: withdrawn.filter(
      ({ owner, name }) => states.get(owner) === "applied" && names.get(owner) === name,
    ),
  };
}
