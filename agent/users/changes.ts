/**
 * Plans the statements that bring an account to its desired state, each with a description. Grants come
 * before revocations, so that an application is not denied access in between.
 */
import { escape } from "mysql2";
import type { Privileges } from "../../api/mysql/overlaps";
import { GRANT_OPTION } from "../../api/mysql/privilegeNames";
import { covers, SERVER } from "../../api/mysql/scopes";
import type { Change } from "./change";
import { accountText, OWNER, type AccountState, type FoundAccount } from "./mysqlAccounts";
import { isSameTerms, termsClause } from "./terms";

const identified = (hash: string): string => `IDENTIFIED WITH caching_sha2_password AS ${escape(hash)}`;

/** Covers every property except the password, privileges and roles. */
function clauses({ tls, limits, locked, terms }: AccountState, owner: string): string {
  const require = { "": "NONE", ANY: "SSL", X509: "X509" }[tls] ?? `SUBJECT ${escape(tls)}`;
  return [
    `REQUIRE ${require}`,
    `WITH MAX_QUERIES_PER_HOUR ${limits.queriesPerHour} MAX_UPDATES_PER_HOUR ${limits.updatesPerHour}`,
    `MAX_CONNECTIONS_PER_HOUR ${limits.connectionsPerHour} MAX_USER_CONNECTIONS ${limits.connections}`,
    termsClause(terms),
    `ACCOUNT ${locked ? "LOCK" : "UNLOCK"}`,
    `ATTRIBUTE ${escape(JSON.stringify({ [OWNER]: owner }))}`,
  ].join(" ");
}

export function creation(wanted: AccountState, owner: string): readonly Change[] {
  const who = accountText(wanted.user, wanted.host);
  const [first = "", second] = wanted.hashes;
  const created = `CREATE USER ${who} ${identified(second ?? first)} ${clauses(wanted, owner)}`;
  const both = `ALTER USER ${who} ${identified(first)} RETAIN CURRENT PASSWORD`;
  return [
    ...[created, ...(second === undefined ? [] : [both])].map((sql) => ({ sql, what: `${who} created` })),
    ...grants(who, wanted, NOTHING),
    ...roleChanges(who, wanted, NOTHING),
  ];
}

export function changes(wanted: AccountState, found: FoundAccount, owner: string): readonly Change[] {
  const who = accountText(wanted.user, wanted.host);
  return [
    ...passwordChanges(who, wanted.hashes, found.hashes),
    ...(isSame(wanted, found) && found.owner === owner
      ? []
      : [{ sql: `ALTER USER ${who} ${clauses(wanted, owner)}`, what: `account options of ${who} updated` }]),
    ...grants(who, wanted, found),
    ...revocations(who, wanted, found),
    ...roleChanges(who, wanted, found),
  ];
}

type Rights = Pick<AccountState, "privileges" | "dynamic" | "roles" | "defaultRoles">;

const NOTHING: Rights = {
  privileges: new Map(),
  dynamic: new Map(),
  roles: new Set(),
  defaultRoles: new Set(),
};

function isSame(wanted: AccountState, found: AccountState): boolean {
  const own = ({ tls, limits, locked }: AccountState): string => {
    const { connections, queriesPerHour, updatesPerHour, connectionsPerHour } = limits;
    const each = [connections, queriesPerHour, updatesPerHour, connectionsPerHour];
    return JSON.stringify([tls, each, locked]);
  };
  return own(wanted) === own(found) && isSameTerms(wanted.terms, found.terms);
}

/**
 * Every desired password that worked before keeps working after each statement. An account has at most two
 * passwords, and only the newer one can be retained when another is added.
 */
export function passwordChanges(who: string, wanted: readonly string[], found: readonly string[]): Change[] {
  const [[first = "", second], [current, former]] = [wanted, found];
  if (first === current && second === former) return [];
  const set = (hash: string): string => `ALTER USER ${who} ${identified(hash)}`;
  const add = (hash: string): string => `${set(hash)} RETAIN CURRENT PASSWORD`;
  const discard = `ALTER USER ${who} DISCARD OLD PASSWORD`;
  const statements = (): string[] => {
    if (second === undefined)
      return [...(first === current ? [] : [set(first)]), ...(former === undefined ? [] : [discard])];
    if (second === current) return [add(first)];
    return first === current ? [add(second), add(first)] : [set(second), add(first)];
  };
  return statements().map((sql) => ({ sql, what: `password of ${who} set` }));
}

function grants(who: string, wanted: AccountState, found: Rights): Change[] {
  const missing = differences(wanted.privileges, found.privileges).map(([place, names]) => {
    const own = names.filter((name) => name !== GRANT_OPTION);
    const option = own.length < names.length ? " WITH GRANT OPTION" : "";
    const sql = `GRANT ${own.join(", ") || "USAGE"} ON ${place} TO ${who}${option}`;
    return { sql, what: `${names.join(", ")} on ${place} granted to ${who}` };
  });
  const dynamic = [...wanted.dynamic].filter(([name, option]) => found.dynamic.get(name) !== option);
  return [...missing, ...[true, false].flatMap((option) => dynamicGrants(who, dynamic, option))];
}

function dynamicGrants(
  who: string,
  missing: readonly (readonly [string, boolean])[],
  option: boolean,
): Change[] {
  const names = missing.flatMap(([name, wants]) => (wants === option ? [name] : [])).join(", ");
  if (names === "") return [];
  const sql = `GRANT ${names} ON ${SERVER} TO ${who}${option ? " WITH GRANT OPTION" : ""}`;
  return [{ sql, what: `${names} granted to ${who}` }];
}

function revocations(who: string, wanted: AccountState, found: FoundAccount): Change[] {
  const surplus = differences(found.privileges, wanted.privileges);
  // A privilege that must lose its grant option is revoked and granted again, because GRANT alone keeps the
  // option.
  const dynamic = [...found.dynamic].filter(([name, option]) => {
    const wants = wanted.dynamic.get(name);
    return wants === undefined || (option && !wants);
  });
  const again = dynamic.flatMap(([name]) => (wanted.dynamic.has(name) ? [[name, false] as const] : []));
  return [
    // These must precede REVOKE GRANT OPTION. MySQL 9.7.4 removes the option from dynamic privileges only in
    // its tables, and privileges that are revoked afterwards stay in effect.
    ...dynamic.map(([name]) => ({
      sql: `REVOKE ${name} ON ${SERVER} FROM ${who}`,
      what: `${name} revoked from ${who}`,
    })),
    ...dynamicGrants(who, again, false),
    ...[...surplus, ...routinesTooMuch(wanted, found)].map(([place, names]) => ({
      sql: `REVOKE ${names.join(", ")} ON ${place} FROM ${who}`,
      what: `${names.join(", ")} on ${place} revoked from ${who}`,
    })),
  ];
}

/** Keeps the privileges that MySQL automatically grants to the creator of a routine. */
function routinesTooMuch(wanted: AccountState, { routines }: FoundAccount): [string, string[]][] {
  const makes = (database: string): boolean =>
    [...wanted.privileges].some(([place, names]) => names.has("CREATE ROUTINE") && covers(place, database));
  return routines
    .filter(({ database }) => !makes(database))
    .map(({ place, privileges }) => [place, [...privileges]]);
}

/** Returns the privileges in `a` that are not in `b`, by scope. */
function differences(a: Privileges, b: Privileges): [string, string[]][] {
  return [...a].flatMap(([place, names]) => {
    const more = [...names].filter((name) => b.get(place)?.has(name) !== true);
    return more.length === 0 ? [] : [[place, more]];
  });
}

function roleChanges(who: string, wanted: AccountState, found: Rights): Change[] {
  const missing = [...wanted.roles].filter((role) => !found.roles.has(role));
  const surplus = [...found.roles].filter((role) => !wanted.roles.has(role));
  const isActive =
    wanted.defaultRoles.size === found.defaultRoles.size &&
    [...wanted.defaultRoles].every((role) => found.defaultRoles.has(role));
  const active = [...wanted.defaultRoles].join(", ") || "NONE";
  return [
    ...missing.map((role) => ({ sql: `GRANT ${role} TO ${who}`, what: `role ${role} granted to ${who}` })),
    ...surplus.map((role) => ({
      sql: `REVOKE ${role} FROM ${who}`,
      what: `role ${role} revoked from ${who}`,
    })),
    ...(isActive
      ? []
      : [{ sql: `ALTER USER ${who} DEFAULT ROLE ${active}`, what: `default roles of ${who} set` }]),
  ];
}
