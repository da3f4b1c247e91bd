/** Chooses the password that a MySQLUser publishes while its account is replicated from another cluster. */
import {
  isPasswordInRecord,
  listActivePasswords,
  stagePasswordEdit,
  type ObservedPasswordState,
  type PasswordRecord,
  type PasswordRotationState,
} from "./passwords";

export interface ReplicatedLogin {
  readonly hashes?: readonly string[];
  /** The Secret may store `hashes` even if it has none of their passwords. */
  readonly mayStoreHashes?: boolean;
  /** The counterpart's generated password. */
  readonly sharedPassword?: PasswordRotationState;
  /** The certificate subject that the account requires. */
  readonly subject?: string;
  /** The counterpart's password may still arrive, so none is generated yet. */
  readonly isPasswordPending?: boolean;
}

interface Timing {
  readonly now: Date;
  readonly overlapMs: number;
}

/**
 * The record takes MySQL's hashes, so a promotion sets no password and the authentication cache stays warm. If
 * the passwords differ, the promotion is an ordinary password change with an overlap.
 */
export function followReplicatedLogin(
  found: ObservedPasswordState,
  { sharedPassword, hashes, mayStoreHashes }: ReplicatedLogin,
  timing: Timing,
): PasswordRotationState & { readonly matchesSource?: boolean } {
  // Verified passwords are also the ones that the members receive for their authentication caches.
  if (
    sharedPassword &&
    listActivePasswords(sharedPassword.password, sharedPassword.next).every((one) =>
      isPasswordInRecord(sharedPassword.record, one),
    )
  )
    return { ...sharedPassword, matchesSource: true };
  if (!hashes) return stagePasswordEdit(found, timing);
  const record = buildReplicatedRecord(found, hashes, timing);
  const working = [found.desiredPassword, found.urlPassword].find(
    (one) => one && isPasswordInRecord(record, one),
  );
  if (working === undefined && mayStoreHashes !== true) return stagePasswordEdit(found, timing);
  const matchesSource = isPasswordInRecord({ ...record, hashes: hashes.slice(0, 1) }, found.desiredPassword);
  return { password: working ?? found.desiredPassword, record, matchesSource };
}

export function buildReplicatedRecord(
  { desiredPassword, record }: Pick<ObservedPasswordState, "desiredPassword" | "record">,
  hashes: readonly string[],
  { now, overlapMs }: Timing,
): PasswordRecord {
  if (record && !record.next && record.hashes.join() === hashes.join()) return record;
  const changedAt = record && record.hashes[0] === hashes[0] ? record.changedAt : now.toISOString();
  // The second form of a password with a trailing line break never expires.
  if (hashes.length === 1 || desiredPassword.trim() !== desiredPassword) return { hashes, changedAt };
  return { hashes, changedAt, until: new Date(now.getTime() + overlapMs).toISOString() };
}
