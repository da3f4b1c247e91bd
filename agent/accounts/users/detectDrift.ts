/**
 * Compares mysqld with the declared accounts and databases. It takes three round trips, plus one for each
 * further 500 users.
 */
import { createHash } from "node:crypto";
import type { DesiredAccounts, DesiredLogin, DesiredUser } from "../../../api/wire/users";
import { haveOverlappingGrantPatterns } from "../../../api/plan/privileges";
import { isReservedAccount } from "../../../api/kinds/reservedNames";
import { groupByKey } from "../../../utils/groupBy";
import type { MysqldServer } from "../../mysqld/server";
import { getMysqlErrorNumber, type SqlRow, type MysqlSession } from "../../mysqld/connections/session";
import { listAgentUsernames } from "../../mysqld/sql";
import type { MysqlCredentials, AccountSecrets } from "../../mysqld/options";
import {
  CREATE_DATABASE_OWNER_TABLE_SQL,
  planDatabaseChanges,
  parseDatabaseRows,
  buildSelectDatabasesSql,
} from "./databases";
import {
  planSecretAccountPasswords,
  planUserChanges,
  type DeclaredResourcePlan,
  type UserPlanContext,
} from "./decide";
import type { DeclaredStateChange } from "./change";
import { parseGrantTableRows, buildSelectGrantTablesSql } from "./mysqlAccounts";
import { READ_OUTDATED_ROUTER_REQUIRE, planRouterRequireChanges } from "./routerRequire";
import { planPasswordPolicyChanges, SELECT_UNDECLARED_ACCOUNTS_SQL } from "./passwordPolicy";

const QUERY_TIMEOUT_MS = 30_000;
const READ_DATABASE_NAMES =
  "SELECT schema_name name FROM information_schema.schemata WHERE schema_name <> 'information_schema'";
export const NO_SUCH_TABLE = 1146;

export type KeyedPlan = DeclaredResourcePlan & { readonly key: string };

export interface AccountDrift {
  readonly users: readonly KeyedPlan[];
  readonly databases: readonly KeyedPlan[];
  /** Databases come first because grants may refer to them. Changes that belong to no resource come last. */
  readonly orderedPlans: readonly KeyedPlan[];
  readonly digests: ReadonlyMap<string, string>;
}

/** @throws the server's error */
export async function detectAccountDrift(
  server: MysqldServer,
  session: MysqlSession,
  desired: DesiredAccounts,
): Promise<AccountDrift> {
  const users = await detectUserDrift(server, session, desired);
  const databases = await detectDatabaseDrift(session, desired);
  const digests = new Map<string, string>([
    ...desired.users.map((one) => [`user ${one.owner}`, digest(one)] as const),
    ...desired.databases.map((one) => [`database ${one.owner}`, digest(one)] as const),
    ...(desired.logins ?? []).map((one) => [`login ${one.owner}`, digest(one)] as const),
  ]);
  const changes = [
    ...users.policyChanges,
    ...(desired.behindRouter ? await compareRouterRequire(server, session) : []),
  ];
  const others = changes.length === 0 ? [] : [{ owner: "", shouldBeAbsent: false, changes, key: POLICY }];
  digests.set(POLICY, digest(desired.policy ?? {}));
  return { users: users.plans, databases, orderedPlans: [...databases, ...users.plans, ...others], digests };
}

async function compareRouterRequire(
  server: MysqldServer,
  session: MysqlSession,
): Promise<readonly DeclaredStateChange[]> {
  const outdated = await session.query(READ_OUTDATED_ROUTER_REQUIRE, QUERY_TIMEOUT_MS);
  return planRouterRequireChanges(outdated, listAgentUsernames(await server.options.secrets()));
}

const digest = (value: object): string => createHash("sha1").update(JSON.stringify(value)).digest("base64");

/** Key of the changes that belong to no object: the password policy and MySQL Router's attribute. */
const POLICY = "policy";

interface UserDrift {
  readonly plans: readonly KeyedPlan[];
  /** Changes to undeclared accounts. */
  readonly policyChanges: readonly DeclaredStateChange[];
}

/** The rows for one batch of users must fit into the agent's memory. */
const READ_BATCH_SIZE = 500;
/** The comparison yields to the event loop regularly, because an unresponsive agent loses its leadership. */
const YIELD_EVERY_USERS = 50;
const YIELD_EVERY_MS = 10;

async function detectUserDrift(
  server: MysqldServer,
  session: MysqlSession,
  desired: DesiredAccounts,
): Promise<UserDrift> {
  const { users, policy, handover, logins = [] } = desired;
  const secrets = await server.options.secrets();
  const checkReservedName = createReservedNameCheck(secrets);
  const owners = new Set(users.map(({ owner }) => owner));
  const roles = new Set(users.flatMap((user) => user.roles));
  const shared = { owners, roles, checkReservedName, policy, handover };
  const all: KeyedPlan[] = [];
  const [first, ...more] = splitIntoBatches(users, READ_BATCH_SIZE);
  const found = await readUsers(session, [...(first ?? []), ...logins], policy !== undefined);
  const secretAccountPlans = logins.map((login) => ({
    ...planSecretAccountPasswords(login, found.accounts, findSecretAccount(login, secrets)),
    key: `login ${login.owner}`,
  }));
  all.push(...(await planUsers(session, first ?? [], { ...shared, ...found })));
  for (const batch of more)
    all.push(...(await planUsers(session, batch, { ...shared, ...(await readUsers(session, batch)) })));
  const declared = new Set([...users, ...logins].map(({ name }) => name));
  const isExempt = (name: string): boolean => checkReservedName(name) !== undefined || declared.has(name);
  return {
    plans: [...all, ...secretAccountPlans],
    policyChanges: planPasswordPolicyChanges(found.undeclaredAccounts, policy, isExempt),
  };
}

function splitIntoBatches<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  const count = Math.ceil(all.length / size);
  return Array.from({ length: count }, (_, at) => all.slice(at * size, (at + 1) * size));
}

interface ExistingUsers extends Pick<UserPlanContext, "accounts" | "partialRevokes"> {
  /** Undeclared accounts, if they were requested. */
  readonly undeclaredAccounts: readonly SqlRow[];
}

export async function readUsers(
  session: MysqlSession,
  users: readonly { readonly name: string }[],
  withOthers = false,
): Promise<ExistingUsers> {
  const names = [...new Set(users.map(({ name }) => name))];
  const [[option = {}] = [], ...found] = await session.batch(
    [
      "SELECT @@global.partial_revokes literal",
      ...(names.length === 0 ? [] : buildSelectGrantTablesSql(names)),
      ...(withOthers ? [SELECT_UNDECLARED_ACCOUNTS_SQL] : []),
    ],
    QUERY_TIMEOUT_MS,
  );
  const [rows, [undeclaredAccounts = []]] = withOthers ? [found.slice(0, -1), found.slice(-1)] : [found, []];
  const partialRevokes = Number(option["literal"]) === 1;
  return { accounts: parseGrantTableRows(rows), partialRevokes, undeclaredAccounts };
}

async function planUsers(
  session: MysqlSession,
  users: readonly DesiredUser[],
  context: UserPlanContext,
): Promise<readonly KeyedPlan[]> {
  // Each user is compared only with its own accounts.
  const byName = groupByKey(context.accounts, ([, account]) => account.user);
  const decided: KeyedPlan[] = [];
  let names: readonly string[] | undefined;
  let since = performance.now();
  for (const user of users) {
    const accounts = new Map(byName.get(user.name));
    const databases = haveOverlappingGrantPatterns(user.grants)
      ? (names ??= await readDatabaseNames(session))
      : [];
    const plan = planUserChanges(user, { ...context, databases, accounts });
    decided.push({ ...plan, key: `user ${user.owner}` });
    if (decided.length % YIELD_EVERY_USERS === 0 || performance.now() - since > YIELD_EVERY_MS) {
      await new Promise((next) => setImmediate(next));
      since = performance.now();
    }
  }
  return decided;
}

export async function readDatabaseNames(session: MysqlSession): Promise<readonly string[]> {
  const rows = await session.query(READ_DATABASE_NAMES, QUERY_TIMEOUT_MS);
  return rows.map(({ name }) => String(name));
}

const findSecretAccount = (
  { name }: DesiredLogin,
  { root, app }: AccountSecrets,
): MysqlCredentials | undefined => [root, app].find((account) => account?.username === name);

/** Reserves the names of Porpoise's system accounts and of the accounts in the cluster's Secrets. */
export function createReservedNameCheck(secrets: AccountSecrets): (name: string) => string | undefined {
  const own = listAgentUsernames(secrets).map((name) => name.toLowerCase());
  return (name) => {
    if (isReservedAccount(name) || own.includes(name.toLowerCase()))
      return `The user name ${name} is reserved. Choose another name.`;
    if (name === secrets.root?.username)
      return `Account ${name} is managed through the cluster's root Secret. Choose another name.`;
    return name === secrets.app?.username
      ? `Account ${name} is managed through the cluster's application Secret. Choose another name.`
      : undefined;
  };
}

async function detectDatabaseDrift(
  session: MysqlSession,
  { databases, handover }: DesiredAccounts,
): Promise<KeyedPlan[]> {
  if (databases.length === 0) return [];
  const statements = buildSelectDatabasesSql(databases.map(({ name }) => name));
  const rows = await session.batch(statements, QUERY_TIMEOUT_MS).catch(async (error: unknown) => {
    if (getMysqlErrorNumber(error) !== NO_SUCH_TABLE) throw error;
    await session.query(CREATE_DATABASE_OWNER_TABLE_SQL, QUERY_TIMEOUT_MS);
    return session.batch(statements, QUERY_TIMEOUT_MS);
  });
  const found = parseDatabaseRows(rows);
  const owners = new Set(databases.map(({ owner }) => owner));
  return databases.map((one) => ({
    ...planDatabaseChanges(one, found, owners, handover),
    key: `database ${one.owner}`,
  }));
}
