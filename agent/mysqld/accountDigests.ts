/**
 * Records which accounts were provisioned from the Secrets. A table holds a digest of each password, from
 * which a primary can tell whether the Secret has changed. A dump, or SELECT on all tables, exposes the
 * digests to password guessing. With scrypt, each guess costs more than one against the hash in mysql.user.
 *
 * Agents of 0.1.0 read only SHA-256, and would provision all accounts again on becoming primary. The digests
 * therefore stay SHA-256 until no member runs such an agent. Then scrypt is applied to the digests
 * themselves, which does not require the passwords.
 */
import { createHash, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import { escape } from "mysql2";
import type { Row } from "./session";

/** An account or procedure. It is provisioned again whenever `content` changes. */
export interface ProvisionedItem {
  readonly name: string;
  readonly content: string;
}

const SLOW = "scrypt:";
/** Each hash takes 10 ms and 4 MB, on a worker thread. */
const COST = { N: 4_096, r: 8, p: 1 };

const fastDigest = (salt: string, content: string): string =>
  createHash("sha256").update(salt).update(content).digest("hex");

async function slowDigest(salt: string, fast: string): Promise<string> {
  const hash: (...of: [string, string, number, typeof COST]) => Promise<unknown> = promisify(scrypt);
  return SLOW + ((await hash(fast, salt, 32, COST)) as Buffer).toString("base64url");
}

/** Names the row that keeps the account's previous digest. */
const before = (name: string): string => `before ${name}`;

export const readDigests = ({ name }: Pick<ProvisionedItem, "name">): string =>
  `SELECT name name, salt salt, digest digest FROM porpoise.account WHERE name IN (${escape(name)}, ${escape(before(name))})`;

/** Returns `outdated` if the content matches the Secret as it was before the account was last provisioned. */
export async function digestState(
  rows: readonly Row[],
  { name, content }: ProvisionedItem,
): Promise<"made" | "outdated" | "missing"> {
  const isOf = async (of: string): Promise<boolean> => {
    const row = rows.find((one) => one["name"] === of);
    return row !== undefined && isDigestOf(row, content);
  };
  if (await isOf(name)) return "made";
  return (await isOf(before(name))) ? "outdated" : "missing";
}

async function isDigestOf(row: Row, content: string): Promise<boolean> {
  const [salt, digest] = [String(row["salt"]), String(row["digest"])];
  const fast = fastDigest(salt, content);
  const own = digest.startsWith(SLOW) ? await slowDigest(salt, fast) : fast;
  return own.length === digest.length && timingSafeEqual(Buffer.from(own), Buffer.from(digest));
}

/** Set `slow` to use scrypt, once every agent that can become primary reads it. */
export async function writeDigest(
  { name, content }: ProvisionedItem,
  { slow }: { readonly slow: boolean },
): Promise<string> {
  const salt = randomBytes(16).toString("hex");
  const fast = fastDigest(salt, content);
  const digest = slow ? await slowDigest(salt, fast) : fast;
  const values = [name, salt, digest].map((value) => escape(value)).join(", ");
  const last = `SELECT ${escape(before(name))}, salt, digest FROM porpoise.account WHERE name = ${escape(name)}`;
  return `REPLACE INTO porpoise.account (name, salt, digest) ${last} UNION ALL SELECT ${values}`;
}

/** Accounts with a SHA-256 digest. Procedures, whose names have no colon, have no secret. */
export const READ_SHA256_DIGESTS = `SELECT name name, salt salt, digest digest FROM porpoise.account WHERE name LIKE '%:%' AND digest NOT LIKE '${SLOW}%'`;
/** Returns a row if an earlier primary established that all agents read scrypt. */
export const ANY_SCRYPT_DIGEST = `SELECT 1 FROM porpoise.account WHERE digest LIKE '${SLOW}%' LIMIT 1`;

/** Applies scrypt to these digests in one commit. `rows` must not be empty. */
export async function toScrypt(rows: readonly Row[]): Promise<string> {
  const texts = rows.map((row) => [String(row["salt"]), String(row["digest"])] as const);
  const cases = texts.map(
    async ([salt, fast]) => `WHEN ${escape(fast)} THEN ${escape(await slowDigest(salt, fast))}`,
  );
  const all = texts.map(([, fast]) => escape(fast)).join(", ");
  return `UPDATE porpoise.account SET digest = CASE digest ${(await Promise.all(cases)).join(" ")} END WHERE digest IN (${all})`;
}
