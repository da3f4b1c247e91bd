/**
 * Reads accounts from the grant tables with a fixed number of statements. SHOW GRANTS would need one per
 * account.
 */
import { quoteAccount, quoteIdentifier, quoteStringList } from "../../../api/mysql/quote";
import { CLOSED_ATTRIBUTE, COPIED_ATTRIBUTE } from "../../../api/mysql/initialData";
import { SESSION_LIMITS_ATTRIBUTE } from "../../../api/wire/sessionLimits";
import { BINLOG_ACCESS, type AccountLimits, type BinlogAccess } from "../../../api/wire/users";
import type { ResolvedPrivileges } from "../../../api/plan/privileges";
import { formatDatabaseScope, GLOBAL_SCOPE } from "../../../api/mysql/scopes";
import type { SqlRow } from "../../mysqld/connections/session";
import { groupByKey } from "../../../utils/groupBy";
import { parsePrivilegeColumns, parsePrivilegeSet } from "./privilegeColumns";
import { parseUserAttributes, parsePasswordOptions, type AccountPasswordOptions } from "./passwordPolicy";

export interface MysqlAccountState extends ResolvedPrivileges {
  readonly user: string;
  readonly host: string;
  readonly hashes: readonly string[];
  /** mysql.user.ssl_type, or the subject ("/CN=…") if the account requires a specific certificate. */
  readonly tls: string;
  readonly limits: AccountLimits;
  /** AccountSessionLimits as JSON text, which MySQL replaces as a whole instead of merging it. */
  readonly sessionLimits?: string | undefined;
  readonly locked: boolean;
  readonly passwordOptions: AccountPasswordOptions;
  /** Formatted by quoteAccount. */
  readonly roles: ReadonlySet<string>;
  readonly defaultRoles: ReadonlySet<string>;
  /** Only the controller can decrypt this. */
  readonly sealedLogin?: string;
  /** The account is no longer declared, and exists only because stored objects have it as their definer. */
  readonly isClosed?: boolean;
  /** When a password was last withdrawn as compromised (RFC 3339). */
  readonly compromisedAt?: string | undefined;
  /** The cluster allows the namespace of the account's resource, but does not trust it. */
  readonly isTenant?: true | undefined;
  /** Recorded for an account whose access to the binary log is restricted, or is direct by choice. */
  readonly binlogAccess?: BinlogAccess | undefined;
}

export interface AccountName {
  readonly user: string;
  readonly host: string;
}

export interface ExistingMysqlAccount extends MysqlAccountState {
  /** The MySQLUser that created or adopted the account, if any. */
  readonly owner?: string;
  /** The account came with restored or cloned data, and has been locked since. */
  readonly isCopied?: true;
  /** Unlike `hashes`, these include an expired password. */
  readonly storedHashes?: readonly string[];
  readonly routines: readonly RoutineGrant[];
  /** The hashes of the passwords that were withdrawn as compromised. */
  readonly compromisedHashes: readonly string[];
  /** The accounts that have this one as a role. */
  readonly grantees: readonly AccountName[];
}

export interface RoutineGrant {
  readonly database: string;
  /** The routine, in the syntax of REVOKE's ON clause. */
  readonly scope: string;
  readonly privileges: ReadonlySet<string>;
}

export const ACCOUNT_OWNER_ATTRIBUTE = "porpoise";
export const SEALED_LOGIN_ATTRIBUTE = "porpoise_login";
export const BINLOG_ACCESS_ATTRIBUTE = "porpoise_binlog";
export const COMPROMISED_ATTRIBUTE = "porpoise_compromised";
export const COMPROMISED_HASHES_ATTRIBUTE = "porpoise_compromised_hashes";

/** Selects all accounts with these user names, for any host. `names` must not be empty. */
export function buildSelectGrantTablesSql(names: readonly string[]): readonly string[] {
  const all = quoteStringList(names);
  return [
    `SELECT * FROM mysql.user WHERE user IN (${all})`,
    `SELECT user user, host host, priv priv, with_grant_option grantable FROM mysql.global_grants WHERE user IN (${all})`,
    `SELECT * FROM mysql.db WHERE user IN (${all})`,
    `SELECT user user, host host, db db, table_name tab, table_priv priv FROM mysql.tables_priv WHERE user IN (${all})`,
    `SELECT user user, host host, db db, table_name tab, column_name col, column_priv priv FROM mysql.columns_priv WHERE user IN (${all})`,
    `SELECT user user, host host, db db, routine_name name, routine_type type, proc_priv priv FROM mysql.procs_priv WHERE user IN (${all})`,
    `SELECT to_user user, to_host host, from_user role, from_host roleHost FROM mysql.role_edges WHERE to_user IN (${all}) OR from_user IN (${all})`,
    `SELECT user user, host host, default_role_user role, default_role_host roleHost FROM mysql.default_roles WHERE user IN (${all})`,
  ];
}

/** Parses the results of `buildSelectGrantTablesSql`, keyed by quoted account name. */
export function parseGrantTableRows(
  results: readonly (readonly SqlRow[])[],
): ReadonlyMap<string, ExistingMysqlAccount> {
  const [users = [], ...more] = results;
  const [dynamic, databases, tables, columns, routines, roles, defaults] = more.map(groupByAccount);
  const grantees = groupByKey([...(roles?.values() ?? [])].flat(), parseRole);
  const account = (row: SqlRow): ExistingMysqlAccount => {
    const selectRows = (rows: RowsByAccount | undefined): readonly SqlRow[] =>
      rows?.get(getAccountKey(row)) ?? [];
    return {
      ...parseUserRow(row),
      privileges: mergePrivileges([
        [GLOBAL_SCOPE, parsePrivilegeColumns(row)],
        ...selectRows(databases).map(
          (one) => [formatDatabaseScope(text(one, "Db")), parsePrivilegeColumns(one)] as const,
        ),
        ...selectRows(tables).map((one) => [parseTableScope(one), parsePrivilegeSet(one["priv"])] as const),
        ...selectRows(columns).map((one) => [parseTableScope(one), parseColumnPrivileges(one)] as const),
      ]),
      dynamicPrivileges: new Map(
        selectRows(dynamic).map((one) => [text(one, "priv"), one["grantable"] === "Y"]),
      ),
      roles: new Set(selectRows(roles).map(parseRole)),
      defaultRoles: new Set(selectRows(defaults).map(parseRole)),
      routines: selectRows(routines).map(parseRoutineGrant),
      grantees: selectRows(grantees).map((one) => ({ user: text(one, "user"), host: text(one, "host") })),
    };
  };
  return new Map(users.map((row) => [getAccountKey(row), account(row)]));
}

type RowsByAccount = ReadonlyMap<string, readonly SqlRow[]>;

/** `SELECT *` returns User and Host, whereas the statements with aliases return user and host. */
const getAccountKey = (row: SqlRow): string =>
  quoteAccount(String(row["user"] ?? row["User"]), String(row["host"] ?? row["Host"]));

const groupByAccount = (rows: readonly SqlRow[]): RowsByAccount => groupByKey(rows, getAccountKey);

const text = (row: SqlRow, column: string): string => String(row[column] ?? "");
const parseRole = (row: SqlRow): string => quoteAccount(text(row, "role"), text(row, "roleHost"));
const parseTableScope = (row: SqlRow): string =>
  `${quoteIdentifier(text(row, "db"))}.${quoteIdentifier(text(row, "tab"))}`;
const parseColumnPrivileges = (row: SqlRow): string[] =>
  parsePrivilegeSet(row["priv"]).map((one) => `${one} (${quoteIdentifier(text(row, "col"))})`);

const parseRoutineGrant = (row: SqlRow): RoutineGrant => ({
  database: text(row, "db"),
  scope: `${text(row, "type")} ${quoteIdentifier(text(row, "db"))}.${quoteIdentifier(text(row, "name"))}`,
  privileges: new Set(parsePrivilegeSet(row["priv"])),
});

/** Merges a table's own row and the rows of its columns into one scope. */
function mergePrivileges(scopes: readonly (readonly [string, Iterable<string>])[]): Map<string, Set<string>> {
  const all = new Map<string, Set<string>>();
  for (const [scope, names] of scopes) {
    const own = all.get(scope) ?? new Set<string>();
    for (const name of names) own.add(name);
    if (own.size > 0) all.set(scope, own);
  }
  return all;
}

const PLUGIN = "caching_sha2_password";

function parseUserRow(
  row: SqlRow,
): Omit<ExistingMysqlAccount, keyof ResolvedPrivileges | "roles" | "defaultRoles" | "routines" | "grantees"> {
  const { additional_password: second, metadata } = parseUserAttributes(row["User_attributes"]);
  const owner = metadata?.[ACCOUNT_OWNER_ATTRIBUTE];
  const sealedLogin = metadata?.[SEALED_LOGIN_ATTRIBUTE];
  const compromisedAt = metadata?.[COMPROMISED_ATTRIBUTE];
  const sessionLimits = metadata?.[SESSION_LIMITS_ATTRIBUTE];
  const hash = row["plugin"] === PLUGIN ? text(row, "authentication_string") : "";
  const storedHashes = [hash, ...(second === undefined ? [] : [second])];
  return {
    user: text(row, "User"),
    host: text(row, "Host"),
    // An expired password counts as different, because only setting it again makes it valid.
    hashes: row["password_expired"] === "Y" ? [""] : storedHashes,
    storedHashes,
    tls: parseTlsRequirement(row),
    limits: {
      connections: Number(row["max_user_connections"]),
      queriesPerHour: Number(row["max_questions"]),
      updatesPerHour: Number(row["max_updates"]),
      connectionsPerHour: Number(row["max_connections"]),
    },
    locked: row["account_locked"] === "Y",
    passwordOptions: parsePasswordOptions(row),
    isClosed: metadata?.[CLOSED_ATTRIBUTE] === true,
    binlogAccess: BINLOG_ACCESS.options.find((one) => one === metadata?.[BINLOG_ACCESS_ATTRIBUTE]),
    compromisedHashes: parseCompromisedHashes(row["User_attributes"]),
    ...parseCopied(row, metadata),
    ...(typeof compromisedAt === "string" && { compromisedAt }),
    ...(sessionLimits !== undefined && { sessionLimits: String(sessionLimits) }),
    ...(typeof owner === "string" && { owner }),
    ...(typeof sealedLogin === "string" && { sealedLogin }),
  };
}

const parseCopied = (
  row: SqlRow,
  metadata: Readonly<Record<string, unknown>> = {},
): Pick<ExistingMysqlAccount, "isCopied"> =>
  row["account_locked"] === "Y" && metadata[COPIED_ATTRIBUTE] === true ? { isCopied: true } : {};

export const parseCompromisedHashes = (attributes: unknown): string[] =>
  [parseUserAttributes(attributes).metadata?.[COMPROMISED_HASHES_ATTRIBUTE] ?? []].flat().map(String);

/** A required issuer or cipher was added manually. It makes the result differ, so that it is reverted. */
function parseTlsRequirement(row: SqlRow): string {
  const type = text(row, "ssl_type");
  const [subject, ...further] = ["x509_subject", "x509_issuer", "ssl_cipher"].map((one) => text(row, one));
  return type === "SPECIFIED" && further.join("") === "" ? (subject ?? "") : type;
}
