/**
 * Tracks accounts whose MySQLUser was deleted with `deletionPolicy: lock` while their cluster had no primary.
 * Like pending drops, they are recorded in `<cluster>-system`. The whole declaration is stored, because the agent
 * would revoke whatever a shorter one omits.
 */
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import { listSchema, objectSchema, parseWireMessageJson } from "../../../api/wire/schema";
import { USER_DECLARATION, type DesiredUser } from "../../../api/wire/users";
import type { Secret } from "../../../lib/kube/objects";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { editSystemSecret, type ClusterName, type SecretPatcher } from "./pendingDrops";

const PENDING_LOCKS_KEY = "locked-accounts";
/** Leaves room for the pending drops within the 1 MiB of a Secret. */
const MAX_LENGTH = 400_000;

const PENDING_LOCKS_SCHEMA = objectSchema({ users: listSchema(USER_DECLARATION) });

function parsePendingLocks(text: string): readonly DesiredUser[] {
  const stored = text === "" ? text : parseWireMessageJson(PENDING_LOCKS_SCHEMA, text);
  return typeof stored === "string" ? [] : stored.users;
}

export const readPendingAccountLocks = (secret: Secret | undefined): readonly DesiredUser[] =>
  parsePendingLocks(decodeSecretValue(secret, PENDING_LOCKS_KEY));

/**
 * Adds `added`, and removes the other entries of `owners`. Returns false if the Secret is user-managed or full.
 * @throws KubeError
 */
export const updatePendingAccountLocks = (
  kube: SecretPatcher,
  cluster: ClusterName,
  { owners, added = [] }: { readonly owners: readonly string[]; readonly added?: readonly DesiredUser[] },
): Promise<boolean> =>
  editSystemSecret(kube, cluster, PENDING_LOCKS_KEY, (before) => {
    const locks = [...parsePendingLocks(before).filter(({ owner }) => !owners.includes(owner)), ...added];
    const text = locks.length === 0 ? "" : JSON.stringify({ users: locks });
    return text.length > MAX_LENGTH ? undefined : text;
  });

/** A recreated MySQLUser's declaration replaces the lock, and the agent of 0.6.0 reports only `applied`. */
export const isLockApplied = ({ state, isLocked }: DeclaredObjectState): boolean =>
  isLocked === true || state === "applied" || state === "absent";

/** Returns the owners whose accounts are now locked, or follow a recreated MySQLUser. */
export const findResolvedAccountLocks = (
  locks: readonly DesiredUser[],
  { users }: AccountsReport,
): string[] =>
  locks.flatMap(({ owner }) => (users.some((one) => one.owner === owner && isLockApplied(one)) ? owner : []));
