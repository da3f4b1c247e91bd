/** What clients should be able to do in a state, and which of their sessions should outlast a change. */
import { applyRights, coversDatabase, parseRight, READ, STREAM, toRight, type Right } from "./privileges";
import { findByName, foldName, type Account, type State, type User } from "./state";
import { HOSTS, REQUIREMENTS, TABLES, type Requirement, type Scope, type StoredObject } from "./steps";

export interface Login {
  readonly address: string;
  /** The strictest requirement that the connection meets. */
  readonly transport: Requirement;
  readonly password: number;
}

/** Returns the account as which the client is logged in, or undefined if it is refused. */
export function logIn(user: User, { address, transport, password }: Login): Account | undefined {
  const host = Object.keys(HOSTS).find(
    (one) =>
      HOSTS[one]?.includes(address) &&
      user.accounts.some((account) => account.host === one && !account.isShadowed),
  );
  const account = user.accounts.find((one) => one.host === host);
  const isAccepted = user.passwords.includes(password) && !isStricter(user.require, transport);
  return isAccepted && !user.isLocked && !account?.isClosed ? account : undefined;
}

export const isStricter = (a: Requirement, b: Requirement): boolean =>
  REQUIREMENTS.indexOf(a) > REQUIREMENTS.indexOf(b);

/** The databases and tables on which privileges are compared, whether or not they exist. */
export function listTargets({ server, databases, lookalike }: State): Scope[] {
  const own = [...databases.map(({ name }) => name), lookalike].flatMap((database) =>
    ["*", ...TABLES].map((table) => ({
      database: foldName(server, database),
      table: foldName(server, table),
    })),
  );
  return [...own, { database: "app", table: "*" }, { database: "mysql", table: "user" }];
}

/** Returns the account and, transitively, its roles. */
const withRoles = (state: State, account: Account): Account[] => [
  account,
  ...account.roles.flatMap((role) =>
    findByName(state.users, role)
      .accounts.filter(({ host }) => host === "%")
      .flatMap((one) => withRoles(state, one)),
  ),
];

export interface Permissions {
  readonly required: ReadonlySet<Right>;
  /** Includes `required`. */
  readonly possible: ReadonlySet<Right>;
}

/** Each state has its own accounts, and never changes. */
const knownPermissions = new WeakMap<Account, Permissions>();

export function getPermissions(state: State, user: User, account: Account): Permissions {
  const permissions = knownPermissions.get(account) ?? computePermissions(state, user, account);
  knownPermissions.set(account, permissions);
  return permissions;
}

/** Returns what is certain if MySQL may use any one of the scopes that match the database. */
function listRightsOfAnyScope({ server }: State, holders: readonly Account[], target: Scope): Right[] {
  const locate = ({ mayUsePattern }: Account, right: Right): Right => {
    const { privilege, database } = parseRight(right);
    const isWrite = server.levels.get(privilege) !== "server" && !READ.includes(privilege);
    return mayUsePattern && database === "*" && isWrite
      ? toRight(privilege, { database: "%", table: "*" })
      : right;
  };
  const rights = holders.flatMap((one) => one.rights.map((right) => locate(one, right)));
  const optional = holders.flatMap((one) => one.optionalRights.map((right) => locate(one, right)));
  const isOnDatabase = ({ database, table }: Scope): boolean =>
    database !== "*" && table === "*" && coversDatabase(database, target.database);
  const scopes = [...rights, ...optional].map(parseRight).filter(isOnDatabase);
  return rights.filter((right) => {
    const parsed = parseRight(right);
    return (
      !isOnDatabase(parsed) || scopes.every((scope) => rights.includes(toRight(parsed.privilege, scope)))
    );
  });
}

function computePermissions(state: State, user: User, account: Account): Permissions {
  const [targets, { levels }] = [listTargets(state), state.server];
  const holders = withRoles(state, account);
  const usesOneScope = holders.length > 1 || (state.server.hasGrantBugs && !account.host.includes("%"));
  const required = targets.flatMap((target) => [
    ...applyRights(
      usesOneScope ? listRightsOfAnyScope(state, holders, target) : account.rights,
      [target],
      levels,
    ),
  ]);
  // MySQL shares database grants between the accounts of one user name.
  const sharing = user.accounts.flatMap((one) => withRoles(state, one));
  const possible = sharing.flatMap((one) => [...one.rights, ...one.optionalRights]);
  return { required: new Set(required), possible: applyRights(possible, targets, levels) };
}

const STREAMING = new Set([toRight(STREAM, { database: "*", table: "*" })]);

/** No declared account can stream the binary log from a Raft member itself. A group has no such restriction. */
export function onDirectConnection({ required, possible }: Permissions, isGroup = false): Permissions {
  const without = (rights: ReadonlySet<Right>) => new Set([...rights].filter((right) => !isStream(right)));
  return { required: without(required), possible: isGroup ? possible.union(STREAMING) : without(possible) };
}

const isStream = (right: Right): boolean => parseRight(right).privilege === STREAM;

/** Returns what the definer needs for the object to run. */
export function listNeededRights({ type, database }: StoredObject): Right[] {
  const read = toRight("SELECT", { database, table: "t" });
  return {
    view: [read],
    procedure: [toRight("EXECUTE", { database, table: "*" }), read],
    trigger: [toRight("TRIGGER", { database, table: "t" })],
    event: [toRight("EVENT", { database, table: "*" })],
  }[type];
}

/** Returns whether a change must end the sessions of the account with this host. */
export function endsSessions(before: State, after: State, name: string, host: string): boolean {
  const [was, is] = [findByName(before.users, name), findByName(after.users, name)];
  const [old, account] = [was, is].map(({ accounts }) => accounts.find((one) => one.host === host));
  if (!old) return false;
  if (!account || account.isClosed || is.isLocked) return true;
  if (isStricter(is.require, was.require) || is.compromises > was.compromises) return true;
  const { possible } = getPermissions(after, is, account);
  return [...onDirectConnection(getPermissions(before, was, old)).required].some(
    (right) => !possible.has(right),
  );
}

/** Returns whether a change takes anything from the user or its roles. If not, every session must survive. */
export function withdrawsAnything(before: State, after: State, name: string): boolean {
  const listHeld = (state: State): string[] =>
    findByName(state.users, name).accounts.flatMap((account) =>
      withRoles(state, account).flatMap((one) =>
        // A right that becomes optional may be lost.
        [
          "USAGE",
          ...one.rights,
          ...one.rights.map((right) => `certain ${right}`),
          ...one.optionalRights,
          ...one.roles,
        ].map((right) => `${account.host}, ${one.user}: ${right}`),
      ),
    );
  const [was, is] = [findByName(before.users, name), findByName(after.users, name)];
  const remaining = listHeld(after);
  return (
    is.withdrawnUpTo > was.withdrawnUpTo ||
    listHeld(before).some((one) => !remaining.includes(one)) ||
    was.accounts.some(
      ({ host }) => was.spec?.hosts.includes(host) && is.spec?.hosts.includes(host) === false,
    ) ||
    was.accounts.some(({ host, isClosed }) => !isClosed && endsSessions(before, after, name, host))
  );
}

/** Returns a text that changes whenever MySQL's view of the user or its roles does. */
export function describeAccounts(state: State, name: string): string {
  const { accounts, passwords, isLocked, require } = findByName(state.users, name);
  return JSON.stringify([accounts.map((account) => withRoles(state, account)), passwords, isLocked, require]);
}
