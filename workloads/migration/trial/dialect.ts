/** Asks two servers which functions and reserved words differ between them. */
import { quoteString } from "../../../api/mysql/quote";
import { getMysqlErrno } from "../server";

/** Runs one statement in a session that has no default database. */
export type DialectQuery = (sql: string) => Promise<readonly Readonly<Record<string, unknown>>[]>;

/** Words that MySQL has reserved since 5.7. Each server decides which of them apply to it. */
const RECENT_KEYWORDS =
  "CUBE CUME_DIST DENSE_RANK EMPTY EXCEPT EXTERNAL FIRST_VALUE FUNCTION GROUPING GROUPS INTERSECT JSON_TABLE LAG LAST_VALUE LATERAL LEAD LIBRARY MANUAL NTH_VALUE NTILE OF OVER PARALLEL PERCENT_RANK QUALIFY RANK RECURSIVE ROW ROWS ROW_NUMBER SYSTEM TABLESAMPLE WINDOW".split(
    " ",
  );

export const SYNTAX_ERROR = 1064;
/** The server took the name for that of a stored function. */
const UNKNOWN_FUNCTION: ReadonlySet<number | undefined> = new Set([1046, 1305, 1630]);
/** A function that is part of the grammar is a syntax error with any other number of arguments. */
const ARGUMENT_LISTS = ["", "0", "0, 0", "0, 0, 0"];

const TABLE_ACCESS_DENIED = 1142;

/** Treats a table as empty if it cannot be read, as after a partial revoke on the `mysql` database. */
export function ignoreDeniedTable(error: unknown): readonly never[] {
  if (getMysqlErrno(error) !== TABLE_ACCESS_DENIED) throw error;
  return [];
}

/** Returns the error number, if any. The statement is never executed. */
export async function tryPreparing(query: DialectQuery, statement: string): Promise<number | undefined> {
  try {
    await query(`PREPARE probe FROM ${quoteString(statement)}`);
    return undefined;
  } catch (error) {
    if (getMysqlErrno(error) === undefined) throw error;
    return getMysqlErrno(error);
  }
}

async function hasFunction(query: DialectQuery, name: string): Promise<boolean> {
  for (const list of ARGUMENT_LISTS) {
    const errno = await tryPreparing(query, `DO ${name}(${list})`);
    if (errno !== SYNTAX_ERROR) return !UNKNOWN_FUNCTION.has(errno);
  }
  return false;
}

export interface DialectServers {
  readonly source: DialectQuery;
  readonly target: DialectQuery;
}

/** Returns those of the names, which must be plain upper-case words, that are functions only on the source. */
export async function findMissingFunctions(
  names: ReadonlySet<string>,
  { source, target }: DialectServers,
): Promise<ReadonlySet<string>> {
  // Preparing a call of a loadable function would run third-party code with arguments that it may not expect.
  const loadable = await source("SELECT UPPER(CONVERT(name USING utf8mb4)) name FROM mysql.func").catch(
    ignoreDeniedTable,
  );
  const missing = new Set<string>();
  for (const name of names) {
    if (await hasFunction(target, name)) continue;
    if (loadable.some((row) => String(row["name"]) === name) || (await hasFunction(source, name)))
      missing.add(name);
  }
  return missing;
}

/** Returns the words, in upper case, that need quotes on the target but not on the source. */
export async function findNewReservedWords({ source, target }: DialectServers): Promise<ReadonlySet<string>> {
  const reserved = new Set<string>();
  for (const word of RECENT_KEYWORDS) {
    const isReserved = async (query: DialectQuery) =>
      (await tryPreparing(query, `SELECT 1 AS ${word}`)) === SYNTAX_ERROR;
    if ((await isReserved(target)) && !(await isReserved(source))) reserved.add(word);
  }
  return reserved;
}
