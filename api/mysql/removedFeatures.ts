/**
 * Accounts and schema objects that stop working in a later series. The upgrade check and the migration check
 * run these queries on the older server. Removed options are listed in options.ts. Pure.
 */
import { compareSeries } from "./versions";

type Row = Readonly<Record<string, unknown>>;

export interface UpgradeIncompatibility {
  /** The first series that is affected. */
  readonly series: string;
  readonly description: string;
  /** Returns a column `name`, and `code` if the rule has `isAffected`. */
  readonly sql: string;
  /** Absent if every row is affected. */
  readonly isAffected?: (code: string) => boolean;
  readonly remedy: string;
  /** An option of the new series that restores the former behaviour when it is ON. */
  readonly unlessOption?: string;
  /** The rule searches text, so the verdict of the new series' own parser overrides it. */
  readonly isHeuristic?: true;
}

/** Roles and MySQL's own accounts never log in. */
const NATIVE_ACCOUNTS = `SELECT CONCAT(user, '@', host) name FROM mysql.user
  WHERE plugin = 'mysql_native_password' AND NOT (account_locked = 'Y' AND (authentication_string = '' OR user LIKE 'mysql.%'))`;
const CHANGE_PLUGIN = "ALTER USER … IDENTIFIED WITH caching_sha2_password BY …";

const PROGRAMS = `SELECT * FROM (
  SELECT CONCAT(routine_schema, '.', routine_name) name, routine_definition code FROM information_schema.routines
  WHERE routine_schema NOT IN ('sys', 'mysql', 'porpoise')
  UNION ALL SELECT CONCAT(event_schema, '.', event_name), event_definition FROM information_schema.events
  WHERE event_schema <> 'porpoise') programs WHERE REGEXP_LIKE(code, 'master|slave', 'i')`;

/**
 * Strings are searched too: they may be prepared statements, and information_schema does not keep their
 * escapes. The word that follows tells a statement from prose such as "reset master record".
 */
const REMOVED_STATEMENT =
  /\b((SHOW|RESET|CHANGE|PURGE)\s+MASTER|(SHOW|RESET|START|STOP)\s+SLAVE)\b\s*($|[^\w\s]|(STATUS|LOGS|HOSTS|TO|ALL|FOR|UNTIL|USER|\w+_THREAD)\b)/i;

/** Strings and identifiers in an expression. MySQL 8.0 and later escape strings a second time: \'text\'. */
const QUOTED = /\\'(?:\\\\(?:\\.|[^\\])|[^\\]|\\[^'\\])*\\'|'(?:\\.|[^'\\])*'|`[^`]*`/gs;

/**
 * Since 9.6 these are loadable functions, which a table definition may not call. The server upgrades such a
 * table and then cannot open it, or crashes while upgrading. The query also returns `db` and `tableName`.
 * @param version of the server that is queried, as VERSION() returns it
 */
export function buildHashFunctionCheck(version: string): UpgradeIncompatibility {
  const isMariadb = /mariadb/i.test(version);
  const isAtLeast80 = (patch: number): boolean =>
    !isMariadb &&
    compareSeries(version, "8.0") >= 0 &&
    Number(/^8\.0\.(\d+)/.exec(version)?.[1] ?? patch) >= patch;
  const select = (kind: string, name: string, code: string, from: string): string =>
    `SELECT table_schema db, table_name tableName, CONCAT('${kind} ', table_schema, '.', table_name, '.', ${name}) name, CONVERT(${code} USING utf8mb4) code
     FROM ${from} WHERE ${code} LIKE '%(%'`;
  const columns = "information_schema.columns";
  const checks = isMariadb
    ? "(SELECT constraint_schema table_schema, c.* FROM information_schema.check_constraints c) checks"
    : "information_schema.check_constraints JOIN information_schema.table_constraints USING (constraint_schema, constraint_name)";
  const queries = [
    select("generated column", "column_name", "generation_expression", columns),
    // MariaDB quotes a default that is a string. MySQL marks one that is an expression.
    select("default of", "column_name", "column_default", columns) +
      (isMariadb ? "" : " AND extra LIKE '%DEFAULT_GENERATED%'"),
    isAtLeast80(13) && select("index", "index_name", "expression", "information_schema.statistics"),
    (isMariadb || isAtLeast80(16)) && select("constraint", "constraint_name", "check_clause", checks),
  ];
  return {
    series: "9.7",
    description: "MD5(), SHA() or SHA1() in table definitions, which makes the tables unusable",
    sql: queries.filter(Boolean).join(" UNION ALL "),
    isAffected: (code) => /\b(md5|sha1?)\s*\(/i.test(code.replace(QUOTED, " ")),
    remedy: "use SHA2(), or an ordinary column that the application or a trigger fills",
  };
}

/** @param version of the server that is queried, as VERSION() returns it */
export const listUpgradeIncompatibilities = (version: string): readonly UpgradeIncompatibility[] => [
  {
    series: "8.4",
    description: "stored programs that use removed statements such as SHOW MASTER STATUS or START SLAVE",
    sql: PROGRAMS,
    isAffected: (code) => REMOVED_STATEMENT.test(code),
    isHeuristic: true,
    remedy: "use the replacements, such as SHOW BINARY LOG STATUS and START REPLICA",
  },
  {
    series: "8.4",
    description: "accounts with mysql_native_password, which is disabled by default",
    sql: NATIVE_ACCOUNTS,
    remedy: `${CHANGE_PLUGIN}, or edit spec.version and add mysql_native_password: "ON" to spec.config in the same change`,
    unlessOption: "mysql_native_password",
  },
  {
    series: "8.4",
    description: "AUTO_INCREMENT on FLOAT or DOUBLE columns",
    sql: `SELECT CONCAT(table_schema, '.', table_name, '.', column_name) name FROM information_schema.columns
      WHERE extra LIKE '%auto_increment%' AND data_type IN ('float', 'double')`,
    remedy: "change them to an integer type",
  },
  {
    series: "9.7",
    description: "accounts with mysql_native_password, which would no longer be able to log in",
    sql: NATIVE_ACCOUNTS,
    remedy: CHANGE_PLUGIN,
  },
  buildHashFunctionCheck(version),
];

/** Further objects are only counted, so that the remedy fits into a status message. */
const MAX_LISTED_OBJECTS = 10;

/** Names the affected objects among the rows of the rule's query, with the remedy. Undefined if there are none. */
export function describeIncompatibleObjects(
  { description, isAffected, remedy }: UpgradeIncompatibility,
  rows: readonly Row[],
): string | undefined {
  const names = rows
    .filter(({ code }) => isAffected?.(String(code)) ?? true)
    .map(({ name }) => String(name))
    .sort();
  if (names.length === 0) return undefined;
  const more = names.length > MAX_LISTED_OBJECTS ? ` and ${names.length - MAX_LISTED_OBJECTS} more` : "";
  return `${description}: ${names.slice(0, MAX_LISTED_OBJECTS).join(", ")}${more} (${remedy})`;
}
