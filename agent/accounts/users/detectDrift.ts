/**
 * Compares mysqld with the declared accounts and databases. It takes two round trips, plus one for each
 * further 500 users.
 */
import { createHash } from "node:crypto";
import type { DesiredAccounts, DesiredLogin, DesiredUser } from "../../../api/wire/users";
import { buildDefinedObjectsSql } from "../../../api/mysql/definers";
import { CREATE_DATABASE_OWNER_TABLE_SQL, CLOSED_ATTRIBUTE } from "../../../api/mysql/initialData";
import { quoteAccount } from "../../../api/mysql/quote";
import { getSeriesFeatures } from "../../../api/mysql/series";
import { haveOverlappingGrantPatterns } from "../../../api/plan/privileges";
import { getStreamingUsername, isStreamingUsername } from "../../../api/mysql/binlogAccount";
import { listStreamingHashes } from "../binlog/streamingHashes";
import { isReservedAccount } from "../../../api/kinds/reservedNames";
import { groupByKey } from "../../../utils/groupBy";
import type { MysqldServer } from "../../mysqld/server";
import { getMysqlErrorNumber, type SqlRow, type MysqlSession } from "../../mysqld/connections/session";
import { listAgentUsernames } from "../../mysqld/sql";
import type { MysqlCredentials, AccountSecrets } from "../../mysqld/options";
import {
  planDatabaseChanges,
  parseDatabaseRows,
  buildSelectDatabasesSql,
  withStoredNames,
} from "./databases";
import { planSecretAccountPasswords, planUserChanges, type UserPlanContext } from "./decide";
import type { DeclaredStateChange } from "./change";
import type { KeyedPlan } from "./resourcePlan";
import { listEffectiveGrants } from "./desiredAccounts";
import { parseGrantTableRows, buildSelectGrantTablesSql } from "./mysqlAccounts";
import { NO_SUCH_TABLE } from "../../mysqld/withdrawal/table";
import { READ_OUTDATED_ROUTER_REQUIRE, planRouterRequireChanges } from "./routerRequire";
import { planPasswordPolicyChanges, SELECT_UNDECLARED_ACCOUNTS_SQL } from "./passwordPolicy";
import { planSealedSecrets } from "./sealedSecrets";

const QUERY_TIMEOUT_MS = 30_000;
const READ_DATABASE_NAMES =
  "SELECT schema_name name FROM information_schema.schemata WHERE schema_name <> 'information_schema'";
const READ_DEFINERS = `SELECT definer, CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT_WS(' ', type, db, name, tab, security)))) digest FROM (${buildDefinedObjectsSql()}) objects GROUP BY definer`;
const READ_CLOSED_ACCOUNTS = `SELECT user user, host host FROM mysql.user WHERE account_locked = 'Y' AND User_attributes->'$.metadata.${CLOSED_ATTRIBUTE}' IS NOT NULL`;

/** Includes the users whose password is unknown, without hashes. */
export const listDesiredUsers = ({
  users,
  usersWithoutPassword = [],
}: DesiredAccounts): readonly DesiredUser[] => [
  ...users,
  ...usersWithoutPassword.map((user) => ({ ...user, hashes: [] })),
];

export interface AccountDrift {
  readonly users: readonly KeyedPlan[];
  readonly databases: readonly KeyedPlan[];
  /** Databases come first because grants may refer to them. Changes that belong to no resource come last. */
  readonly orderedPlans: readonly KeyedPlan[];
  readonly digests: ReadonlyMap<string, string>;
  readonly foldsNames: boolean;
}

/** @throws the server's error */
export async function detectAccountDrift(
  server: MysqldServer,
  session: MysqlSession,
  desired: DesiredAccounts,
): Promise<AccountDrift> {
  const users = await detectUserDrift(server, session, desired);
  const { foldsNames } = users;
  const databases = await detectDatabaseDrift(
    session,
    withStoredNames(desired.databases, users),
    desired.handover,
  );
  const digests = new Map<string, string>([
    ...listDesiredUsers(desired).map((one) => [`user ${one.owner}`, digest(one)] as const),
    ...desired.databases.map((one) => [`database ${one.owner}`, digest(one)] as const),
    ...(desired.logins ?? []).map((one) => [`login ${one.owner}`, digest(one)] as const),
  ]);
  const changes = [
    ...(await planSealedSecrets(session, desired.secrets)),
    ...users.undeclaredChanges,
    ...(desired.behindRouter ? await compareRouterRequire(server, session) : []),
  ];
  const others = changes.length === 0 ? [] : [{ owner: "", shouldBeAbsent: false, changes, key: POLICY }];
  digests.set(POLICY, digest([desired.policy, desired.secrets]));
  return {
    users: users.plans,
    databases,
    orderedPlans: [...databases, ...users.plans, ...others],
    digests,
    foldsNames,
  };
}

async function compareRouterRequire(
  server: MysqldServer,
  session: MysqlSession,
): Promise<readonly DeclaredStateChange[]> {
  const outdated = await session.query(READ_OUTDATED_ROUTER_REQUIRE, QUERY_TIMEOUT_MS);
  return planRouterRequireChanges(outdated, listAgentUsernames(await server.options.secrets()));
}

const digest = (value: object): string => createHash("sha1").update(JSON.stringify(value)).digest("base64");

/** Key of the changes that belong to no object: the password policy, sealed Secrets, closed definers and MySQL Router's attribute. */
const POLICY = "policy";

interface UserDrift {
  readonly plans: readonly KeyedPlan[];
  readonly undeclaredChanges: readonly DeclaredStateChange[];
  readonly foldsNames: boolean;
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
  const { policy, handover, logins = [] } = desired;
  const users = listDesiredUsers(desired);
  const secrets = await server.options.secrets();
  const checkReservedName = createReservedNameCheck(secrets);
  const owners = new Set(users.map(({ owner }) => owner));
  const roles = new Set(users.flatMap((user) => user.roles));
  const all: KeyedPlan[] = [];
  const [first, ...more] = splitIntoBatches(users, READ_BATCH_SIZE);
  const found = await readUsers(session, [...(first ?? []), ...logins], {
    ...(policy && { undeclared: SELECT_UNDECLARED_ACCOUNTS_SQL }),
    ...(first && { definers: READ_DEFINERS }),
    closed: READ_CLOSED_ACCOUNTS,
  });
  const { undeclared = [], definers = [], closed = [] } = found.otherRows;
  const shared = {
    owners,
    roles,
    checkReservedName,
    policy,
    handover,
    listStreamingHashes: () => listStreamingHashes(secrets),
    definers: parseDefinerRows(definers),
    closedAccounts: new Set(closed.map(({ user, host }) => quoteAccount(String(user), String(host)))),
  };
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
    undeclaredChanges: [
      ...planPasswordPolicyChanges(undeclared, policy, isExempt),
      ...(await planUnneededDefinerDrops(
        session,
        closed.filter(({ user }) => !declared.has(String(user))),
      )),
    ],
    foldsNames: found.foldsNames,
  };
}

/** An in-place restore closes the dropped accounts that define restored objects. No resource may declare them. */
async function planUnneededDefinerDrops(
  session: MysqlSession,
  closed: readonly SqlRow[],
): Promise<readonly DeclaredStateChange[]> {
  if (closed.length === 0) return [];
  const definers = await readDefiners(session);
  return closed
    .filter(({ user, host }) => !definers.has(`${String(user)}@${String(host)}`))
    .map(({ user, host }) => quoteAccount(String(user), String(host)))
    .map((name) => ({ sql: `DROP USER IF EXISTS ${name}`, description: `${name} dropped` }));
}

const parseDefinerRows = (rows: readonly SqlRow[]): ReadonlyMap<string, string> =>
  new Map(rows.map(({ definer, digest: objects }) => [String(definer), String(objects)]));

/** Returns a digest of the stored objects of each user@host that defines any. @throws the server's error */
export const readDefiners = async (session: MysqlSession): Promise<ReadonlyMap<string, string>> =>
  parseDefinerRows(await session.query(READ_DEFINERS, QUERY_TIMEOUT_MS));

export function splitIntoBatches<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  const count = Math.ceil(all.length / size);
  return Array.from({ length: count }, (_, at) => all.slice(at * size, (at + 1) * size));
}

interface ExistingUsers extends Pick<UserPlanContext, "accounts" | "partialRevokes" | "prefersWiderCidr"> {
  readonly foldsNames: boolean;
  readonly otherRows: Readonly<Record<string, readonly SqlRow[] | undefined>>;
}

/** `otherQueries` are sent in the same round trip. */
export async function readUsers(
  session: MysqlSession,
  users: readonly { readonly name: string }[],
  otherQueries: Readonly<Record<string, string>> = {},
): Promise<ExistingUsers> {
  const names = [...new Set(users.map(({ name }) => name))];
  const [[option = {}] = [], ...found] = await session.batch(
    [
      "SELECT @@global.partial_revokes literal, @@global.lower_case_table_names folds, @@version version",
      ...Object.values(otherQueries),
      ...(names.length === 0 ? [] : buildSelectGrantTablesSql(names)),
    ],
    QUERY_TIMEOUT_MS,
  );
  const keys = Object.keys(otherQueries);
  return {
    accounts: parseGrantTableRows(found.slice(keys.length)),
    partialRevokes: Number(option["literal"]) === 1,
    foldsNames: Number(option["folds"]) > 0,
    prefersWiderCidr: getSeriesFeatures(String(option["version"])).prefersWiderCidr,
    otherRows: Object.fromEntries(keys.map((key, at) => [key, found[at]])),
  };
}

async function planUsers(
  session: MysqlSession,
  users: readonly DesiredUser[],
  context: UserPlanContext,
): Promise<readonly KeyedPlan[]> {
  // Each user is compared only with its own accounts.
  const streaming = await readStreamingAccounts(session, users, context);
  const byName = groupByKey([...context.accounts, ...streaming], ([, account]) => account.user);
  const decided: KeyedPlan[] = [];
  let names: readonly string[] | undefined;
  let since = performance.now();
  for (const user of users) {
    const accounts = new Map([
      ...(byName.get(user.name) ?? []),
      ...(streaming.size === 0 ? [] : (byName.get(getStreamingUsername(user.name)) ?? [])),
    ]);
    const databases =
      user.grants.length > 1 && haveOverlappingGrantPatterns(listEffectiveGrants(user, context))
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

/** Needs a round trip only if one of the users may have a streaming account. */
async function readStreamingAccounts(
  session: MysqlSession,
  users: readonly DesiredUser[],
  { accounts }: UserPlanContext,
): Promise<UserPlanContext["accounts"]> {
  const names = [
    ...users.filter(({ binlogAccess }) => binlogAccess).map(({ name }) => getStreamingUsername(name)),
    ...[...accounts.values()].flatMap(({ grantees }) => grantees.map(({ user }) => user)),
  ].filter(isStreamingUsername);
  if (names.length === 0) return new Map();
  return parseGrantTableRows(await session.batch(buildSelectGrantTablesSql(names), QUERY_TIMEOUT_MS));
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
  databases: DesiredAccounts["databases"],
  handover: DesiredAccounts["handover"],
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
  // Two resources can have the same stored name. The first one that plans to create the database gets it.
  const claimed = new Map(found.owners);
  return databases.map((one) => {
    const plan = planDatabaseChanges(one, { ...found, owners: claimed }, owners, handover);
    if (one.present && plan.problem === undefined) claimed.set(one.name, one.owner);
    return { ...plan, key: `database ${one.owner}`, isDatabase: true };
  });
}
