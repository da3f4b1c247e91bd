/** Reads accounts, roles and privileges from an external server. */
import { quoteIdentifier, quoteString, quoteStringList } from "../../api/mysql/quote";
import { splitAccountName } from "../../api/mysql/accountName";
import { splitPrivilegeList, STATIC_PRIVILEGES } from "../../api/mysql/privilegeNames";
import { isJsonObject } from "../../utils/isJsonObject";
import type { ExternalServerSession } from "./server";
import { ignoreDeniedTable } from "./trial/dialect";

export type TextRow = Readonly<Record<string, string>>;

export interface ExternalAccount {
  /** The name from the spec, such as `api@%`. */
  readonly name: string;
  /** The row in mysql.user, with MySQL's columns. Absent if the account does not exist. */
  readonly userRow?: TextRow;
  /** One row per privilege, with `grantable`, and with `db`, `name`, `field` and `kind` depending on its scope. */
  readonly privilegeRows: readonly TextRow[];
  readonly roles: readonly string[];
  /** Those of `roles` that are active at login, and those that the account may grant. */
  readonly defaultRoles?: readonly string[];
  readonly adminRoles?: readonly string[];
  /** What else the account has that cannot be copied, as noun phrases. */
  readonly unsupportedSettings?: readonly string[];
  /** The password from the Secret, if there is one. */
  readonly password?: string;
}

/** An empty host, which every MariaDB role has, means the same as `%`. */
export const formatAccountName = ({ user, host }: TextRow): string => `${user}@${host || "%"}`;

export function parseJsonObject(text = "{}"): Readonly<Record<string, unknown>> {
  const value: unknown = JSON.parse(text);
  return isJsonObject(value) ? value : {};
}

export async function readAccount(server: ExternalServerSession, name: string): Promise<ExternalAccount> {
  const { user, host: listedHost } = splitAccountName(name);
  const changed = server.isMariadb ? "" : ", UNIX_TIMESTAMP(password_last_changed) changedAt";
  const [userRow] = await server.queryTextRows(
    `SELECT u.*, HEX(authentication_string) hash${changed} FROM mysql.user u WHERE user = ${quoteString(user)} AND IF(host = '', '%', host) = ${quoteString(listedHost)} ORDER BY host DESC`,
  );
  if (!userRow) return { name, privilegeRows: [], roles: [] };
  const { Host: host = "" } = userRow;
  const accountFilter = `user = ${quoteString(user)} AND host = ${quoteString(host)}`;
  const grants = (await readRoleGrants(server)).filter(({ grantee }) => grantee === name);
  const proxied = await server.queryTextRows(
    `SELECT proxied_user user, proxied_host host FROM mysql.proxies_priv WHERE ${accountFilter}`,
  );
  const account = {
    name,
    userRow,
    privilegeRows: await readPrivileges(server, { user, host, accountFilter }),
    roles: grants.map(({ role }) => role),
    adminRoles: grants.filter(({ isAdmin }) => isAdmin).map(({ role }) => role),
    unsupportedSettings: proxied.map((other) => `PROXY on ${formatAccountName(other)}`),
  };
  if (server.isMariadb) return addMariadbDetails(server, account, accountFilter);
  if (server.isMysql57OrMariadb) return account;
  const defaults = await server.queryTextRows(
    `SELECT default_role_user user, default_role_host host FROM mysql.default_roles WHERE ${accountFilter}`,
  );
  const history = await server.queryRows(`SELECT 1 FROM mysql.password_history WHERE ${accountFilter}`);
  return {
    ...account,
    defaultRoles: defaults.map(formatAccountName),
    unsupportedSettings: [
      ...account.unsupportedSettings,
      ...(history.length > 0 ? ["its password history"] : []),
    ],
  };
}

async function readPrivileges(
  server: ExternalServerSession,
  { user, host, accountFilter }: Readonly<Record<"user" | "host" | "accountFilter", string>>,
): Promise<TextRow[]> {
  const privilegeRows: TextRow[] = [];
  for (const [level, columns] of Object.entries({
    user: "",
    schema: ", table_schema db",
    table: ", table_schema db, table_name name",
    column: ", table_schema db, table_name name, column_name field",
  }))
    privilegeRows.push(
      ...(await server.queryTextRows(
        `SELECT privilege_type what, is_grantable grantable${columns} FROM information_schema.${level}_privileges WHERE grantee = ${quoteString(`'${user}'@'${host}'`)}`,
      )),
    );
  for (const { privileges = "", ...routine } of await server.queryTextRows(
    `SELECT proc_priv \`privileges\`, db db, routine_name name, routine_type kind FROM mysql.procs_priv WHERE ${accountFilter}`,
  )) {
    const names = privileges.toUpperCase().split(",");
    const grantable = names.includes("GRANT") ? "YES" : "NO";
    for (const what of names) if (what !== "GRANT") privilegeRows.push({ ...routine, what, grantable });
  }
  return privilegeRows;
}

/** MariaDB's mysql.user is a view that omits part of mysql.global_priv. */
async function addMariadbDetails(
  server: ExternalServerSession,
  account: ExternalAccount & Required<Pick<ExternalAccount, "userRow" | "unsupportedSettings">>,
  accountFilter: string,
): Promise<ExternalAccount> {
  const [stored] = await server.queryTextRows(
    `SELECT priv priv FROM mysql.global_priv WHERE ${accountFilter}`,
  );
  const details = parseJsonObject(stored?.["priv"]);
  const { userRow } = account;
  const { User: user = "", is_role: isRole, default_role: role, max_statement_time: seconds } = userRow;
  const lifetime = Number(details["password_lifetime"] ?? -1);
  const isLocked = details["account_locked"] === true || isRole === "Y";
  return {
    ...account,
    userRow: {
      ...userRow,
      account_locked: isLocked ? "Y" : "N",
      changedAt: String(Number(details["password_last_changed"])),
      ...(lifetime >= 0 && { password_lifetime: String(lifetime) }),
    },
    privilegeRows: [
      ...(isRole === "Y" ? await readMariadbRolePrivileges(server, user) : []),
      ...account.privilegeRows,
    ],
    defaultRoles: role ? [`${role}@%`] : [],
    unsupportedSettings: [
      ...account.unsupportedSettings,
      ...(Number(seconds) > 0 ? ["MAX_STATEMENT_TIME"] : []),
      ...("auth_or" in details ? ["its other authentication methods"] : []),
    ],
  };
}

const MARIADB_READ_ONLY_ADMIN = "READ_ONLY ADMIN";

/** MariaDB's information_schema omits the global privileges of roles. */
async function readMariadbRolePrivileges(server: ExternalServerSession, role: string): Promise<TextRow[]> {
  const rows = await server.queryTextRows(
    `SHOW GRANTS FOR ${role === "PUBLIC" ? role : quoteIdentifier(role)}`,
  );
  const [line = "", list = "USAGE"] =
    /^GRANT ([\w ,]+) ON \*\.\* .+/m.exec(rows.flatMap(Object.values).join("\n")) ?? [];
  const all = [...STATIC_PRIVILEGES].filter((name) => !name.endsWith(" ROLE"));
  const names = list === "ALL PRIVILEGES" ? [...all, MARIADB_READ_ONLY_ADMIN] : splitPrivilegeList(list);
  return names.map((what) => ({ what, grantable: line.endsWith(" WITH GRANT OPTION") ? "YES" : "NO" }));
}

interface RoleGrant {
  readonly grantee: string;
  readonly role: string;
  readonly isAdmin: boolean;
}

async function readRoleGrants(server: ExternalServerSession): Promise<RoleGrant[]> {
  if (server.version.startsWith("5.")) return [];
  const rows = await server.queryTextRows(
    server.isMariadb
      ? "SELECT user user, host host, CONCAT(role, '@%') role, admin_option isAdmin FROM mysql.roles_mapping"
      : "SELECT to_user user, to_host host, CONCAT(from_user, '@', from_host) role, with_admin_option isAdmin FROM mysql.role_edges",
  );
  return rows.map(({ role = "", isAdmin, ...grantee }) => ({
    grantee: formatAccountName(grantee),
    role,
    isAdmin: isAdmin === "Y",
  }));
}

/** Lists the unlocked accounts that can write despite `read_only`, by their own privileges or those of a role. */
export const listReadOnlyBypassers = (server: ExternalServerSession): Promise<readonly string[]> =>
  readBypassers(server).catch(ignoreDeniedTable);

async function readBypassers(server: ExternalServerSession): Promise<readonly string[]> {
  const accounts = await server.queryTextRows(
    server.isMariadb
      ? "SELECT user user, host host, priv LIKE '%\"account_locked\":true%' isLocked, priv LIKE '%\"is_role\":true%' isRole FROM mysql.global_priv ORDER BY 1, 2"
      : "SELECT user user, host host, account_locked = 'Y' isLocked FROM mysql.user ORDER BY 1, 2",
  );
  const names = server.isMariadb ? [MARIADB_READ_ONLY_ADMIN] : ["SUPER", "CONNECTION_ADMIN"];
  const holders = await server.queryTextRows(
    `SELECT grantee grantee FROM information_schema.user_privileges WHERE privilege_type IN (${quoteStringList(names)})`,
  );
  const privileged = new Set<string>();
  for (const account of accounts) {
    const { user = "", host, isRole } = account;
    const hasPrivilege =
      isRole === "1"
        ? (await readMariadbRolePrivileges(server, user)).some(({ what = "" }) => names.includes(what))
        : holders.some(({ grantee }) => grantee === `'${user}'@'${host}'`);
    if (hasPrivilege) privileged.add(formatAccountName(account));
  }
  const grants = await readRoleGrants(server);
  // Iteration also visits the entries that are added meanwhile, and so follows nested roles.
  for (const name of privileged)
    for (const { role, grantee } of grants) if (role === name) privileged.add(grantee);
  const { mandatory_roles: mandatory = "" } = await server.readVariables(["mandatory_roles"]);
  const isUniversal = [
    ...mandatory.replace(/[`'"\s]/g, "").split(","),
    ...(server.isMariadb ? ["PUBLIC"] : []),
  ].some((role) => privileged.has(role.includes("@") ? role : `${role}@%`));
  return accounts
    .filter(({ isLocked, isRole }) => isLocked !== "1" && isRole !== "1")
    .map(formatAccountName)
    .filter((name) => isUniversal || privileged.has(name));
}
