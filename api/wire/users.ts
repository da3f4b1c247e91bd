/**
 * The accounts and databases that people declare (MySQLUser, MySQLDatabase), between the controller and the
 * leader's agent (docs/adr/0011). Port 9443:
 *   GET /v1/accounts                  → AccountsReport
 *   PUT /v1/accounts  WantedAccounts  → AccountsReport; 409 with a reason where this member does not lead
 * The agent keeps the document in memory only: a new leader is sent it anew.
 *
 * What becomes part of a statement and cannot be quoted there, the names of privileges, has letters only.
 */
import { check, pipe } from "valibot";
import { count, fields, flag, listOf, mark, matching, maybe, name, oneOf, type MessageOf } from "./schema";
import { hashes } from "./passwords";

/**
 * An account that the agents make of a Secret of the cluster, while one password follows another. Its state
 * is among the users'.
 */
const WANTED_LOGIN = fields({
  /** "Secret shop-app" */
  owner: name,
  /** In MySQL. */
  name,
  /** As of a user. */
  hashes: hashes(1),
});
export type WantedLogin = MessageOf<typeof WANTED_LOGIN>;

/** Of people's passwords: those of declared users, and of accounts that were made in MySQL. */
const PASSWORD_POLICY = fields({
  minLength: maybe(count),
  history: maybe(count),
  reuseDays: maybe(count),
  lifetimeDays: maybe(count),
  failedLogins: maybe(count),
  lockDays: maybe(count),
});
export type PasswordPolicy = MessageOf<typeof PASSWORD_POLICY>;

const OWNED_OBJECT = {
  /** "namespace/name" of the object; noted in MySQL beside what it made. */
  owner: name,
  /** In MySQL. */
  name,
  /** false = to be dropped, where this owner made it. */
  present: flag,
  /** Whether it takes over what is there already. */
  adopt: flag,
};

const preset = oneOf("readOnly", "readWrite", "owner", "monitor", "cdc", "admin");

const WANTED_GRANT = fields({
  /** shop.*, shop.orders, *.* */
  scope: matching(/^[^.]+\.[^.]+$/, "as shop.* or shop.orders"),
  privileges: maybe(listOf(matching(/^[A-Za-z][A-Za-z_ ]*$/, "the name of a privilege"))),
  preset: maybe(preset),
  grantOption: maybe(flag),
});
export type WantedGrant = MessageOf<typeof WANTED_GRANT>;
export type Preset = NonNullable<WantedGrant["preset"]>;

/** 0 = none. */
const ACCOUNT_LIMITS = fields({
  connections: count,
  queriesPerHour: count,
  updatesPerHour: count,
  connectionsPerHour: count,
});
export type AccountLimits = MessageOf<typeof ACCOUNT_LIMITS>;

const WANTED_USER = pipe(
  fields({
    ...OWNED_OBJECT,
    hosts: pipe(
      listOf(name),
      check((hosts) => hosts.length > 0, "names no host"),
    ),
    /** Hashes as MySQL stores them: of the password, and of a second one that works as well. */
    hashes: hashes(0),
    require: oneOf("none", "ssl", "x509"),
    /**
     * With x509: the one client certificate that opens the account, "/CN=…"; absent = any of the cluster's
     * CA.
     */
    subject: maybe(matching(/^\/CN=[A-Za-z0-9_.$-]+$/, "as /CN=name")),
    /** Nobody replaces its password in time: the policy's lifetime applies to it. */
    expires: mark,
    grants: listOf(WANTED_GRANT),
    /** Names of roles, all of host %. */
    roles: listOf(name),
    limits: ACCOUNT_LIMITS,
    locked: flag,
  }),
  check(
    ({ present, hashes: known }) => !present || known.length > 0,
    ({ input }) => `(${input.owner}) has no password`,
  ),
);
export type WantedUser = MessageOf<typeof WANTED_USER>;

const WANTED_DATABASE = fields({
  ...OWNED_OBJECT,
  /** Absent = the server's default, or as it is. */
  charset: maybe(name),
  collation: maybe(name),
  /** New tables are encrypted; absent = as the server has it. */
  encrypted: maybe(flag),
  readOnly: flag,
});
export type WantedDatabase = MessageOf<typeof WANTED_DATABASE>;

/** What is wanted; a whole each time. What is not in it is left alone. */
export const WANTED_ACCOUNTS = fields({
  clusterId: name,
  /** Names this document; the report says which one is carried out. */
  revision: name,
  users: listOf(WANTED_USER),
  databases: listOf(WANTED_DATABASE),
  /** Absent = none. */
  policy: maybe(PASSWORD_POLICY),
  /** MySQL Router may accept plain-text logins, and has to know which accounts require TLS. */
  behindRouter: mark,
  logins: maybe(listOf(WANTED_LOGIN)),
});
export type WantedAccounts = MessageOf<typeof WANTED_ACCOUNTS>;
