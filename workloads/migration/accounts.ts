/**
 * Migrates accounts from an external server, with their passwords and the privileges that a cluster allows.
 */
import { hash as computeHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { escape, escapeId } from "mysql2";
import { isExcludedObject } from "../../api/kinds/migrationExclusions";
import { isReservedAccount, isReservedDatabase } from "../../api/kinds/reservedNames";
import { matchesLikePattern } from "../../api/mysql/like";
import { ROOT_PRIVILEGES } from "../../api/mysql/initialData";
import { hashMysqlPassword } from "../../api/mysql/passwordHash";
import {
  ACCOUNT_FINGERPRINT_ATTRIBUTE,
  type MigrationDestination,
  type ExternalServerConfig,
} from "../../api/wire/externalServer";
import { computeAccountFingerprint } from "./accountFingerprint";
import { isMigratedDatabase } from "./databaseFilter";
import type { ExternalServerSession } from "./server";
import { ignoreDeniedTable } from "./trial/dialect";

type TextRow = Readonly<Record<string, string>>;

export interface ExternalAccount {
  /** The name from the spec, such as `api@%`. */
  readonly name: string;
  /** The row in mysql.user. Absent if the account does not exist. */
  readonly row?: TextRow;
  /** One row per privilege, with `db`, `name`, `field` and `kind` depending on its scope. */
  readonly rights: readonly TextRow[];
  readonly roles: readonly string[];
  /** The password from the Secret, if there is one. */
  readonly password?: string;
}

export interface AccountMigrationPlan {
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
  /** The accounts that `made` creates, in the same order. */
  readonly names: readonly string[];
  /**
   * The CREATE USER statements. They run before views and stored programs, which may name the accounts as
   * definers.
   */
  readonly made: readonly string[];
  /** The GRANT statements. They run afterwards, because a privilege on an object requires the object. */
  readonly granted: readonly string[];
}

function splitAccountName(name: string): { readonly user: string; readonly host: string } {
  const at = name.lastIndexOf("@");
  return { user: name.slice(0, at), host: name.slice(at + 1) };
}

interface AccountSource {
  readonly outside: ExternalServerConfig;
  readonly destination: MigrationDestination;
}

export async function readAccountMigrationPlan(
  server: ExternalServerSession,
  { outside, destination }: AccountSource,
): Promise<AccountMigrationPlan> {
  const found: ExternalAccount[] = [];
  for (const name of destination.users ?? [])
    found.push({ ...(await readAccount(server, name)), password: await readPassword(outside, name) });
  const plan = planAccountMigration(found, destination);
  return { ...plan, notes: [...plan.notes, ...(await describeOmittedAccounts(server, destination))] };
}

async function readPassword({ account }: ExternalServerConfig, name: string): Promise<string | undefined> {
  const file = join(account, `password-${splitAccountName(name).user}`);
  return (await readFile(file, "utf8").catch(() => undefined))?.replace(/\r?\n$/, "");
}

const MAX_LISTED_ACCOUNTS = 20;

async function describeOmittedAccounts(
  server: ExternalServerSession,
  { users = [] }: MigrationDestination,
): Promise<string[]> {
  const rows = await server
    .queryTextRows(
      "SELECT user name, host host, CURRENT_USER() own FROM mysql.user WHERE user NOT IN ('', 'mariadb.sys', 'PUBLIC') ORDER BY 1, 2",
    )
    .catch(ignoreDeniedTable);
  const omitted = rows
    .filter(({ name = "" }) => !isReservedAccount(name))
    .map(({ name, host }) => `${name}@${host}`)
    .filter((account) => account !== rows[0]?.["own"] && !users.includes(account));
  if (omitted.length === 0) return [];
  const more =
    omitted.length > MAX_LISTED_ACCOUNTS ? ` and ${omitted.length - MAX_LISTED_ACCOUNTS} more` : "";
  return [
    `These accounts of the source are not migrated: ${omitted.slice(0, MAX_LISTED_ACCOUNTS).join(", ")}${more}. List those that you need in users before the copy, or declare them as MySQLUsers.`,
  ];
}

export async function readAccount(server: ExternalServerSession, name: string): Promise<ExternalAccount> {
  const { user, host } = splitAccountName(name);
  const is = `user = ${escape(user)} AND host = ${escape(host)}`;
  const to = `grantee = ${escape(`'${user}'@'${host}'`)}`;
  const [row] = await server.queryTextRows(
    `SELECT u.*, HEX(authentication_string) hash, ssl_type tls FROM mysql.user u WHERE ${is}`,
  );
  const rights: TextRow[] = [];
  for (const statement of [
    `SELECT privilege_type what FROM information_schema.user_privileges WHERE ${to}`,
    `SELECT privilege_type what, table_schema db FROM information_schema.schema_privileges WHERE ${to}`,
    `SELECT privilege_type what, table_schema db, table_name name FROM information_schema.table_privileges WHERE ${to}`,
    `SELECT privilege_type what, table_schema db, table_name name, column_name field FROM information_schema.column_privileges WHERE ${to}`,
    `SELECT 'EXECUTE' what, db db, routine_name name, routine_type kind FROM mysql.procs_priv WHERE ${is} AND FIND_IN_SET('Execute', proc_priv)`,
  ])
    rights.push(...(await server.queryTextRows(statement)));
  return { name, row, rights, roles: await readRoles(server, { user, host }) };
}

async function readRoles(
  server: ExternalServerSession,
  { user, host }: ReturnType<typeof splitAccountName>,
): Promise<string[]> {
  if (server.version.startsWith("5.")) return [];
  const statement = server.isMariadb
    ? `SELECT CONCAT(role, '@') role FROM mysql.roles_mapping WHERE user = ${escape(user)} AND host = ${escape(host)}`
    : `SELECT CONCAT(from_user, '@', from_host) role FROM mysql.role_edges WHERE to_user = ${escape(user)} AND to_host = ${escape(host)}`;
  return (await server.queryTextRows(statement)).map(({ role = "" }) => role);
}

/** The plugin whose hashes every supported series accepts. */
const PLUGIN = "caching_sha2_password";
/** The privileges that a cluster's administrator may grant. Others, such as SUPER, would bypass fencing. */
const GRANTABLE_PRIVILEGES: ReadonlySet<string> = new Set(ROOT_PRIVILEGES.split(", "));

export function planAccountMigration(
  found: readonly ExternalAccount[],
  destination: MigrationDestination,
): AccountMigrationPlan {
  // An account that lacks only its password is still planned, so that the check finds its other problems.
  const usable = found.filter((one) => findBlocker(one, destination) === undefined);
  const names = usable.map(({ name }) => name);
  return {
    obstacles: found.flatMap((one) => findBlocker(one, destination) ?? findMissingPassword(one) ?? []),
    notes: usable.flatMap((one) => [
      ...describeChangedPassword(one),
      ...describeDroppedPrivileges(one, destination),
    ]),
    names,
    made: usable.map(buildCreateUser),
    granted: usable.flatMap((one) => buildGrants(one, destination)),
  };
}

const isLocked = ({ row }: ExternalAccount): boolean => row?.["account_locked"] === "Y";

function findBlocker(account: ExternalAccount, { owner }: MigrationDestination): string | undefined {
  const { name, row } = account;
  const { user } = splitAccountName(name);
  if (isReservedAccount(user) || user === owner)
    return `The account name ${name} is reserved in this cluster: remove it from the accounts to migrate.`;
  if (row === undefined)
    return `The source has no account ${name}: correct the name or remove it from the accounts to migrate.`;
  if (row["User_attributes"]?.includes("Restrictions") === true)
    return `Account ${name} has partial revokes and would gain privileges in this cluster: remove it from the accounts to migrate and create a MySQLUser instead.`;
  // The hash becomes part of a statement, and the source can answer HEX() with any text.
  if (!/^([0-9a-f]{2})*$/i.test(row["hash"] ?? ""))
    return `The source returned a password hash for ${name} that is not hexadecimal: remove the account from the accounts to migrate and create a MySQLUser instead.`;
  return undefined;
}

function findMissingPassword(account: ExternalAccount): string | undefined {
  const { name, row = {}, password } = account;
  const { user } = splitAccountName(name);
  const isKnown = row["plugin"] === PLUGIN && row["hash"] !== "";
  return isKnown || password !== undefined || isLocked(account)
    ? undefined
    : `The password of ${name} cannot be copied (plugin ${row["plugin"] ?? "unknown"}). Add it to the Secret as password-${user}.`;
}

function hasOtherPassword({ row = {}, password }: ExternalAccount): boolean {
  if (password === undefined || row["plugin"] !== "mysql_native_password") return false;
  const expected = `*${computeHash("sha1", computeHash("sha1", password, "buffer")).toUpperCase()}`;
  return Buffer.from(row["hash"] ?? "", "hex").toString() !== expected;
}

/** A mistyped password would otherwise be noticed only after the cutover. */
const describeChangedPassword = (account: ExternalAccount): string[] =>
  hasOtherPassword(account)
    ? [
        `The key password-${splitAccountName(account.name).user} in the Secret is not the password that ${account.name} has on the source. Correct it, unless the account is meant to get a new password.`,
      ]
    : [];

export const quoteAccount = (name: string): string =>
  Object.values(splitAccountName(name))
    .map((part) => escape(part))
    .join("@");

function buildCreateUser(account: ExternalAccount): string {
  const { name, row = {}, password } = account;
  const copied = row["plugin"] === PLUGIN && row["hash"] ? `AS 0x${row["hash"]}` : "BY RANDOM PASSWORD";
  const hash = password === undefined ? copied : `AS ${escape(hashMysqlPassword(password))}`;
  // Only TLS is required, because the account's client certificate comes from a CA that this cluster does not
  // trust.
  const tls = (row["tls"] ?? "") === "" ? "" : " REQUIRE SSL";
  const limit = ` WITH MAX_USER_CONNECTIONS ${Math.max(0, Number(row["max_user_connections"]) || 0)}`;
  const attribute = JSON.stringify({ [ACCOUNT_FINGERPRINT_ATTRIBUTE]: computeAccountFingerprint(account) });
  return `CREATE USER ${quoteAccount(name)} IDENTIFIED WITH ${PLUGIN} ${hash}${tls}${limit}${isLocked(account) ? " ACCOUNT LOCK" : ""} ATTRIBUTE '${attribute}'`;
}

const isGrantable = ({ what = "", db }: TextRow): boolean =>
  GRANTABLE_PRIVILEGES.has(what) && (db === undefined || !coversSystemDatabase(db));

/** In a database-level privilege, `db` is a pattern. */
const coversSystemDatabase = (db: string): boolean =>
  isReservedDatabase(db) || SYSTEM_DATABASES.some((own) => matchesLikePattern(db, own));

const SYSTEM_DATABASES = ["mysql", "sys", "porpoise"];

function isOnMigratedObject({ db, name, kind }: TextRow, destination: MigrationDestination): boolean {
  if (db === undefined) return true;
  if (name === undefined) return destination.databases?.some((one) => matchesLikePattern(db, one)) ?? true;
  const kinds = kind === undefined ? (["TABLE", "VIEW"] as const) : (["PROCEDURE"] as const);
  return (
    isMigratedDatabase(db, destination) &&
    !kinds.some((one) => isExcludedObject({ kind: one, db, name }, destination))
  );
}

function buildGrants(
  { name: who, rights, roles }: ExternalAccount,
  destination: MigrationDestination,
): string[] {
  const own = rights.filter(
    (privilege) => isGrantable(privilege) && isOnMigratedObject(privilege, destination),
  );
  const grants = own.map(({ what = "", db, name, field, kind = "" }) => {
    const scope = [db, name].map((part) => (part === undefined ? "*" : escapeId(part, true))).join(".");
    const column = field === undefined ? "" : ` (${escapeId(field, true)})`;
    return `GRANT ${what}${column} ON ${/^(PROCEDURE|FUNCTION)$/.test(kind) ? `${kind} ` : ""}${scope} TO ${quoteAccount(who)}`;
  });
  const taken = roles.filter((role) => destination.users?.includes(role)).map(quoteAccount);
  if (taken.length === 0) return grants;
  return [
    ...grants,
    `GRANT ${taken.join(", ")} TO ${quoteAccount(who)}`,
    `SET DEFAULT ROLE ALL TO ${quoteAccount(who)}`,
  ];
}

function describePrivilege({ what = "", db }: TextRow): string {
  if (db === undefined) return what;
  return coversSystemDatabase(db) ? `its privileges on ${db}` : `${what} on ${db}`;
}

function describeDroppedPrivileges(
  { name, rights, roles }: ExternalAccount,
  { users = [] }: MigrationDestination,
): string[] {
  const refused = rights.filter((privilege) => privilege["what"] !== "USAGE" && !isGrantable(privilege));
  const all = [
    ...new Set(refused.map(describePrivilege)),
    ...roles.filter((role) => !users.includes(role)).map((role) => `role ${role}`),
  ];
  return all.length === 0 ? [] : [`Account ${name} is migrated without ${all.join(", ")}.`];
}
