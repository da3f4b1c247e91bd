/** Plans the statements that bring an account to its desired state, each with a description. */
import { CLOSED_ATTRIBUTE, COPIED_ATTRIBUTE } from "../../../api/mysql/initialData";
import { UNUSABLE_PASSWORD_HASH } from "../../../api/mysql/passwordHash";
import { quoteAccount, quoteString } from "../../../api/mysql/quote";
import { SESSION_LIMITS_ATTRIBUTE } from "../../../api/wire/sessionLimits";
import type { DeclaredStateChange } from "./change";
import { planPrivilegeChanges } from "./privilegeChanges";
import {
  ACCOUNT_OWNER_ATTRIBUTE,
  BINLOG_ACCESS_ATTRIBUTE,
  COMPROMISED_ATTRIBUTE,
  COMPROMISED_HASHES_ATTRIBUTE,
  SEALED_LOGIN_ATTRIBUTE,
  type MysqlAccountState,
  type ExistingMysqlAccount,
} from "./mysqlAccounts";
import { arePasswordOptionsEqual, buildPasswordOptionsClause } from "./passwordPolicy";

/** Checking a password against one hash takes 10 ms. */
const MAX_COMPROMISED_HASHES = 8;

/** An expired password is read as an empty hash, which as a new password would admit anyone. */
const buildIdentifiedClause = (hash: string): string =>
  `IDENTIFIED WITH caching_sha2_password AS ${quoteString(hash || UNUSABLE_PASSWORD_HASH)}`;

/** Covers every property except the password, privileges and roles. */
function buildOptionClauses(
  { tls, limits, locked, passwordOptions }: MysqlAccountState,
  attributes: object,
): string {
  const require = { "": "NONE", ANY: "SSL", X509: "X509" }[tls] ?? `SUBJECT ${quoteString(tls)}`;
  return [
    `REQUIRE ${require}`,
    `WITH MAX_QUERIES_PER_HOUR ${limits.queriesPerHour} MAX_UPDATES_PER_HOUR ${limits.updatesPerHour}`,
    `MAX_CONNECTIONS_PER_HOUR ${limits.connectionsPerHour} MAX_USER_CONNECTIONS ${limits.connections}`,
    buildPasswordOptionsClause(passwordOptions),
    `ACCOUNT ${locked ? "LOCK" : "UNLOCK"}`,
    buildAttributeClause(attributes),
  ].join(" ");
}

/** MySQL merges the attributes into the existing ones, and removes those that are null. */
const buildAttributeClause = (attributes: object): string =>
  `ATTRIBUTE ${quoteString(JSON.stringify(attributes))}`;

export function planAccountCreation(
  desired: MysqlAccountState,
  owner: string,
): readonly DeclaredStateChange[] {
  const account = quoteAccount(desired.user, desired.host);
  const [first = "", second] = desired.hashes;
  const attributes = {
    [ACCOUNT_OWNER_ATTRIBUTE]: owner,
    [SEALED_LOGIN_ATTRIBUTE]: desired.sealedLogin,
    [COMPROMISED_ATTRIBUTE]: desired.compromisedAt,
    [BINLOG_ACCESS_ATTRIBUTE]: desired.binlogAccess,
    [SESSION_LIMITS_ATTRIBUTE]: desired.sessionLimits,
  };
  const created = `CREATE USER ${account} ${buildIdentifiedClause(second ?? first)} ${buildOptionClauses(desired, attributes)}`;
  const both = `ALTER USER ${account} ${buildIdentifiedClause(first)} RETAIN CURRENT PASSWORD`;
  return [
    ...[created, ...(second === undefined ? [] : [both])].map((sql) => ({
      sql,
      description: `${account} created`,
    })),
    ...planPrivilegeChanges(desired),
  ];
}

export function planAccountUpdate(
  desired: MysqlAccountState,
  actual: ExistingMysqlAccount,
  owner: string,
): readonly DeclaredStateChange[] {
  const account = quoteAccount(desired.user, desired.host);
  const loginChanges = [
    ...(hasSameOptions(desired, actual) && actual.owner === owner && !actual.isCopied
      ? []
      : [planOptions(desired, actual, owner)]),
    ...planCompromise(desired.compromisedAt, actual),
  ];
  // A closed or copied account has no sessions, so a withdrawal would only end the first ones after it is opened.
  const hasNoSessions = (actual.isClosed && actual.locked) || actual.isCopied;
  const optionChanges = loginChanges.map((change) =>
    hasNoSessions ? { ...change, withdraws: undefined } : change,
  );
  const accessChanges = [
    ...planSealedLogin(account, desired, actual),
    ...(desired.sessionLimits === actual.sessionLimits ? [] : [planSessionLimits(account, desired)]),
    ...(desired.binlogAccess === actual.binlogAccess
      ? []
      : [planBinlogAccessRecord(account, desired.binlogAccess)]),
    ...planPrivilegeChanges(desired, actual),
  ];
  return [
    ...planPasswordChanges(account, desired.hashes, actual.hashes),
    // A copied account is unlocked only once it has lost the privileges that are no longer declared.
    ...(actual.isCopied ? [...accessChanges, ...optionChanges] : [...optionChanges, ...accessChanges]),
  ];
}

/** From the weakest requirement to the strictest. A specific certificate is stricter than all of these. */
const TLS_REQUIREMENTS = ["", "ANY", "X509"];

function isStricterTls(desired: string, actual: string): boolean {
  const [wanted = 0, present = 0] = [desired, actual].map((tls) => TLS_REQUIREMENTS.indexOf(tls));
  return wanted < 0 ? desired !== actual : present >= 0 && wanted > present;
}

function planOptions(
  desired: MysqlAccountState,
  actual: ExistingMysqlAccount,
  owner: string,
): DeclaredStateChange {
  const { user, host, isClosed = false } = desired;
  const account = quoteAccount(user, host);
  const attributes = {
    [ACCOUNT_OWNER_ATTRIBUTE]: owner,
    [SEALED_LOGIN_ATTRIBUTE]: isClosed ? null : desired.sealedLogin,
    [CLOSED_ATTRIBUTE]: isClosed || null,
    [COPIED_ATTRIBUTE]: actual.isCopied && null,
  };
  const isWithdrawn = (desired.locked && !actual.locked) || isStricterTls(desired.tls, actual.tls);
  return {
    sql: `ALTER USER ${account} ${buildOptionClauses(desired, attributes)}`,
    description: isClosed ? `${account} closed` : `account options of ${account} updated`,
    withdraws: isWithdrawn ? { user, host, withGrantees: false } : undefined,
  };
}

/**
 * Ends the account's sessions once for each compromise. It must follow the password changes. Given the hashes that
 * stay, the account also records the others, so that a stale Secret cannot set those passwords again.
 */
export function planCompromise(
  compromisedAt: string | undefined,
  { user, host, hashes, compromisedHashes, compromisedAt: recorded }: ExistingMysqlAccount,
  keptHashes?: readonly string[],
): DeclaredStateChange[] {
  if (compromisedAt === undefined || compromisedAt === recorded) return [];
  if (Date.parse(compromisedAt) < Date.parse(recorded ?? "")) return [];
  const account = quoteAccount(user, host);
  const withdrawn =
    keptHashes &&
    [...compromisedHashes, ...hashes.filter((hash) => !keptHashes.includes(hash))].slice(
      -MAX_COMPROMISED_HASHES,
    );
  const attributes = { [COMPROMISED_ATTRIBUTE]: compromisedAt, [COMPROMISED_HASHES_ATTRIBUTE]: withdrawn };
  return [
    {
      sql: `ALTER USER ${account} ${buildAttributeClause(attributes)}`,
      description: `sessions of ${account} ended`,
      withdraws: { user, host, withGrantees: false },
      setsPassword: true,
    },
  ];
}

/** A statement of its own, because the other options reset the account's failed logins and hourly limits. */
function planSealedLogin(
  account: string,
  { sealedLogin }: MysqlAccountState,
  actual: MysqlAccountState,
): DeclaredStateChange[] {
  if (sealedLogin === undefined || sealedLogin === actual.sealedLogin) return [];
  const sql = `ALTER USER ${account} ${buildAttributeClause({ [SEALED_LOGIN_ATTRIBUTE]: sealedLogin })}`;
  return [{ sql, description: `login of ${account} stored for replica clusters` }];
}

const planSessionLimits = (account: string, { sessionLimits }: MysqlAccountState): DeclaredStateChange => ({
  sql: `ALTER USER ${account} ${buildAttributeClause({ [SESSION_LIMITS_ATTRIBUTE]: sessionLimits ?? null })}`,
  description: `session limits of ${account} set`,
});

export const planBinlogAccessRecord = (
  account: string,
  access: MysqlAccountState["binlogAccess"],
): DeclaredStateChange => ({
  sql: `ALTER USER ${account} ${buildAttributeClause({ [BINLOG_ACCESS_ATTRIBUTE]: access ?? null })}`,
  description: `binary log access of ${account} recorded`,
});

function hasSameOptions(desired: MysqlAccountState, actual: MysqlAccountState): boolean {
  const own = ({ tls, limits, locked, isClosed = false }: MysqlAccountState): string => {
    const { connections, queriesPerHour, updatesPerHour, connectionsPerHour } = limits;
    const each = [connections, queriesPerHour, updatesPerHour, connectionsPerHour];
    return JSON.stringify([tls, each, locked, isClosed]);
  };
  return (
    own(desired) === own(actual) && arePasswordOptionsEqual(desired.passwordOptions, actual.passwordOptions)
  );
}

/**
 * Every desired password that worked before keeps working after each statement. An account has at most two
 * passwords, and only the newer one can be retained when another is added.
 */
export function planPasswordChanges(
  account: string,
  desired: readonly string[],
  actual: readonly string[],
): DeclaredStateChange[] {
  const [[first = "", second], [current, former]] = [desired, actual];
  if (first === current && second === former) return [];
  const set = (hash: string): string => `ALTER USER ${account} ${buildIdentifiedClause(hash)}`;
  const add = (hash: string): string => `${set(hash)} RETAIN CURRENT PASSWORD`;
  const discard = `ALTER USER ${account} DISCARD OLD PASSWORD`;
  const statements = (): string[] => {
    if (second === undefined)
      return [...(first === current ? [] : [set(first)]), ...(former === undefined ? [] : [discard])];
    if (second === current) return [add(first)];
    return first === current ? [add(second), add(first)] : [set(second), add(first)];
  };
  return statements().map((sql) => ({ sql, description: `password of ${account} set`, setsPassword: true }));
}
