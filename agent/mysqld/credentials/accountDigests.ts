/**
 * Records which accounts were provisioned from the Secrets. A table holds a digest of each password, from
 * which a primary can tell whether the Secret has changed. A dump, or SELECT on all tables, exposes the
 * digests to password guessing. With scrypt, each guess costs more than one against the hash in mysql.user.
 *
 * Older data may have SHA-256 digests. scrypt is applied to those digests, which does not require the passwords.
 */
import { createHash, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import { quoteString, quoteStringList } from "../../../api/mysql/quote";
import type { SqlRow } from "../connections/session";

/** An account or procedure. It is provisioned again whenever `content` changes. */
export interface ProvisionedAccountOrProcedure {
  readonly name: string;
  readonly content: string;
}

const SCRYPT_PREFIX = "scrypt:";
/** Each hash takes 10 ms and 4 MB, on a worker thread. */
const SCRYPT_COST = { N: 4_096, r: 8, p: 1 };

const computeSha256Digest = (salt: string, content: string): string =>
  createHash("sha256").update(salt).update(content).digest("hex");

async function computeScryptDigest(salt: string, fast: string): Promise<string> {
  const hash: (...of: [string, string, number, typeof SCRYPT_COST]) => Promise<unknown> = promisify(scrypt);
  return SCRYPT_PREFIX + ((await hash(fast, salt, 32, SCRYPT_COST)) as Buffer).toString("base64url");
}

const getPreviousDigestName = (name: string): string => `before ${name}`;

export const buildAccountDigestsQuery = ({ name }: Pick<ProvisionedAccountOrProcedure, "name">): string =>
  `SELECT name name, salt salt, digest digest FROM porpoise.account WHERE name IN (${quoteString(name)}, ${quoteString(getPreviousDigestName(name))})`;

/** Returns `outdated` if the content matches the Secret as it was before the account was last provisioned. */
export async function compareAccountDigests(
  rows: readonly SqlRow[],
  { name, content }: ProvisionedAccountOrProcedure,
): Promise<"made" | "outdated" | "missing"> {
  const matchesRow = async (of: string): Promise<boolean> => {
    const row = rows.find((one) => one["name"] === of);
    return row !== undefined && matchesDigest(row, content);
  };
  if (await matchesRow(name)) return "made";
  return (await matchesRow(getPreviousDigestName(name))) ? "outdated" : "missing";
}

async function matchesDigest(row: SqlRow, content: string): Promise<boolean> {
  const [salt, digest] = [String(row["salt"]), String(row["digest"])];
  const fast = computeSha256Digest(salt, content);
  const own = digest.startsWith(SCRYPT_PREFIX) ? await computeScryptDigest(salt, fast) : fast;
  return own.length === digest.length && timingSafeEqual(Buffer.from(own), Buffer.from(digest));
}

export async function buildWriteAccountDigestSql({
  name,
  content,
}: ProvisionedAccountOrProcedure): Promise<string> {
  const salt = randomBytes(16).toString("hex");
  const digest = await computeScryptDigest(salt, computeSha256Digest(salt, content));
  const values = quoteStringList([name, salt, digest]);
  const last = `SELECT ${quoteString(getPreviousDigestName(name))}, salt, digest FROM porpoise.account WHERE name = ${quoteString(name)}`;
  return `REPLACE INTO porpoise.account (name, salt, digest) ${last} UNION ALL SELECT ${values}`;
}

/** Accounts with a SHA-256 digest. Procedures, whose names have no colon, have no secret. */
export const SHA256_DIGESTS_QUERY = `SELECT name name, salt salt, digest digest FROM porpoise.account WHERE name LIKE '%:%' AND digest NOT LIKE '${SCRYPT_PREFIX}%'`;

/** Applies scrypt to these digests in one commit. `rows` must not be empty. */
export async function buildScryptUpgradeSql(rows: readonly SqlRow[]): Promise<string> {
  const texts = rows.map((row) => [String(row["salt"]), String(row["digest"])] as const);
  const cases = texts.map(
    async ([salt, fast]) =>
      `WHEN ${quoteString(fast)} THEN ${quoteString(await computeScryptDigest(salt, fast))}`,
  );
  const all = texts.map(([, fast]) => quoteString(fast)).join(", ");
  return `UPDATE porpoise.account SET digest = CASE digest ${(await Promise.all(cases)).join(" ")} END WHERE digest IN (${all})`;
}
