/**
 * Tracks the password hashes of an account, which has at most two passwords. The hashes are stored in its
 * Secret so that they stay the same and the agent can compare them. These functions are pure except for the
 * salt of a new hash and a verification cache.
 */
import { createHash } from "node:crypto";
import { matchesPasswordHash, hashMysqlPassword } from "../../../api/mysql/passwordHash";
import { isPasswordHash } from "../../../api/wire/passwords";

export interface PasswordRecord {
  /** The hash of the current password, and optionally of a second one that also works. */
  readonly hashes: readonly string[];
  /** When the password last changed (RFC 3339). */
  readonly changedAt: string;
  /** When the second password stops working (RFC 3339). If unset, it lasts as long as the first. */
  readonly until?: string;
  /** Set if the second password is the next one, which is not published until MySQL accepts it. */
  readonly next?: true;
}

/**
 * Caches verified pairs as a digest of hash and password. Hashing takes 10 ms, and hundreds may arrive
 * together.
 */
const verifiedHashes = new Map<string, string>();
const MAX_VERIFIED_HASHES = 20_000;

const digestPair = (hash: string, password: string): string =>
  createHash("sha256").update(`${hash}\n${password}`).digest("base64");

function cacheVerified(hash: string, password: string): string {
  if (verifiedHashes.size >= MAX_VERIFIED_HASHES) verifiedHashes.clear();
  verifiedHashes.set(hash, digestPair(hash, password));
  return hash;
}

export const createPasswordHash = (password: string): string =>
  cacheVerified(hashMysqlPassword(password), password);

function matchesPassword(hash: string, password: string): boolean {
  if (verifiedHashes.get(hash) === digestPair(hash, password)) return true;
  if (hash === "" || !matchesPasswordHash(hash, password)) return false;
  cacheVerified(hash, password);
  return true;
}

export const isPasswordInRecord = (
  record: Pick<PasswordRecord, "hashes"> | undefined,
  password: string,
): boolean => record?.hashes.some((hash) => matchesPassword(hash, password)) === true;

/** Maps each of the record's hashes to the matching candidate password, if there is one. */
export const mapHashesToPasswords = (
  { hashes }: PasswordRecord,
  passwords: readonly (string | undefined)[],
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    hashes.flatMap((hash) => {
      const password = passwords.find((one) => one && verifiedHashes.get(hash) === digestPair(hash, one));
      return password === undefined ? [] : [[hash, password] as const];
    }),
  );

export const endExpiredOverlap = (record: PasswordRecord, now: Date): PasswordRecord =>
  record.until !== undefined && now >= new Date(record.until)
    ? { hashes: record.hashes.slice(0, 1), changedAt: record.changedAt }
    : record;

/** Returns the record for this password, which is `before` itself if nothing has changed. */
export function updatePasswordRecord(
  password: string,
  before: PasswordRecord | undefined,
  { now, overlapMs }: { readonly now: Date; readonly overlapMs: number },
): PasswordRecord {
  const [current = "", second] = before?.hashes ?? [];
  if (before && matchesPassword(current, password)) return endExpiredOverlap(before, now);
  const changedAt = now.toISOString();
  // Reuse the hash if MySQL already has this password as the second one.
  const hash =
    second !== undefined && matchesPassword(second, password) ? second : createPasswordHash(password);
  // Files and echo add a line break that a shell's $(…) removes, so both forms must work. That leaves no slot
  // for the previous password.
  const bare = password.trim();
  if (bare !== "" && bare !== password) return { hashes: [hash, createPasswordHash(bare)], changedAt };
  if (before === undefined || overlapMs === 0) return { hashes: [hash], changedAt };
  const until = new Date(now.getTime() + overlapMs).toISOString();
  return { hashes: [hash, current], changedAt, until };
}

/** Returns the record of a password that has no predecessor. */
export const createPasswordRecord = (password: string, now: Date): PasswordRecord =>
  updatePasswordRecord(password, undefined, { now, overlapMs: 0 });

export interface ObservedPasswordState {
  /** The desired password, from the user's own Secret or the `password` key. */
  readonly desiredPassword: string;
  /** The password in the connection URLs. It is still the old one after a user edits the `password` key. */
  readonly urlPassword: string | undefined;
  readonly next: string | undefined;
  readonly record: PasswordRecord | undefined;
}

/**
 * Stages an edited password as the next one. The Secret reverts to the current password until MySQL accepts
 * the new one, so that no application reads a password that does not work yet.
 */
export function stagePasswordEdit(
  found: ObservedPasswordState,
  timing: { readonly now: Date; readonly overlapMs: number },
): PasswordRotationState {
  const { desiredPassword, urlPassword, next, record } = found;
  const [current = "", second = ""] = record?.hashes ?? [];
  if (record === undefined || urlPassword === undefined || !canStageEdit(found))
    return {
      password: desiredPassword,
      ...(next !== undefined && { next }),
      record: updatePasswordRecord(desiredPassword, record, timing),
    };
  const hash = matchesPassword(second, desiredPassword) ? second : createPasswordHash(desiredPassword);
  const staged = { hashes: [current, hash], changedAt: record.changedAt, next: true } as const;
  return { password: urlPassword, next: desiredPassword, record: staged };
}

/** True if the password was edited and the previous one is known. */
function canStageEdit({ desiredPassword, urlPassword = "", record }: ObservedPasswordState): boolean {
  const [current = "", second = ""] = record?.hashes ?? [];
  if (matchesPassword(current, desiredPassword) || !matchesPassword(current, urlPassword)) return false;
  const isInMysql = record?.next !== true && matchesPassword(second, desiredPassword);
  // A password with a trailing line break needs both slots in MySQL, so it cannot be staged.
  return !isInMysql && desiredPassword.trim() === desiredPassword;
}

/** Returns the one or two passwords that work now or are about to. */
export const listActivePasswords = (password: string, next?: string): readonly string[] => [
  ...new Set([password, next ?? password.trim()]),
];

export interface PasswordRotationState {
  readonly password: string;
  /** The password that is about to replace the current one. */
  readonly next?: string;
  readonly record: PasswordRecord;
}

export interface PasswordRotationOptions {
  readonly now: Date;
  /** How long the previous password keeps working. Infinity means until the next change. */
  readonly overlapMs: number;
  /** True if the rotation interval has passed or a rotation was requested. */
  readonly isDue: boolean;
  /** True if MySQL accepts the next password. */
  readonly isNextAccepted: boolean;
  readonly generatePassword: () => string;
}

/**
 * Takes the next step of a rotation, if any. MySQL learns the new password before the Secret publishes it, so
 * clients can log in whenever they read the Secret.
 */
export function advancePasswordRotation(
  login: PasswordRotationState,
  { now, overlapMs, isDue, isNextAccepted, generatePassword }: PasswordRotationOptions,
): PasswordRotationState {
  const { password, next, record } = login;
  const [current = "", second = ""] = record.hashes;
  if (record.next && next !== undefined) {
    if (!isNextAccepted) return login;
    const until = overlapMs < Infinity && new Date(now.getTime() + overlapMs).toISOString();
    const changed = { hashes: [second, current], changedAt: now.toISOString() };
    return { password: next, record: { ...changed, ...(until !== false && { until }) } };
  }
  if (!isDue) return { password, record };
  const generated = generatePassword();
  const hashes = [current, createPasswordHash(generated)];
  return { password, next: generated, record: { hashes, changedAt: record.changedAt, next: true } };
}

/** Returns undefined if the text is not a valid record. The agent would reject a document with a bad hash. */
export function parsePasswordRecord(text: string): PasswordRecord | undefined {
  try {
    const record = JSON.parse(text) as PasswordRecord | null;
    const isGood = Array.isArray(record?.hashes) && !Number.isNaN(Date.parse(record.changedAt));
    return isGood && [1, 2].includes(record.hashes.length) && record.hashes.every(isPasswordHash)
      ? record
      : undefined;
  } catch {
    return undefined;
  }
}
