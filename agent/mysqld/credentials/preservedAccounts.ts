/**
 * Preserves accounts across an in-place restore, so that dropped accounts and replaced passwords do not come
 * back. The grant tables are saved to a file before the data is swapped, and applied to the restored data
 * before any client can connect. The file is encrypted because it holds password hashes and the volume may
 * not be. If they cannot be saved, the accounts of the swapped data stay locked.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { escape } from "mysql2";
import { quoteIdentifier, quoteStringList } from "../../../api/mysql/quote";
import { pathExists } from "../../../utils/pathExists";
import { fsyncPath } from "../../../utils/fsyncPath";
import {
  CLOSED_ATTRIBUTE,
  COPIED_ATTRIBUTE,
  CREATE_DATABASE_OWNER_TABLE_SQL,
} from "../../../api/mysql/initialData";
import { connectAsAgent, listPasswords } from "./passwordHistory";
import type { AccountSecrets } from "../options";
import { readSecretsWithHistory } from "./secrets";
import type { SqlRow } from "../connections/session";
import { SETTLED_COPY_NAME } from "../withdrawal/copiedAccounts";
import { ignoreMissingTable } from "../withdrawal/table";
import { buildVoidPasswordClause, isAccountIn, listBuiltInAccounts } from "./lockAccounts";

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

/** The rows of each table, all values as text. `digests` are those of the root and application passwords. */
export type PreservedGrantTables = Readonly<
  Partial<Record<Table | "digests" | "databaseOwners", readonly SqlRow[]>>
>;

/**
 * With these, the primary does not apply a mounted Secret that is older than the password in MySQL, and a copy of a
 * cluster does not lock its accounts again.
 */
const DIGESTS_QUERY = `SELECT name name, salt salt, digest digest FROM porpoise.account WHERE name REGEXP '^(before )?(app|root|remote):' OR name = ${SETTLED_COPY_NAME}`;

/** The backup may be of another cluster, whose MySQLDatabases have other names. */
const DATABASE_OWNERS_QUERY = "SELECT name name, owner owner FROM porpoise.declared_database";

export interface AccountPreservationContext {
  readonly query: (statement: string) => Promise<readonly SqlRow[]>;
  readonly secrets: AccountSecrets;
  /** The current data directory. The file is stored outside it, so it survives the swap. */
  readonly datadir: string;
}

export const getPreservedAccountsPath = ({ datadir }: Pick<AccountPreservationContext, "datadir">): string =>
  join(dirname(datadir), "restore/accounts");

/** Exists from a swap request until the accounts have been replaced, even if none could be saved. */
const getOutdatedMarkerPath = (context: Pick<AccountPreservationContext, "datadir">): string =>
  `${getPreservedAccountsPath(context)}-outdated`;

export const areAccountsOutdated = (context: Pick<AccountPreservationContext, "datadir">): Promise<boolean> =>
  pathExists(getOutdatedMarkerPath(context));

/** Records that the accounts in the data of the next swap must not be used. */
export async function markAccountsOutdated(
  context: Pick<AccountPreservationContext, "datadir">,
): Promise<void> {
  const marker = getOutdatedMarkerPath(context);
  await mkdir(dirname(marker), { recursive: true, mode: 0o750 });
  await writeFile(marker, "");
  await fsyncPath(dirname(marker));
}

export interface LocalMysqldPaths {
  readonly datadir: string;
  readonly mysqlSocket: string;
  readonly runDirectory: string;
  readonly secrets: string;
}

/** Connects to the local mysqld and saves its accounts. @throws as `savePreservedAccounts` */
export async function preserveLocalServerAccounts(paths: LocalMysqldPaths): Promise<void> {
  const { datadir, mysqlSocket } = paths;
  const secrets = await readSecretsWithHistory(paths);
  const connection = await connectAsAgent(mysqlSocket, secrets);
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
  const kept = JSON.parse(decrypt(encrypted, listPasswords(context.secrets.system))) as PreservedGrantTables;
  const definers = await context.query(DEFINERS);
  return buildReplaceGrantTablesSql(kept, {
    secrets: context.secrets,
    definers: definers.map(({ definer }) => String(definer)),
  });
}

/** The marker goes first, because on its own it would lock all accounts. */
export async function deletePreservedAccounts(
  context: Pick<AccountPreservationContext, "datadir">,
): Promise<void> {
  for (const file of [getOutdatedMarkerPath(context), getPreservedAccountsPath(context)])
    await rm(file, { force: true });
}

const DEFINERS = ["views", "routines", "triggers", "events"]
  .map((kind) => `SELECT definer definer FROM information_schema.${kind}`)
  .join(" UNION ");

const COLUMNS = `SELECT table_name tab, column_name col FROM information_schema.columns
  WHERE table_schema = 'mysql' AND table_name IN (${quoteStringList(TABLE_NAMES)}) ORDER BY ordinal_position`;

async function readAccounts({ query, secrets }: AccountPreservationContext): Promise<PreservedGrantTables> {
  const columns = await query(COLUMNS);
  const all: [Table, readonly SqlRow[]][] = [];
  for (const table of TABLE_NAMES) {
    const own = columns.filter(({ tab }) => tab === table).map(({ col }) => quoteIdentifier(String(col)));
    const texts = own.map((column) => `CAST(${column} AS CHAR) ${column}`).join(", ");
    const where = buildUserAccountFilter(table, secrets);
    all.push([table, await query(`SELECT ${texts} FROM mysql.${table} WHERE ${where}`)]);
  }
  return {
    ...Object.fromEntries(all),
    digests: await query(DIGESTS_QUERY),
    databaseOwners: await query(DATABASE_OWNERS_QUERY).catch(ignoreMissingTable),
  };
}

const buildUserAccountFilter = (table: Table, secrets: AccountSecrets): string =>
  `NOT ${isAccountIn(GRANT_TABLES[table], listBuiltInAccounts(secrets))}`;

/** MySQL matches these rows by user name and client host, so they also apply to an account's namesakes. */
const SHARED_GRANT_TABLES: readonly Table[] = ["db", "tables_priv", "columns_priv", "procs_priv"];

const ROWS_PER_INSERT = 200;

/**
 * `definers` lists the user@host of each view and stored program in the restored data. A definer that has
 * since been dropped is kept with its grants, but nobody can log in as it or acquire its privileges.
 */
export function buildReplaceGrantTablesSql(
  kept: PreservedGrantTables,
  { secrets, definers }: { readonly secrets: AccountSecrets; readonly definers: readonly string[] },
): readonly string[] {
  const users = kept.user ?? [];
  const existing = new Set([
    ...listBuiltInAccounts(secrets),
    ...users.map(({ User, Host }) => `${String(User)}@${String(Host)}`),
  ]);
  const closed = definers.filter((one) => !existing.has(one));
  const names = new Set(users.filter((one) => !isClosedAccount(one)).map(({ User }) => String(User)));
  const withoutNamesake = closed.filter((one) => !names.has(one.slice(0, one.lastIndexOf("@"))));
  const removed = TABLE_NAMES.map((table) => {
    const spared = SHARED_GRANT_TABLES.includes(table) ? withoutNamesake : closed;
    return `DELETE FROM mysql.${table} WHERE ${buildUserAccountFilter(table, secrets)} AND NOT ${isAccountIn(GRANT_TABLES[table], spared)}`;
  });
  const inserted = TABLE_NAMES.flatMap((table) => buildInserts(`mysql.${table}`, kept[table] ?? []));
  const digests = ["DELETE FROM porpoise.account", ...buildInserts("porpoise.account", kept.digests ?? [])];
  const owners = buildInserts("porpoise.declared_database", kept.databaseOwners ?? [], "REPLACE");
  const ownerTable = owners.length === 0 ? [] : [CREATE_DATABASE_OWNER_TABLE_SQL];
  // Use one transaction, because a partial result would lock everyone out.
  const all = [...removed, ...inserted, ...buildCloseDefinersSql(closed), ...digests, ...owners];
  return [...ownerTable, "START TRANSACTION", ...all, "COMMIT", "FLUSH PRIVILEGES"];
}

const isClosedAccount = (row: SqlRow): boolean =>
  String(row["User_attributes"]).includes(`"${CLOSED_ATTRIBUTE}": true`);

function buildCloseDefinersSql(closed: readonly string[]): string[] {
  if (closed.length === 0) return [];
  const isClosedOrGone = (user: string, host: string): string =>
    `${isAccountIn([user, host], closed)} OR (${user}, ${host}) NOT IN (SELECT User, Host FROM mysql.user)`;
  return [
    `UPDATE mysql.user SET account_locked = 'Y', ${buildVoidPasswordClause({ [CLOSED_ATTRIBUTE]: true, [COPIED_ATTRIBUTE]: null })} WHERE ${isAccountIn(GRANT_TABLES.user, closed)}`,
    `DELETE FROM mysql.role_edges WHERE ${isClosedOrGone("FROM_USER", "FROM_HOST")}`,
    `DELETE FROM mysql.default_roles WHERE ${isClosedOrGone("DEFAULT_ROLE_USER", "DEFAULT_ROLE_HOST")}`,
    `DELETE FROM mysql.proxies_priv WHERE ${isAccountIn(["Proxied_user", "Proxied_host"], closed)}`,
  ];
}

function buildInserts(table: string, rows: readonly SqlRow[], verb = "INSERT"): string[] {
  const columns = Object.keys(rows[0] ?? {});
  const into = `${verb} INTO ${table} (${columns.map(quoteIdentifier).join(", ")}) VALUES `;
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
