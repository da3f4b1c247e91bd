/**
 * Preserves accounts across an in-place restore, so that dropped accounts and replaced passwords do not come
 * back. The grant tables are saved to a file before the data is swapped, and applied to the restored data
 * before any client can connect. The file is encrypted because it holds password hashes and the volume may
 * not be.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { escape } from "mysql2";
import { quoteIdentifier, quoteString, quoteStringList } from "../../../api/mysql/quote";
import { pathExists } from "../../../utils/pathExists";
import { fsyncPath } from "../../../utils/fsyncPath";
import { connectToMysqld } from "../connections/connect";
import type { AccountSecrets } from "../options";
import { readAccountSecrets } from "./secrets";
import type { SqlRow } from "../connections/session";
import { listAgentUsernames } from "../sql";

/** The cluster is closed to clients while these queries run. */
const QUERY_TIMEOUT_MS = 10_000;

/** MySQL's grant tables, with the columns that identify each row's account. */
const GRANT_TABLES = {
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
type Table = keyof typeof GRANT_TABLES;
const TABLE_NAMES = Object.keys(GRANT_TABLES) as Table[];

/** The rows of each table, all values as text. */
export type PreservedGrantTables = Readonly<Partial<Record<Table, readonly SqlRow[]>>>;

export interface AccountPreservationContext {
  readonly query: (statement: string) => Promise<readonly SqlRow[]>;
  readonly secrets: AccountSecrets;
  /** The current data directory. The file is stored outside it, so it survives the swap. */
  readonly datadir: string;
}

export const getPreservedAccountsPath = ({ datadir }: Pick<AccountPreservationContext, "datadir">): string =>
  join(dirname(datadir), "restore/accounts");

export interface LocalMysqldPaths {
  readonly datadir: string;
  readonly mysqlSocket: string;
  readonly secrets: string;
}

/** Connects to the local mysqld and saves its accounts. @throws as `savePreservedAccounts` */
export async function preserveLocalServerAccounts({
  datadir,
  mysqlSocket,
  secrets: folder,
}: LocalMysqldPaths): Promise<void> {
  const secrets = await readAccountSecrets(folder);
  const { username: user, password } = secrets.system;
  const connection = await connectToMysqld({ socketPath: mysqlSocket, user, password });
  const query = async (sql: string): Promise<readonly SqlRow[]> =>
    (await connection.query({ sql, timeout: QUERY_TIMEOUT_MS }))[0] as SqlRow[];
  await savePreservedAccounts({ query, secrets, datadir }).finally(() => connection.destroy());
}

/** Call this before the swap. @throws the server's error, or that of the file system */
export async function savePreservedAccounts(context: AccountPreservationContext): Promise<void> {
  const file = getPreservedAccountsPath(context);
  const text = JSON.stringify(await readAccounts(context));
  await mkdir(dirname(file), { recursive: true, mode: 0o750 });
  await writeFile(file, encrypt(text, context.secrets.system.password), { mode: 0o600 });
  await fsyncPath(file);
}

/**
 * Returns the statements that apply the saved accounts to the current data, or none if nothing was saved.
 * @throws the server's error; Error if the file cannot be read or decrypted
 */
export async function loadPreservedAccountsSql(
  context: AccountPreservationContext,
): Promise<readonly string[]> {
  if (!(await pathExists(getPreservedAccountsPath(context)))) return [];
  const encrypted = await readFile(getPreservedAccountsPath(context));
  const { password, previousPassword } = context.secrets.system;
  const kept = JSON.parse(
    decrypt(encrypted, [password, previousPassword ?? password]),
  ) as PreservedGrantTables;
  const definers = await context.query(DEFINERS);
  return buildReplaceGrantTablesSql(kept, {
    agentUsers: listAgentUsernames(context.secrets),
    definers: definers.map(({ definer }) => String(definer)),
  });
}

export const deletePreservedAccounts = (
  context: Pick<AccountPreservationContext, "datadir">,
): Promise<void> => rm(getPreservedAccountsPath(context), { force: true });

const DEFINERS = ["views", "routines", "triggers", "events"]
  .map((kind) => `SELECT definer definer FROM information_schema.${kind} WHERE definer NOT LIKE 'mysql.%'`)
  .join(" UNION ");

const COLUMNS = `SELECT table_name tab, column_name col FROM information_schema.columns
  WHERE table_schema = 'mysql' AND table_name IN (${quoteStringList(TABLE_NAMES)}) ORDER BY ordinal_position`;

async function readAccounts({ query, secrets }: AccountPreservationContext): Promise<PreservedGrantTables> {
  const columns = await query(COLUMNS);
  const all: [Table, readonly SqlRow[]][] = [];
  for (const table of TABLE_NAMES) {
    const own = columns.filter(({ tab }) => tab === table).map(({ col }) => quoteIdentifier(String(col)));
    const texts = own.map((column) => `CAST(${column} AS CHAR) ${column}`).join(", ");
    const where = buildUserAccountFilter(table, listAgentUsernames(secrets));
    all.push([table, await query(`SELECT ${texts} FROM mysql.${table} WHERE ${where}`)]);
  }
  return Object.fromEntries(all);
}

/** Excludes MySQL's and the agents' accounts, which every data directory has. */
function buildUserAccountFilter(table: Table, own: readonly string[]): string {
  const [user] = GRANT_TABLES[table];
  return `${user} NOT LIKE 'mysql.%' AND ${user} NOT IN (${quoteStringList(own)})`;
}

const ROWS_PER_INSERT = 200;

/**
 * `definers` lists the user@host of each view and stored program in the restored data. A definer that has
 * since been dropped is kept, but locked.
 */
export function buildReplaceGrantTablesSql(
  kept: PreservedGrantTables,
  { agentUsers, definers }: { readonly agentUsers: readonly string[]; readonly definers: readonly string[] },
): readonly string[] {
  const existing = new Set((kept.user ?? []).map(({ User, Host }) => `${String(User)}@${String(Host)}`));
  const droppedDefiners = definers.filter((one) => !existing.has(one)).map(quoteString);
  const isDroppedDefiner = ([user, host]: readonly string[]): string =>
    `CONCAT(${user}, '@', ${host}) IN (${droppedDefiners.join(", ")})`;
  const removed = TABLE_NAMES.map((table) => {
    const definerFilter =
      droppedDefiners.length === 0 ? "" : ` AND NOT ${isDroppedDefiner(GRANT_TABLES[table])}`;
    return `DELETE FROM mysql.${table} WHERE ${buildUserAccountFilter(table, agentUsers)}${definerFilter}`;
  });
  const inserted = TABLE_NAMES.flatMap((table) => buildInserts(table, kept[table] ?? []));
  const locked = `UPDATE mysql.user SET account_locked = 'Y' WHERE ${buildUserAccountFilter("user", agentUsers)} AND ${isDroppedDefiner(GRANT_TABLES.user)}`;
  const all = [...removed, ...inserted, ...(droppedDefiners.length === 0 ? [] : [locked])];
  // Use one transaction, because a partial result would lock everyone out.
  return ["START TRANSACTION", ...all, "COMMIT", "FLUSH PRIVILEGES"];
}

function buildInserts(table: Table, rows: readonly SqlRow[]): string[] {
  const columns = Object.keys(rows[0] ?? {});
  const into = `INSERT INTO mysql.${table} (${columns.map(quoteIdentifier).join(", ")}) VALUES `;
  const values = (row: SqlRow): string =>
    `(${columns.map((column) => escape(row[column] as string | null)).join(", ")})`;
  const count = Math.ceil(rows.length / ROWS_PER_INSERT);
  return Array.from({ length: count }, (_, at) =>
    rows.slice(at * ROWS_PER_INSERT, (at + 1) * ROWS_PER_INSERT),
  ).map((batch) => into + batch.map(values).join(", "));
}

const CIPHER = "aes-256-gcm";
const SALT_BYTES = 16;
const IV_BYTES = 12;
const TAG_BYTES = 16;

const deriveKey = (password: string, salt: Buffer): Buffer =>
  Buffer.from(hkdfSync("sha256", password, salt, "accounts of a restore in place", 32));

function encrypt(text: string, password: string): Buffer {
  const [salt, iv] = [randomBytes(SALT_BYTES), randomBytes(IV_BYTES)];
  const cipher = createCipheriv(CIPHER, deriveKey(password, salt), iv, { authTagLength: TAG_BYTES });
  const body = Buffer.concat([cipher.update(text, "utf8"), cipher.final()]);
  return Buffer.concat([salt, iv, cipher.getAuthTag(), body]);
}

/** Tries each password. @throws Error if none fits */
function decrypt(encrypted: Buffer, passwords: readonly string[]): string {
  const at = { iv: SALT_BYTES, tag: SALT_BYTES + IV_BYTES, body: SALT_BYTES + IV_BYTES + TAG_BYTES };
  const [iv, tag, body] = [
    encrypted.subarray(at.iv, at.tag),
    encrypted.subarray(at.tag, at.body),
    encrypted.subarray(at.body),
  ];
  for (const password of new Set(passwords)) {
    const key = deriveKey(password, encrypted.subarray(0, SALT_BYTES));
    const decipher = createDecipheriv(CIPHER, key, iv, { authTagLength: TAG_BYTES }).setAuthTag(tag);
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
