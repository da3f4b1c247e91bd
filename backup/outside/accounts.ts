/**
 * Migrates accounts from an external server, with their passwords and the privileges that a cluster allows.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { escape, escapeId } from "mysql2";
import { isReservedAccount, isReservedDatabase } from "../../api/kinds/reservedNames";
import { fits } from "../../api/mysql/like";
import { ROOT_PRIVILEGES } from "../../api/mysql/ownData";
import { passwordHash } from "../../api/mysql/passwordHash";
import type { Destination, Outside } from "../../api/wire/outside";
import type { Findings } from "./check";
import { comesAlong } from "./otherDatabases";
import type { OutsideServer } from "./server";

type Texts = Readonly<Record<string, string>>;

export interface FoundAccount {
  /** The name from the spec, such as `api@%`. */
  readonly name: string;
  /** The row in mysql.user. Absent if the account does not exist. */
  readonly row?: Texts;
  /** One row per privilege, with `db`, `name`, `field` and `kind` depending on its scope. */
  readonly rights: readonly Texts[];
  readonly roles: readonly string[];
  /** The password from the Secret, if there is one. */
  readonly password?: string;
}

export interface Accounts extends Findings {
  /**
   * The CREATE USER statements. They run before views and stored programs, which may name the accounts as
   * definers.
   */
  readonly made: readonly string[];
  /** The GRANT statements. They run afterwards, because a privilege on an object requires the object. */
  readonly granted: readonly string[];
}

function partsOf(name: string): { readonly user: string; readonly host: string } {
  const at = name.lastIndexOf("@");
  return { user: name.slice(0, at), host: name.slice(at + 1) };
}

export async function readAccounts(
  server: OutsideServer,
  { outside, destination }: { readonly outside: Outside; readonly destination: Destination },
): Promise<Accounts> {
  const found: FoundAccount[] = [];
  for (const name of destination.users ?? []) {
    const file = join(outside.account, `password-${partsOf(name).user}`);
    const password = await readFile(file, "utf8").catch(() => undefined);
    found.push({ ...(await readAccount(server, name)), password: password?.replace(/\r?\n$/, "") });
  }
  return accountsFrom(found, destination);
}

async function readAccount(server: OutsideServer, name: string): Promise<FoundAccount> {
  const { user, host } = partsOf(name);
  const is = `user = ${escape(user)} AND host = ${escape(host)}`;
  const to = `grantee = ${escape(`'${user}'@'${host}'`)}`;
  const [row] = await server.texts(
    `SELECT u.*, HEX(authentication_string) hash, ssl_type tls FROM mysql.user u WHERE ${is}`,
  );
  const rights: Texts[] = [];
  for (const statement of [
    `SELECT privilege_type what FROM information_schema.user_privileges WHERE ${to}`,
    `SELECT privilege_type what, table_schema db FROM information_schema.schema_privileges WHERE ${to}`,
    `SELECT privilege_type what, table_schema db, table_name name FROM information_schema.table_privileges WHERE ${to}`,
    `SELECT privilege_type what, table_schema db, table_name name, column_name field FROM information_schema.column_privileges WHERE ${to}`,
    `SELECT 'EXECUTE' what, db db, routine_name name, routine_type kind FROM mysql.procs_priv WHERE ${is} AND FIND_IN_SET('Execute', proc_priv)`,
  ])
    rights.push(...(await server.texts(statement)));
  return { name, row, rights, roles: await rolesOf(server, { user, host }) };
}

async function rolesOf(server: OutsideServer, { user, host }: ReturnType<typeof partsOf>): Promise<string[]> {
  if (server.version.startsWith("5.")) return [];
  const statement = server.isMariadb
    ? `SELECT CONCAT(role, '@') role FROM mysql.roles_mapping WHERE user = ${escape(user)} AND host = ${escape(host)}`
    : `SELECT CONCAT(from_user, '@', from_host) role FROM mysql.role_edges WHERE to_user = ${escape(user)} AND to_host = ${escape(host)}`;
  return (await server.texts(statement)).map(({ role = "" }) => role);
}

/** The plugin whose hashes every supported series accepts. */
const PLUGIN = "caching_sha2_password";
/** The privileges that a cluster's administrator may grant. Others, such as SUPER, would bypass fencing. */
const GIVEN: ReadonlySet<string> = new Set(ROOT_PRIVILEGES.split(", "));

export function accountsFrom(found: readonly FoundAccount[], destination: Destination): Accounts {
  const obstacles = found.flatMap((one) => obstacleOf(one, destination) ?? []);
  if (obstacles.length > 0) return { obstacles, notes: [], made: [], granted: [] };
  return {
    obstacles,
    notes: found.flatMap((one) => leftBehind(one, destination)),
    made: found.map(made),
    granted: found.flatMap((one) => granted(one, destination)),
  };
}

const isLocked = ({ row }: FoundAccount): boolean => row?.["account_locked"] === "Y";

function obstacleOf(account: FoundAccount, { owner }: Destination): string | undefined {
  const { name, row, password } = account;
  const { user } = partsOf(name);
  if (isReservedAccount(user) || user === owner)
    return `The account name ${name} is reserved in this cluster: remove it from the accounts to migrate.`;
  if (row === undefined) return `The source has no account ${name}.`;
  if (row["User_attributes"]?.includes("Restrictions") === true)
    return `Account ${name} has partial revokes and would gain privileges in this cluster: remove it from the accounts to migrate and create a MySQLUser instead.`;
  // The hash becomes part of a statement, and the source can answer HEX() with any text.
  if (!/^([0-9a-f]{2})*$/i.test(row["hash"] ?? ""))
    return `The source returned a password hash for ${name} that is not hexadecimal: remove the account from the accounts to migrate and create a MySQLUser instead.`;
  const isKnown = row["plugin"] === PLUGIN && row["hash"] !== "";
  return isKnown || password !== undefined || isLocked(account)
    ? undefined
    : `The password of ${name} cannot be copied (plugin ${row["plugin"] ?? "unknown"}). Add it to the Secret as password-${user}.`;
}

const sqlName = (name: string): string =>
  Object.values(partsOf(name))
    .map((part) => escape(part))
    .join("@");

function made(account: FoundAccount): string {
  const { name, row = {}, password } = account;
  const copied = row["plugin"] === PLUGIN && row["hash"] ? `AS 0x${row["hash"]}` : "BY RANDOM PASSWORD";
  const hash = password === undefined ? copied : `AS ${escape(passwordHash(password))}`;
  // Only TLS is required, because the account's client certificate comes from a CA that this cluster does not
  // trust.
  const tls = (row["tls"] ?? "") === "" ? "" : " REQUIRE SSL";
  const limit = ` WITH MAX_USER_CONNECTIONS ${Math.max(0, Number(row["max_user_connections"]) || 0)}`;
  return `CREATE USER ${sqlName(name)} IDENTIFIED WITH ${PLUGIN} ${hash}${tls}${limit}${isLocked(account) ? " ACCOUNT LOCK" : ""}`;
}

/** In a database-level privilege, `db` is a pattern. */
const isGiven = ({ what = "", db }: Texts): boolean =>
  GIVEN.has(what) && (db === undefined || !(isReservedDatabase(db) || OWN.some((own) => fits(db, own))));

const OWN = ["mysql", "sys", "porpoise"];

function isOfCopied({ db, name }: Texts, destination: Destination): boolean {
  if (db === undefined) return true;
  return name === undefined
    ? (destination.databases?.some((one) => fits(db, one)) ?? true)
    : comesAlong(db, destination);
}

function granted({ name: who, rights, roles }: FoundAccount, destination: Destination): string[] {
  const own = rights.filter((right) => isGiven(right) && isOfCopied(right, destination));
  const grants = own.map(({ what = "", db, name, field, kind = "" }) => {
    const scope = [db, name].map((part) => (part === undefined ? "*" : escapeId(part, true))).join(".");
    const column = field === undefined ? "" : ` (${escapeId(field, true)})`;
    return `GRANT ${what}${column} ON ${/^(PROCEDURE|FUNCTION)$/.test(kind) ? `${kind} ` : ""}${scope} TO ${sqlName(who)}`;
  });
  const taken = roles.filter((role) => destination.users?.includes(role)).map(sqlName);
  if (taken.length === 0) return grants;
  return [
    ...grants,
    `GRANT ${taken.join(", ")} TO ${sqlName(who)}`,
    `SET DEFAULT ROLE ALL TO ${sqlName(who)}`,
  ];
}

function leftBehind({ name, rights, roles }: FoundAccount, { users = [] }: Destination): string[] {
  const refused = rights.filter((right) => right["what"] !== "USAGE" && !isGiven(right));
  const all = [
    ...new Set(refused.map(({ what = "", db }) => (db === undefined ? what : `its privileges on ${db}`))),
    ...roles.filter((role) => !users.includes(role)).map((role) => `role ${role}`),
  ];
  return all.length === 0 ? [] : [`Account ${name} is migrated without ${all.join(", ")}.`];
}
