/**
 * Reads accounts from the grant tables with a fixed number of statements. SHOW GRANTS would need one per
 * account.
 */
import { escape } from "mysql2";
import type { AccountLimits } from "../../api/wire/users";
import type { Granted } from "../../api/plan/privileges";
import { databaseScope, identifier, SERVER } from "../../api/mysql/scopes";
import type { Row } from "../mysqld/session";
import { privilegesOfRow, privilegesOfSet } from "./rows";
import { attributesOf, termsOf, type Terms } from "./terms";

/** The actual or desired state of an account. */
export interface AccountState extends Granted {
  readonly user: string;
  readonly host: string;
  readonly hashes: readonly string[];
  /** mysql.user.ssl_type, or the subject ("/CN=…") if the account requires a specific certificate. */
  readonly tls: string;
  readonly limits: AccountLimits;
  readonly locked: boolean;
  readonly terms: Terms;
  /** Formatted by quoteAccountName. */
  readonly roles: ReadonlySet<string>;
  /** The roles that are activated at login. */
  readonly defaultRoles: ReadonlySet<string>;
}

export interface FoundAccount extends AccountState {
  /** The MySQLUser that created or adopted the account, if any. */
  readonly owner?: string;
  /** Privileges on procedures and functions, by their database. */
  readonly routines: readonly RoutineGrant[];
}

export interface RoutineGrant {
  readonly database: string;
  /** The routine, in the syntax of REVOKE's ON clause. */
  readonly place: string;
  readonly privileges: ReadonlySet<string>;
}

export const accountText = (user: string, host: string): string => `${escape(user)}@${escape(host)}`;

export const OWNER = "porpoise";

/** Selects all accounts with these user names, for any host. `names` must not be empty. */
export function readAccounts(names: readonly string[]): readonly string[] {
  const all = names.map((name) => escape(name)).join(", ");
  return [
    `SELECT * FROM mysql.user WHERE user IN (${all})`,
    `SELECT user user, host host, priv priv, with_grant_option grantable FROM mysql.global_grants WHERE user IN (${all})`,
    `SELECT * FROM mysql.db WHERE user IN (${all})`,
    `SELECT user user, host host, db db, table_name tab, table_priv priv FROM mysql.tables_priv WHERE user IN (${all})`,
    `SELECT user user, host host, db db, table_name tab, column_name col, column_priv priv FROM mysql.columns_priv WHERE user IN (${all})`,
    `SELECT user user, host host, db db, routine_name name, routine_type type, proc_priv priv FROM mysql.procs_priv WHERE user IN (${all})`,
    `SELECT to_user user, to_host host, from_user role, from_host roleHost FROM mysql.role_edges WHERE to_user IN (${all})`,
    `SELECT user user, host host, default_role_user role, default_role_host roleHost FROM mysql.default_roles WHERE user IN (${all})`,
  ];
}

/** Parses the results of `buildSelectGrantTablesSql`, keyed by quoted account name. */
export function foundAccounts(answers: readonly (readonly Row[])[]): ReadonlyMap<string, FoundAccount> {
  const [users = [], ...more] = answers;
  const [dynamic, databases, tables, columns, routines, roles, defaults] = more.map(byAccount);
  const account = (row: Row): FoundAccount => {
    const of = (rows: ByAccount | undefined): readonly Row[] => rows?.get(keyOf(row)) ?? [];
    return {
      ...ownOf(row),
      privileges: merged([
        [SERVER, privilegesOfRow(row)],
        ...of(databases).map((one) => [databaseScope(text(one, "Db")), privilegesOfRow(one)] as const),
        ...of(tables).map((one) => [tableOf(one), privilegesOfSet(one["priv"])] as const),
        ...of(columns).map((one) => [tableOf(one), ofColumn(one)] as const),
      ]),
      dynamic: new Map(of(dynamic).map((one) => [text(one, "priv"), one["grantable"] === "Y"])),
      roles: new Set(of(roles).map(roleOf)),
      defaultRoles: new Set(of(defaults).map(roleOf)),
      routines: of(routines).map(routineOf),
    };
  };
  return new Map(users.map((row) => [keyOf(row), account(row)]));
}

type ByAccount = ReadonlyMap<string, readonly Row[]>;

/** `SELECT *` returns User and Host, whereas the statements with aliases return user and host. */
const keyOf = (row: Row): string =>
  accountText(String(row["user"] ?? row["User"]), String(row["host"] ?? row["Host"]));

function byAccount(rows: readonly Row[]): ByAccount {
  const all = new Map<string, Row[]>();
  for (const row of rows) all.set(keyOf(row), [...(all.get(keyOf(row)) ?? []), row]);
  return all;
}

const text = (row: Row, column: string): string => String(row[column] ?? "");
const roleOf = (row: Row): string => accountText(text(row, "role"), text(row, "roleHost"));
const tableOf = (row: Row): string => `${identifier(text(row, "db"))}.${identifier(text(row, "tab"))}`;
const ofColumn = (row: Row): string[] =>
  privilegesOfSet(row["priv"]).map((one) => `${one} (${identifier(text(row, "col"))})`);

const routineOf = (row: Row): RoutineGrant => ({
  database: text(row, "db"),
  place: `${text(row, "type")} ${identifier(text(row, "db"))}.${identifier(text(row, "name"))}`,
  privileges: new Set(privilegesOfSet(row["priv"])),
});

/** Merges a table's own row and the rows of its columns into one scope. */
function merged(places: readonly (readonly [string, Iterable<string>])[]): Map<string, Set<string>> {
  const all = new Map<string, Set<string>>();
  for (const [place, names] of places) {
    const own = all.get(place) ?? new Set<string>();
    for (const name of names) own.add(name);
    if (own.size > 0) all.set(place, own);
  }
  return all;
}

const PLUGIN = "caching_sha2_password";

function ownOf(row: Row): Omit<FoundAccount, keyof Granted | "roles" | "defaultRoles" | "routines"> {
  const { additional_password: second, metadata } = attributesOf(row["User_attributes"]);
  const owner = metadata?.[OWNER];
  const hash = row["plugin"] === PLUGIN ? text(row, "authentication_string") : "";
  return {
    user: text(row, "User"),
    host: text(row, "Host"),
    // An expired password counts as different, because only setting it again makes it valid.
    hashes: row["password_expired"] === "Y" ? [""] : [hash, ...(second === undefined ? [] : [second])],
    tls: tlsOf(row),
    limits: {
      connections: Number(row["max_user_connections"]),
      queriesPerHour: Number(row["max_questions"]),
      updatesPerHour: Number(row["max_updates"]),
      connectionsPerHour: Number(row["max_connections"]),
    },
    locked: row["account_locked"] === "Y",
    terms: termsOf(row),
    ...(typeof owner === "string" && { owner }),
  };
}

/** A required issuer or cipher was added manually. It makes the result differ, so that it is reverted. */
function tlsOf(row: Row): string {
  const type = text(row, "ssl_type");
  const [subject, ...further] = ["x509_subject", "x509_issuer", "ssl_cipher"].map((one) => text(row, one));
  return type === "SPECIFIED" && further.join("") === "" ? (subject ?? "") : type;
}
