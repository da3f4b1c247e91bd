/** Reads what an import must know about the primary. It changes nothing but its own session. */
import { parseDataOptions, SHOW_DATA_OPTIONS, type DataOptions } from "../../../api/mysql/dataOptions";
import { quoteQualifiedName, quoteString, quoteStringList } from "../../../api/mysql/quote";
import { getSeriesFeatures } from "../../../api/mysql/series";
import type { QueryClient } from "./podClient";

export interface ServerFacts {
  /** The importing account, as user@host. */
  readonly account: string;
  /** Undefined for root. */
  readonly applicationDatabase: string | undefined;
  readonly maxPacketBytes: number;
  readonly sqlMode: string;
  readonly options: DataOptions;
  /** The default collation of each accessible database. */
  readonly databases: ReadonlyMap<string, string>;
  readonly collations: ReadonlySet<string>;
  /** The default collation of each character set. */
  readonly charsets: ReadonlyMap<string, string>;
  /** Whether each account may be a definer. Undefined if the importing account may name only itself. */
  readonly accounts: ReadonlyMap<string, boolean> | undefined;
}

export interface TableName {
  readonly db: string;
  readonly name: string;
}

/** The session must outlast the user's answer, and hold no locks meanwhile. */
const BEGIN_INSPECTION =
  "SET @porpoise_server_mode=@@sql_mode, sql_mode='', autocommit=1, wait_timeout=28800, sql_select_limit=18446744073709551615, sql_big_selects=1";
/** Only an account with SYSTEM_USER may name another one as a definer. */
const ACCOUNTS_QUERY =
  "SELECT CONCAT(user, '@', host) a, (user, host) NOT IN (SELECT user, host FROM mysql.global_grants WHERE priv = 'SYSTEM_USER') b FROM mysql.user";

/** The query names its columns `a` and `b`. The client prints the name NULL like a missing value. */
export const queryPairs = async (
  session: Pick<QueryClient, "query">,
  sql: string,
): Promise<[string, string][]> => (await session.query(sql)).map(({ a, b }) => [a ?? "NULL", b ?? "NULL"]);

export async function readServerFacts(session: QueryClient): Promise<ServerFacts> {
  const [{ account, own, packet, mode, version } = {}] = await session.query(
    `${BEGIN_INSPECTION}; SELECT CURRENT_USER() account, DATABASE() own, @@max_allowed_packet packet, @porpoise_server_mode mode, @@version version`,
  );
  const readMap = async (key: string, value: string, table: string): Promise<Map<string, string>> =>
    new Map(await queryPairs(session, `SELECT ${key} a, ${value} b FROM information_schema.${table}`));
  const [definerPrivilege = ""] = getSeriesFeatures(version ?? "").definerPrivileges;
  const privileges = await readMap(
    "privilege_type",
    "''",
    "user_privileges WHERE REPLACE(grantee, '''', '') = CAST(CURRENT_USER() AS BINARY)",
  );
  const accounts =
    privileges.has(definerPrivilege) && privileges.has("SELECT")
      ? await queryPairs(session, ACCOUNTS_QUERY)
      : undefined;
  return {
    account: account ?? "",
    applicationDatabase: own ?? undefined,
    maxPacketBytes: Number(packet),
    sqlMode: mode ?? "",
    options: parseDataOptions(await session.query(SHOW_DATA_OPTIONS)),
    databases: await readMap("schema_name", "default_collation_name", "schemata"),
    collations: new Set((await readMap("collation_name", "''", "collations")).keys()),
    charsets: await readMap("character_set_name", "default_collate_name", "character_sets"),
    accounts: accounts && new Map(accounts.map(([name, isAllowed]) => [name, isAllowed === "1"])),
  };
}

export interface DestinationFacts {
  readonly tables: readonly TableName[];
  /** For each database, the accounts that have no privilege on it and no role that could give one. */
  readonly unprivilegedAccounts: ReadonlyMap<string, ReadonlySet<string>>;
}

const buildUnprivilegedQuery = (db: string): string =>
  `SELECT CONCAT(user, '@', host) a FROM mysql.user WHERE select_priv = 'N' AND @@mandatory_roles = '' AND user NOT IN (SELECT user FROM mysql.db WHERE ${db} LIKE db UNION SELECT user FROM mysql.tables_priv WHERE db = ${db} UNION SELECT user FROM mysql.procs_priv WHERE db = ${db} UNION SELECT to_user FROM mysql.role_edges)`;

export async function readDestinationFacts(
  session: QueryClient,
  server: ServerFacts,
  databases: readonly string[],
): Promise<DestinationFacts> {
  const tables = await queryPairs(
    session,
    `SELECT table_schema a, table_name b FROM information_schema.tables WHERE table_type = 'BASE TABLE' AND table_schema IN (${quoteStringList(databases)}) ORDER BY 1, 2`,
  );
  const unprivilegedAccounts = new Map<string, Set<string>>();
  for (const db of server.accounts ? databases : []) {
    const rows = await queryPairs(session, buildUnprivilegedQuery(quoteString(db)));
    unprivilegedAccounts.set(db, new Set(rows.map(([account]) => account)));
  }
  return { tables: tables.map(([db, name]) => ({ db, name })), unprivilegedAccounts };
}

const TABLES_PER_QUERY = 100;

export async function selectTablesWithRows(
  session: QueryClient,
  tables: readonly TableName[],
): Promise<TableName[]> {
  const found: TableName[] = [];
  for (let from = 0; from < tables.length; from += TABLES_PER_QUERY) {
    const batch = tables.slice(from, from + TABLES_PER_QUERY);
    const checks = batch.map(
      ({ db, name }, at) => `EXISTS (SELECT 1 FROM ${quoteQualifiedName(db, name)}) t${at}`,
    );
    const [row = {}] = await session.query(`SELECT ${checks.join(", ")}`);
    found.push(...batch.filter((_, at) => row[`t${at}`] === "1"));
  }
  return found;
}
