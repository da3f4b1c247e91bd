/**
 * Preserves accounts across an in-place restore, so that dropped accounts and replaced passwords do not come
 * back. The grant tables are saved to a file before the data is swapped, and applied to the restored data
 * before any client can connect. The file is encrypted because it holds password hashes and the volume may
 * not be.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { escape, escapeId } from "mysql2";
import { syncPath } from "../../api/wire/syncPath";
import { connect } from "./connect";
import type { Secrets } from "./options";
import { readSecrets } from "./secrets";
import type { Row } from "./session";
import { usernamesOf } from "./sql";

/** The cluster is closed to clients while these queries run. */
const LIMIT_MS = 10_000;

/** MySQL's grant tables, with the columns that identify each row's account. */
const TABLES = {
  user: ["User", "Host"],
  db: ["User", "Host"],
  tables_priv: ["User", "Host"],
  columns_priv: ["User", "Host"],
  procs_priv: ["User", "Host"],
  proxies_priv: ["User", "Host"],
  global_grants: ["USER", "HOST"],
  role_edges: ["TO_USER", "TO_HOST"],
  default_roles: ["USER", "HOST"],
  password_history: ["User", "Host"],
} as const;
type Table = keyof typeof TABLES;
const NAMES = Object.keys(TABLES) as Table[];

/** The rows of each table, all values as text. */
export type KeptAccounts = Readonly<Partial<Record<Table, readonly Row[]>>>;

export interface AccountsServer {
  readonly query: (statement: string) => Promise<readonly Row[]>;
  readonly secrets: Secrets;
  /** The current data directory. The file is stored outside it, so it survives the swap. */
  readonly datadir: string;
}

export const keptAccountsFile = ({ datadir }: Pick<AccountsServer, "datadir">): string =>
  join(dirname(datadir), "restore/accounts");

export interface MemberPaths {
  readonly datadir: string;
  readonly mysqlSocket: string;
  readonly secrets: string;
}

/** Connects to the local mysqld and saves its accounts. @throws as `savePreservedAccounts` */
export async function keepOwnAccounts({ datadir, mysqlSocket, secrets: folder }: MemberPaths): Promise<void> {
  const secrets = await readSecrets(folder);
  const { username: user, password } = secrets.system;
  const connection = await connect({ socketPath: mysqlSocket, user, password });
  const query = async (sql: string): Promise<readonly Row[]> =>
    (await connection.query({ sql, timeout: LIMIT_MS }))[0] as Row[];
  await keepAccounts({ query, secrets, datadir }).finally(() => connection.destroy());
}

/** Call this before the swap. @throws the server's error, or that of the file system */
export async function keepAccounts(place: AccountsServer): Promise<void> {
  const file = keptAccountsFile(place);
  const text = JSON.stringify(await readAccounts(place));
  await mkdir(dirname(file), { recursive: true, mode: 0o750 });
  await writeFile(file, sealed(text, place.secrets.system.password), { mode: 0o600 });
  await syncPath(file);
}

/**
 * Returns the statements that apply the saved accounts to the current data, or none if nothing was saved.
 * @throws the server's error; Error if the file cannot be read or decrypted
 */
export async function keptAccounts(place: AccountsServer): Promise<readonly string[]> {
  if (!existsSync(keptAccountsFile(place))) return [];
  const note = await readFile(keptAccountsFile(place));
  const { password, previousPassword } = place.secrets.system;
  const kept = JSON.parse(opened(note, [password, previousPassword ?? password])) as KeptAccounts;
  const definers = await place.query(DEFINERS);
  return accountStatements(kept, {
    own: usernamesOf(place.secrets),
    definers: definers.map(({ definer }) => String(definer)),
  });
}

export const forgetAccounts = (place: Pick<AccountsServer, "datadir">): Promise<void> =>
  rm(keptAccountsFile(place), { force: true });

const DEFINERS = ["views", "routines", "triggers", "events"]
  .map((kind) => `SELECT definer definer FROM information_schema.${kind} WHERE definer NOT LIKE 'mysql.%'`)
  .join(" UNION ");

const COLUMNS = `SELECT table_name tab, column_name col FROM information_schema.columns
  WHERE table_schema = 'mysql' AND table_name IN (${NAMES.map((name) => escape(name)).join(", ")}) ORDER BY ordinal_position`;

async function readAccounts({ query, secrets }: AccountsServer): Promise<KeptAccounts> {
  const columns = await query(COLUMNS);
  const all: [Table, readonly Row[]][] = [];
  for (const table of NAMES) {
    const own = columns.filter(({ tab }) => tab === table).map(({ col }) => escapeId(String(col)));
    const texts = own.map((column) => `CAST(${column} AS CHAR) ${column}`).join(", ");
    const where = ofPeople(table, usernamesOf(secrets));
    all.push([table, await query(`SELECT ${texts} FROM mysql.${table} WHERE ${where}`)]);
  }
  return Object.fromEntries(all);
}

/** Excludes MySQL's and the agents' accounts, which every data directory has. */
function ofPeople(table: Table, own: readonly string[]): string {
  const [user] = TABLES[table];
  return `${user} NOT LIKE 'mysql.%' AND ${user} NOT IN (${own.map((name) => escape(name)).join(", ")})`;
}

const TOGETHER = 200;

/**
 * `definers` lists the user@host of each view and stored program in the restored data. A definer that has
 * since been dropped is kept, but locked.
 */
export function accountStatements(
  kept: KeptAccounts,
  { own, definers }: { readonly own: readonly string[]; readonly definers: readonly string[] },
): readonly string[] {
  const there = new Set((kept.user ?? []).map(({ User, Host }) => `${String(User)}@${String(Host)}`));
  const gone = definers.filter((one) => !there.has(one)).map((one) => escape(one));
  const isGone = ([user, host]: readonly string[]): string =>
    `CONCAT(${user}, '@', ${host}) IN (${gone.join(", ")})`;
  const removed = NAMES.map((table) => {
    const stay = gone.length === 0 ? "" : ` AND NOT ${isGone(TABLES[table])}`;
    return `DELETE FROM mysql.${table} WHERE ${ofPeople(table, own)}${stay}`;
  });
  const made = NAMES.flatMap((table) => insertions(table, kept[table] ?? []));
  const locked = `UPDATE mysql.user SET account_locked = 'Y' WHERE ${ofPeople("user", own)} AND ${isGone(TABLES.user)}`;
  const all = [...removed, ...made, ...(gone.length === 0 ? [] : [locked])];
  // Use one transaction, because a partial result would lock everyone out.
  return ["START TRANSACTION", ...all, "COMMIT", "FLUSH PRIVILEGES"];
}

function insertions(table: Table, rows: readonly Row[]): string[] {
  const columns = Object.keys(rows[0] ?? {});
  const into = `INSERT INTO mysql.${table} (${columns.map((column) => escapeId(column)).join(", ")}) VALUES `;
  const values = (row: Row): string =>
    `(${columns.map((column) => escape(row[column] as string | null)).join(", ")})`;
  const count = Math.ceil(rows.length / TOGETHER);
  return Array.from({ length: count }, (_, at) => rows.slice(at * TOGETHER, (at + 1) * TOGETHER)).map(
    (some) => into + some.map(values).join(", "),
  );
}

const CIPHER = "aes-256-gcm";
const SALT = 16;
const IV = 12;
const TAG = 16;

const keyOf = (password: string, salt: Buffer): Buffer =>
  Buffer.from(hkdfSync("sha256", password, salt, "accounts of a restore in place", 32));

function sealed(text: string, password: string): Buffer {
  const [salt, iv] = [randomBytes(SALT), randomBytes(IV)];
  const cipher = createCipheriv(CIPHER, keyOf(password, salt), iv, { authTagLength: TAG });
  const body = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
  return Buffer.concat([salt, iv, cipher.getAuthTag(), body]);
}

/** Tries each password. @throws Error if none fits */
function opened(note: Buffer, passwords: readonly string[]): string {
  const at = { iv: SALT, tag: SALT + IV, body: SALT + IV + TAG };
  const [iv, tag, body] = [
    note.subarray(at.iv, at.tag),
    note.subarray(at.tag, at.body),
    note.subarray(at.body),
  ];
  for (const password of new Set(passwords)) {
    const key = keyOf(password, note.subarray(0, SALT));
    const decipher = createDecipheriv(CIPHER, key, iv, { authTagLength: TAG }).setAuthTag(tag);
    try {
      return Buffer.concat([decipher.update(body), decipher.final()]).toString("utf8");
    } catch {
      continue;
    }
  }
  throw new Error(
    "failed to decrypt the accounts that were saved before the restore: they were encrypted with a different system password",
  );
}
