/**
 * Compares mysqld with the declared accounts and databases. It takes three round trips, plus one for each
 * further 500 users.
 */
import { createHash } from "node:crypto";
import type { WantedAccounts, WantedLogin, WantedUser } from "../../api/wire/users";
import { areCrossing } from "../../api/plan/privileges";
import { isReservedAccount } from "../../api/kinds/reservedNames";
import type { Server } from "../mysqld/server";
import { errorNumber, type Row, type Session } from "../mysqld/session";
import { usernamesOf } from "../mysqld/sql";
import type { Account, Secrets } from "../mysqld/options";
import { DATABASE_TABLE, decideDatabase, foundDatabases, readDatabases } from "./databases";
import { decideLogin, decideUser, type Decision, type Surroundings } from "./decide";
import type { Change } from "./change";
import { foundAccounts, readAccounts, type FoundAccount } from "./mysqlAccounts";
import { READ_OUTDATED_ROUTER_REQUIRE, routerRequireChanges } from "./routerRequire";
import { policyChanges, READ_OTHERS } from "./terms";

const LIMIT_MS = 30_000;
const READ_DATABASE_NAMES =
  "SELECT schema_name name FROM information_schema.schemata WHERE schema_name <> 'information_schema'";
const NO_SUCH_TABLE = 1146;

type Keyed = Decision & { readonly key: string };

export interface Looked {
  readonly users: readonly Keyed[];
  readonly databases: readonly Keyed[];
  /** Databases come first because grants may refer to them. Changes that belong to no resource come last. */
  readonly all: readonly Keyed[];
  /** The digest of each resource's desired state. */
  readonly digests: ReadonlyMap<string, string>;
}

/** @throws the server's error */
export async function look(server: Server, session: Session, wanted: WantedAccounts): Promise<Looked> {
  const users = await lookAtUsers(server, session, wanted);
  const databases = await lookAtDatabases(session, wanted);
  const digests = new Map<string, string>([
    ...wanted.users.map((one) => [`user ${one.owner}`, digest(one)] as const),
    ...wanted.databases.map((one) => [`database ${one.owner}`, digest(one)] as const),
    ...(wanted.logins ?? []).map((one) => [`login ${one.owner}`, digest(one)] as const),
  ]);
  const changes = [
    ...users.policyChanges,
    ...(wanted.behindRouter ? await compareRouterRequire(server, session) : []),
  ];
  const others = changes.length === 0 ? [] : [{ owner: "", isAbsent: false, changes, key: POLICY }];
  digests.set(POLICY, digest(wanted.policy ?? {}));
  return { users: users.all, databases, all: [...databases, ...users.all, ...others], digests };
}

async function compareRouterRequire(server: Server, session: Session): Promise<readonly Change[]> {
  const outdated = await session.query(READ_OUTDATED_ROUTER_REQUIRE, LIMIT_MS);
  return routerRequireChanges(outdated, usernamesOf(await server.options.secrets()));
}

const digest = (value: object): string => createHash("sha1").update(JSON.stringify(value)).digest("base64");

/** Key of the changes that belong to no object: the password policy and MySQL Router's attribute. */
const POLICY = "policy";

interface LookedAtUsers {
  readonly all: readonly Keyed[];
  /** Changes to undeclared accounts. */
  readonly policyChanges: readonly Change[];
}

/** The rows for one batch of users must fit into the agent's memory. */
const READ_TOGETHER = 500;
/** The comparison yields to the event loop regularly, because an unresponsive agent loses its leadership. */
const COMPARED_TOGETHER = 50;
const COMPARED_MS = 10;

async function lookAtUsers(server: Server, session: Session, wanted: WantedAccounts): Promise<LookedAtUsers> {
  const { users, policy, logins = [] } = wanted;
  const secrets = await server.options.secrets();
  const reserved = reservedBy(secrets);
  const owners = new Set(users.map(({ owner }) => owner));
  const shared = { owners, roles: new Set(users.flatMap((user) => user.roles)), reserved, policy };
  const all: Keyed[] = [];
  const [first, ...more] = slices(users, READ_TOGETHER);
  const found = await readUsers(session, [...(first ?? []), ...logins], policy !== undefined);
  const ofSecrets = logins.map((login) => ({
    ...decideLogin(login, found.accounts, accountOf(login, secrets)),
    key: `login ${login.owner}`,
  }));
  all.push(...(await decideUsers(session, first ?? [], { ...shared, ...found })));
  for (const some of more)
    all.push(...(await decideUsers(session, some, { ...shared, ...(await readUsers(session, some)) })));
  const declared = new Set([...users, ...logins].map(({ name }) => name));
  const isExempt = (name: string): boolean => reserved(name) !== undefined || declared.has(name);
  return { all: [...all, ...ofSecrets], policyChanges: policyChanges(found.others, policy, isExempt) };
}

function slices<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  const count = Math.ceil(all.length / size);
  return Array.from({ length: count }, (_, at) => all.slice(at * size, (at + 1) * size));
}

interface ReadUsers extends Pick<Surroundings, "accounts" | "literal"> {
  /** Undeclared accounts, if they were requested. */
  readonly others: readonly Row[];
}

async function readUsers(
  session: Session,
  users: readonly { readonly name: string }[],
  withOthers = false,
): Promise<ReadUsers> {
  const names = [...new Set(users.map(({ name }) => name))];
  const [[option = {}] = [], ...found] = await session.batch(
    [
      "SELECT @@global.partial_revokes literal",
      ...(names.length === 0 ? [] : readAccounts(names)),
      ...(withOthers ? [READ_OTHERS] : []),
    ],
    LIMIT_MS,
  );
  const [rows, [others = []]] = withOthers ? [found.slice(0, -1), found.slice(-1)] : [found, []];
  return { accounts: foundAccounts(rows), literal: Number(option["literal"]) === 1, others };
}

async function decideUsers(
  session: Session,
  users: readonly WantedUser[],
  around: Surroundings,
): Promise<readonly Keyed[]> {
  const byName = accountsByName(around.accounts);
  const decided: Keyed[] = [];
  let names: readonly string[] | undefined;
  let since = performance.now();
  for (const user of users) {
    const accounts = byName.get(user.name) ?? new Map<string, FoundAccount>();
    const databases = areCrossing(user.grants) ? (names ??= await readDatabaseNames(session)) : [];
    decided.push({ ...decideUser(user, { ...around, databases, accounts }), key: `user ${user.owner}` });
    if (decided.length % COMPARED_TOGETHER === 0 || performance.now() - since > COMPARED_MS) {
      await new Promise((next) => setImmediate(next));
      since = performance.now();
    }
  }
  return decided;
}

async function readDatabaseNames(session: Session): Promise<readonly string[]> {
  const rows = await session.query(READ_DATABASE_NAMES, LIMIT_MS);
  return rows.map(({ name }) => String(name));
}

/** Groups accounts by user name, so that each user is compared only with its own accounts. */
function accountsByName(
  accounts: ReadonlyMap<string, FoundAccount>,
): ReadonlyMap<string, ReadonlyMap<string, FoundAccount>> {
  const all = new Map<string, Map<string, FoundAccount>>();
  for (const [key, account] of accounts)
    all.set(account.user, (all.get(account.user) ?? new Map<string, FoundAccount>()).set(key, account));
  return all;
}

const accountOf = ({ name }: WantedLogin, { root, app }: Secrets): Account | undefined =>
  [root, app].find((account) => account?.username === name);

/** Reserves the names of Porpoise's system accounts and of the accounts in the cluster's Secrets. */
function reservedBy(secrets: Secrets): (name: string) => string | undefined {
  const own = usernamesOf(secrets).map((name) => name.toLowerCase());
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

async function lookAtDatabases(session: Session, { databases }: WantedAccounts): Promise<Keyed[]> {
  if (databases.length === 0) return [];
  const statements = readDatabases(databases.map(({ name }) => name));
  const rows = await session.batch(statements, LIMIT_MS).catch(async (error: unknown) => {
    if (errorNumber(error) !== NO_SUCH_TABLE) throw error;
    await session.query(DATABASE_TABLE, LIMIT_MS);
    return session.batch(statements, LIMIT_MS);
  });
  const found = foundDatabases(rows);
  const owners = new Set(databases.map(({ owner }) => owner));
  return databases.map((one) => ({ ...decideDatabase(one, found, owners), key: `database ${one.owner}` }));
}
