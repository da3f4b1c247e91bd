/**
 * Tracks the password hashes of an account, which has at most two passwords. The hashes are stored in its
 * Secret so that they stay the same and the agent can compare them. These functions are pure except for the
 * salt of a new hash and a verification cache.
 */
import { createHash } from "node:crypto";
import { isHashOf, passwordHash } from "../../api/mysql/passwordHash";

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
const known = new Map<string, string>();
const KNOWN_MAX = 20_000;

const digestOf = (hash: string, password: string): string =>
  createHash("sha256").update(`${hash}\n${password}`).digest("base64");

function remember(hash: string, password: string): string {
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(hash, digestOf(hash, password));
  return hash;
}

const newHash = (password: string): string => remember(passwordHash(password), password);

function belongs(hash: string, password: string): boolean {
  if (known.get(hash) === digestOf(hash, password)) return true;
  if (hash === "" || !isHashOf(hash, password)) return false;
  remember(hash, password);
  return true;
}

export const isKnownTo = (record: PasswordRecord | undefined, password: string): boolean =>
  record?.hashes.some((hash) => belongs(hash, password)) === true;

/** Maps each of the record's hashes to the matching candidate password, if there is one. */
export const passwordsOf = (
  { hashes }: PasswordRecord,
  passwords: readonly (string | undefined)[],
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    hashes.flatMap((hash) => {
      const password = passwords.find((one) => one && known.get(hash) === digestOf(hash, one));
      return password === undefined ? [] : [[hash, password] as const];
    }),
  );

/** Returns the record for this password, which is `before` itself if nothing has changed. */
export function recordOf(
  password: string,
  before: PasswordRecord | undefined,
  { now, overlapMs }: { readonly now: Date; readonly overlapMs: number },
): PasswordRecord {
  const [current = "", second] = before?.hashes ?? [];
  if (before && belongs(current, password)) {
    const isOver = before.until !== undefined && now >= new Date(before.until);
    return isOver ? { hashes: [current], changedAt: before.changedAt } : before;
  }
  const changedAt = now.toISOString();
  // Reuse the hash if MySQL already has this password as the second one.
  const hash = second !== undefined && belongs(second, password) ? second : newHash(password);
  // Files and echo add a line break that a shell's $(…) removes, so both forms must work. That leaves no slot
  // for the previous password.
  const bare = password.trim();
  if (bare !== "" && bare !== password) return { hashes: [hash, newHash(bare)], changedAt };
  if (before === undefined || overlapMs === 0) return { hashes: [hash], changedAt };
  const until = new Date(now.getTime() + overlapMs).toISOString();
  return { hashes: [hash, current], changedAt, until };
}

/** The password-related contents of an account's Secret. */
export interface FoundPassword {
  /** The desired password, from the user's own Secret or the `password` key. */
  readonly wanted: string;
  /** The password in the connection URLs. It is still the old one after a user edits the `password` key. */
  readonly addressed: string | undefined;
  readonly next: string | undefined;
  readonly record: PasswordRecord | undefined;
}

/**
 * Stages an edited password as the next one. The Secret reverts to the current password until MySQL accepts
 * the new one, so that no application reads a password that does not work yet.
 */
export function withEdit(
  found: FoundPassword,
  around: { readonly now: Date; readonly overlapMs: number },
): Login {
  const { wanted, addressed, next, record } = found;
  const [current = "", second = ""] = record?.hashes ?? [];
  if (record === undefined || addressed === undefined || !mayWait(found))
    return {
      password: wanted,
      ...(next !== undefined && { next }),
      record: recordOf(wanted, record, around),
    };
  const hash = belongs(second, wanted) ? second : newHash(wanted);
  const staged = { hashes: [current, hash], changedAt: record.changedAt, next: true } as const;
  return { password: addressed, next: wanted, record: staged };
}

/** True if the password was edited and the previous one is known. */
function mayWait({ wanted, addressed = "", record }: FoundPassword): boolean {
  const [current = "", second = ""] = record?.hashes ?? [];
  if (belongs(current, wanted) || !belongs(current, addressed)) return false;
  const isInMysql = record?.next !== true && belongs(second, wanted);
  // A password with a trailing line break needs both slots in MySQL, so it cannot be staged.
  return !isInMysql && wanted.trim() === wanted;
}

/** Returns the one or two passwords that work now or are about to. */
export const passwordsIn = (password: string, next?: string): readonly string[] => [
  ...new Set([password, next ?? password.trim()]),
];

export interface Login {
  readonly password: string;
  /** The password that is about to replace the current one. */
  readonly next?: string;
  readonly record: PasswordRecord;
}

export interface Rotation {
  readonly now: Date;
  /** How long the previous password keeps working. Infinity means until the next change. */
  readonly overlapMs: number;
  /** True if the rotation interval has passed or a rotation was requested. */
  readonly isDue: boolean;
  /** True if MySQL accepts the next password. */
  readonly isKnown: boolean;
  readonly makePassword: () => string;
}

/**
 * Takes the next step of a rotation, if any. MySQL learns the new password before the Secret publishes it, so
 * clients can log in whenever they read the Secret.
 */
export function rotate(login: Login, { now, overlapMs, isDue, isKnown, makePassword }: Rotation): Login {
  const { password, next, record } = login;
  const [current = "", second = ""] = record.hashes;
  if (record.next && next !== undefined) {
    if (!isKnown) return login;
    const until = overlapMs < Infinity && new Date(now.getTime() + overlapMs).toISOString();
    const changed = { hashes: [second, current], changedAt: now.toISOString() };
    return { password: next, record: { ...changed, ...(until !== false && { until }) } };
  }
  if (!isDue) return { password, record };
  const made = makePassword();
  const hashes = [current, newHash(made)];
  return { password, next: made, record: { hashes, changedAt: record.changedAt, next: true } };
}

/** Returns undefined if the text is not a valid record. */
export function parseRecord(text: string): PasswordRecord | undefined {
  try {
    const record = JSON.parse(text) as PasswordRecord | null;
    const isGood = Array.isArray(record?.hashes) && !Number.isNaN(Date.parse(record.changedAt));
    return isGood ? record : undefined;
  } catch {
    return undefined;
  }
}
