/**
 * The controller sends the declared accounts and databases (MySQLUser, MySQLDatabase) to the leader's agent
 * (docs/adr/0011). On port 9443, PUT /v1/accounts takes a DesiredAccounts document, or returns 409 if the
 * member is not the leader. Both PUT and GET return an AccountsReport. The agent keeps the document only in
 * memory, so it is sent again to each new leader.
 *
 * Privilege names cannot be quoted in SQL, so they are restricted to letters, spaces and underscores.
 */
import { check, pipe } from "valibot";
import { count, fields, flag, listOf, mark, matching, maybe, name, oneOf, type MessageOf } from "./schema";
import { hashes } from "./passwords";

/**
 * An account that the agents create from one of the cluster's Secrets, sent during a password rotation. Its
 * state is reported with the users.
 */
const WANTED_LOGIN = fields({
  /** "Secret shop-app" */
  owner: name,
  /** The account name in MySQL. */
  name,
  /** The password hashes, as for a user. */
  hashes: hashes(1),
});
export type WantedLogin = MessageOf<typeof WANTED_LOGIN>;

/** The policy applies to declared users and to accounts created directly in MySQL. */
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
  /** The resource's "namespace/name", which is recorded in MySQL as the owner. */
  owner: name,
  /** The name in MySQL. */
  name,
  /** If false, the account or database is dropped, provided that this owner created it. */
  present: flag,
  /** Whether to take over an existing account or database. */
  adopt: flag,
};

const preset = oneOf("readOnly", "readWrite", "owner", "monitor", "cdc", "admin");

const WANTED_GRANT = fields({
  /** shop.*, shop.orders, *.* */
  scope: matching(/^[^.]+\.[^.]+$/, "a scope such as shop.* or shop.orders"),
  privileges: maybe(listOf(matching(/^[A-Za-z][A-Za-z_ ]*$/, "the name of a privilege"))),
  preset: maybe(preset),
  grantOption: maybe(flag),
});
export type WantedGrant = MessageOf<typeof WANTED_GRANT>;
export type Preset = NonNullable<WantedGrant["preset"]>;

/** 0 means no limit. */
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
      check((hosts) => hosts.length > 0, "must list at least one host"),
    ),
    /** The stored hashes of the password and of an optional secondary password. */
    hashes: hashes(0),
    require: oneOf("none", "ssl", "x509"),
    /**
     * With x509: the required certificate subject, "/CN=…". By default any certificate from the cluster's CA
     * is accepted.
     */
    subject: maybe(matching(/^\/CN=[A-Za-z0-9_.$-]+$/, "a subject such as /CN=name")),
    /** The password is not rotated automatically, so the policy's lifetime applies. */
    expires: mark,
    grants: listOf(WANTED_GRANT),
    /** Role names, all with host %. */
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
  /** If absent, a new database uses the server's default and an existing one is unchanged. */
  charset: maybe(name),
  collation: maybe(name),
  /** Whether new tables are encrypted. Defaults to the server's setting. */
  encrypted: maybe(flag),
  readOnly: flag,
});
export type WantedDatabase = MessageOf<typeof WANTED_DATABASE>;

/** The complete desired state. Accounts and databases that it does not list are not modified. */
export const WANTED_ACCOUNTS = fields({
  clusterId: name,
  /** Identifies this document. The report says which revision is being applied. */
  revision: name,
  users: listOf(WANTED_USER),
  databases: listOf(WANTED_DATABASE),
  policy: maybe(PASSWORD_POLICY),
  /** MySQL Router may accept plain-text logins, and has to know which accounts require TLS. */
  behindRouter: mark,
  logins: maybe(listOf(WANTED_LOGIN)),
});
export type WantedAccounts = MessageOf<typeof WANTED_ACCOUNTS>;
