/** Compares declared accounts and databases with a mysqld that may be read-only. */
import { isStreamingUsername } from "../../../api/mysql/binlogAccount";
import { CLOSED_ATTRIBUTE } from "../../../api/mysql/initialData";
import { matchesPasswordHash, UNUSABLE_PASSWORD_HASH } from "../../../api/mysql/passwordHash";
import { quoteQualifiedName, quoteStringList } from "../../../api/mysql/quote";
import type {
  AccountInventory,
  AccountsInspection,
  AccountsInspectionRequest,
  InspectedObject,
} from "../../../api/wire/accountsInspection";
import { isPasswordHash } from "../../../api/wire/passwords";
import type { DesiredDatabase, DesiredUser } from "../../../api/wire/users";
import type { AccountSecrets } from "../../mysqld/options";
import type { MysqldServer } from "../../mysqld/server";
import type { MysqlSession, SqlRow } from "../../mysqld/connections/session";
import { ignoreMissingTable } from "../../mysqld/withdrawal/table";
import type { DeclaredResourcePlan } from "./resourcePlan";
import {
  buildSelectDatabasesSql,
  parseDatabaseRows,
  planDatabaseChanges,
  withStoredNames,
} from "./databases";
import { planUserChanges, type UserPlanContext } from "./decide";
import { normaliseAccountHosts } from "./desiredAccounts";
import { createReservedNameCheck, readDatabaseNames, readDefiners, readUsers } from "./detectDrift";
import { ACCOUNT_OWNER_ATTRIBUTE, type ExistingMysqlAccount } from "./mysqlAccounts";
import { inspectBuiltInLogins } from "./sealedSecrets";

const QUERY_TIMEOUT_MS = 10_000;
const SELECT_OWNED_ACCOUNTS_SQL = `SELECT DISTINCT user name FROM mysql.user WHERE JSON_CONTAINS_PATH(User_attributes, 'one', '$.metadata.${ACCOUNT_OWNER_ATTRIBUTE}') AND User_attributes->'$.metadata.${CLOSED_ATTRIBUTE}' IS NULL`;

/** @throws the server's error */
export async function inspectDeclaredAccounts(
  server: MysqldServer,
  { users, databases, roles, policy, withInventory, logins }: AccountsInspectionRequest,
): Promise<Omit<AccountsInspection, "isWritable">> {
  const session = server.session("declared");
  const secrets = await server.options.secrets();
  const [rootHost = "localhost"] = server.options.rootHosts;
  const context: UserPlanContext = {
    ...(await readUsers(session, users)),
    databases: await readDatabaseNames(session),
    definers: users.length === 0 ? undefined : await readDefiners(session),
    owners: new Set(),
    roles: new Set(roles),
    checkReservedName: createReservedNameCheck(secrets),
    policy,
  };
  const existing = await readGrantTargets(session, users);
  return {
    users: users.flatMap((user) => inspectUser(user, context, existing) ?? []),
    databases: await inspectDatabases(session, withStoredNames(databases, context)),
    inventory: withInventory && (await readInventory(session, secrets)),
    logins: logins && (await inspectBuiltInLogins(session, logins, { app: "%", root: rootHost })),
  };
}

interface GrantTargets {
  /** In the syntax of GRANT. */
  readonly tables: ReadonlySet<string>;
  readonly roles: ReadonlySet<string>;
}

/** Returns those tables and roles of the users' declarations that exist. */
async function readGrantTargets(session: MysqlSession, users: readonly DesiredUser[]): Promise<GrantTargets> {
  const select = async (query: string, names: readonly string[]): Promise<readonly SqlRow[]> =>
    names.length === 0 ? [] : session.query(`${query} IN (${quoteStringList(names)})`, QUERY_TIMEOUT_MS);
  const tables = await select(
    "SELECT table_schema db, table_name name FROM information_schema.tables WHERE table_name",
    users
      .flatMap(({ grants }) => grants.map(({ scope }) => scope.slice(scope.indexOf(".") + 1)))
      .filter((name) => name !== "*"),
  );
  const roles = await select(
    `SELECT user name FROM mysql.user WHERE host = '%' AND User_attributes->'$.metadata.${CLOSED_ATTRIBUTE}' IS NULL AND user`,
    users.flatMap((user) => user.roles),
  );
  return {
    tables: new Set(tables.map(({ db, name }) => quoteQualifiedName(String(db), String(name)))),
    roles: new Set(roles.map(({ name }) => String(name))),
  };
}

function inspectUser(
  user: DesiredUser,
  context: UserPlanContext,
  existing: GrantTargets,
): InspectedObject | undefined {
  const hosts = normaliseAccountHosts(user);
  const namesakes = [...context.accounts.values()].filter(
    (account) => account.user === user.name && !account.isClosed,
  );
  const found =
    namesakes.find(({ host }) => hosts.includes(host)) ?? namesakes.find(({ owner }) => owner !== undefined);
  if (!found) return undefined;
  const reserved = context.checkReservedName(user.name);
  if (reserved !== undefined) return { owner: user.owner, changes: reserved };
  const { hashes, sealedLogin, binlogAccess } = found;
  const subject = found.tls.startsWith("/") ? found.tls : undefined;
  const declared = {
    ...user,
    owner: found.owner ?? user.owner,
    hashes,
    subject,
    binlogAccess,
    compromisedAt: undefined,
  };
  return {
    owner: user.owner,
    recordedOwner: found.owner,
    changes: describePlan(planUserChanges(declared, context)),
    addsAccess:
      addsLogins(user, found, namesakes) || addsPrivileges(declared, context, existing) || undefined,
    hashes: reportHashes(found),
    subject,
    sealedLogin,
  };
}

/** A password that was set in SQL hides which one it replaced, so no Secret may pass for the current one. */
function reportHashes({ storedHashes, owner }: ExistingMysqlAccount): readonly string[] | undefined {
  if (storedHashes?.every(isPasswordHash)) return storedHashes;
  return owner === undefined ? undefined : [UNUSABLE_PASSWORD_HASH];
}

function addsPrivileges(user: DesiredUser, context: UserPlanContext, existing: GrantTargets): boolean {
  // The grant of a missing table or role waits at the source too, and the copies of a pattern's privileges for
  // each database add nothing.
  const roles = user.roles.filter((role) => existing.roles.has(role));
  const asRole = roles.length < user.roles.length && { roles: new Set([user.name]) };
  const { changes } = planUserChanges({ ...user, roles }, { ...context, databases: [], ...asRole });
  return changes.some(
    ({ grants }) =>
      grants && (grants.scope.endsWith(".*") || grants.includesCreate || existing.tables.has(grants.scope)),
  );
}

const addsLogins = (
  user: DesiredUser,
  found: ExistingMysqlAccount,
  namesakes: readonly ExistingMysqlAccount[],
): boolean =>
  normaliseAccountHosts(user).some((host) => !namesakes.some((one) => one.host === host)) ||
  (found.locked && !user.locked) ||
  (found.tls !== "" && user.require === "none") ||
  (found.tls !== "" && found.tls !== "ANY" && user.require === "ssl");

async function inspectDatabases(
  session: MysqlSession,
  databases: readonly DesiredDatabase[],
): Promise<InspectedObject[]> {
  if (databases.length === 0) return [];
  const [schemataSql = "", ownersSql = ""] = buildSelectDatabasesSql(databases.map(({ name }) => name));
  const found = parseDatabaseRows([
    await session.query(schemataSql, QUERY_TIMEOUT_MS),
    await queryOwnerTable(session, ownersSql),
  ]);
  return databases
    .filter(({ name }) => found.databases.has(name))
    .map((database) => {
      const recordedOwner = found.owners.get(database.name);
      const plan = planDatabaseChanges(
        { ...database, owner: recordedOwner ?? database.owner },
        found,
        new Set(),
      );
      return { owner: database.owner, recordedOwner, changes: describePlan(plan) };
    });
}

const describePlan = ({ changes, problem }: DeclaredResourcePlan): string | undefined =>
  problem ??
  ([...new Set(changes.map(({ description }) => description))].join("; ").slice(0, 1_000) || undefined);

/** The table does not exist until the writer has declared a database. */
const queryOwnerTable = (session: MysqlSession, sql: string): Promise<readonly SqlRow[]> =>
  session.query(sql, QUERY_TIMEOUT_MS).catch(ignoreMissingTable);

async function readInventory(session: MysqlSession, secrets: AccountSecrets): Promise<AccountInventory> {
  const toNames = (rows: readonly SqlRow[]): string[] => rows.map(({ name }) => String(name));
  const rejectedSecrets: ("app" | "root")[] = [];
  for (const secret of ["app", "root"] as const) {
    const login = secrets[secret];
    if (!login) continue;
    const { accounts } = await readUsers(session, [{ name: login.username }]);
    const hashes = [...accounts.values()].flatMap((account) => account.hashes);
    if (!hashes.some((hash) => matchesPasswordHash(hash, login.password))) rejectedSecrets.push(secret);
  }
  return {
    accounts: toNames(await session.query(SELECT_OWNED_ACCOUNTS_SQL, QUERY_TIMEOUT_MS)).filter(
      (name) => !isStreamingUsername(name),
    ),
    databases: toNames(await queryOwnerTable(session, "SELECT name name FROM porpoise.declared_database")),
    rejectedSecrets,
  };
}
