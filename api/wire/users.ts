/**
 * The controller sends the declared accounts and databases (MySQLUser, MySQLDatabase) to the leader's agent
 * (docs/adr/0011). On port 9443, PUT /v1/accounts takes a DesiredAccounts document, or returns 409 if the
 * member is not the leader. Both PUT and GET return an AccountsReport. The agent keeps the document only in
 * memory, so it is sent again to each new leader.
 *
 * Privilege names cannot be quoted in SQL, so they are restricted to letters, spaces and underscores.
 */
import { check, pipe } from "valibot";
import {
  countSchema,
  objectSchema,
  booleanSchema,
  listSchema,
  trueOrAbsentSchema,
  patternSchema,
  maybe,
  nameSchema,
  enumSchema,
  type InferMessage,
} from "./schema";
import { passwordHashesSchema } from "./passwords";
import { ACCOUNT_SESSION_LIMITS_SCHEMA } from "./sessionLimits";

/**
 * When a password of the account was last withdrawn as compromised (RFC 3339). If this is later than the time
 * that MySQL records, the agent ends the account's sessions on every member, after it has set the passwords.
 */
const compromisedAt = maybe(nameSchema);

/**
 * An account that the agents create from one of the cluster's Secrets, sent during a password rotation. Its
 * state is reported with the users.
 */
const DESIRED_LOGIN = objectSchema({
  /** "Secret shop-app" */
  owner: nameSchema,
  name: nameSchema,
  /** The password hashes, as for a user. */
  hashes: passwordHashesSchema(1),
  compromisedAt,
});
export type DesiredLogin = InferMessage<typeof DESIRED_LOGIN>;

export const BUILT_IN_SECRET = enumSchema("app", "root");
export type BuiltInSecret = InferMessage<typeof BUILT_IN_SECRET>;

/** The application or root Secret of a cluster that has, or once had, a second site (docs/adr/0058). */
const DESIRED_SECRET = objectSchema({
  secret: BUILT_IN_SECRET,
  /** The user name. */
  name: nameSchema,
  /** A promoted cluster applies its mounted Secret only if it has this fingerprint (api/mysql/loginFingerprint.ts). */
  fingerprint: nameSchema,
  /** The encrypted login for replica clusters. Without it, the agent keeps the stored login. */
  sealed: maybe(nameSchema),
});
export type DesiredSecret = InferMessage<typeof DESIRED_SECRET>;

/** The policy applies to declared users and to accounts created directly in MySQL. */
export const PASSWORD_POLICY = objectSchema({
  minLength: maybe(countSchema),
  history: maybe(countSchema),
  reuseDays: maybe(countSchema),
  lifetimeDays: maybe(countSchema),
  failedLogins: maybe(countSchema),
  lockDays: maybe(countSchema),
});
export type PasswordPolicy = InferMessage<typeof PASSWORD_POLICY>;

const OWNED_OBJECT = {
  /** The resource's "namespace/name", which is recorded in MySQL as the owner. */
  owner: nameSchema,
  name: nameSchema,
  /** If false, the account or database is dropped, provided that this owner created it. */
  present: booleanSchema,
  /** Whether to take over an existing account or database. */
  adopt: booleanSchema,
  /** After a promotion: the resource at the other site from which this one inherits. */
  counterpart: maybe(nameSchema),
};

const preset = enumSchema("readOnly", "readWrite", "owner", "monitor", "cdc", "admin");

const DESIRED_GRANT = objectSchema({
  /** shop.*, shop.orders, *.* */
  scope: patternSchema(/^[^.]+\.[^.]+$/, "a scope such as shop.* or shop.orders"),
  privileges: maybe(listSchema(patternSchema(/^[A-Za-z][A-Za-z_ ]*$/, "the name of a privilege"))),
  preset: maybe(preset),
  grantOption: maybe(booleanSchema),
});
export type DesiredGrant = InferMessage<typeof DESIRED_GRANT>;
export type GrantPreset = NonNullable<DesiredGrant["preset"]>;

/** 0 means no limit. */
const ACCOUNT_LIMITS = objectSchema({
  connections: countSchema,
  queriesPerHour: countSchema,
  updatesPerHour: countSchema,
  connectionsPerHour: countSchema,
});
export type AccountLimits = InferMessage<typeof ACCOUNT_LIMITS>;

/**
 * How an account reads the binary log (docs/adr/0151). `keep` and `keepWhileUsed` mean `gateway`, except that an
 * account which already has direct access without having chosen it also keeps that.
 */
export const BINLOG_ACCESS = enumSchema("direct", "gateway", "keep", "keepWhileUsed");
export type BinlogAccess = InferMessage<typeof BINLOG_ACCESS>;

export const USER_DECLARATION = objectSchema({
  ...OWNED_OBJECT,
  hosts: pipe(
    listSchema(nameSchema),
    check((hosts) => hosts.length > 0, "must list at least one host"),
  ),
  /** The stored hashes of the password and of an optional secondary password. */
  hashes: passwordHashesSchema(0),
  require: enumSchema("none", "ssl", "x509"),
  /**
   * With x509: the required certificate subject, "/CN=…". By default any certificate from the cluster's CA
   * is accepted.
   */
  subject: maybe(patternSchema(/^\/CN=[A-Za-z0-9_.$-]+$/, "a subject such as /CN=name")),
  /** The password is not rotated automatically, so the policy's lifetime applies. */
  expires: trueOrAbsentSchema,
  grants: listSchema(DESIRED_GRANT),
  /** Role names, all with host %. */
  roles: listSchema(nameSchema),
  limits: ACCOUNT_LIMITS,
  sessionLimits: maybe(ACCOUNT_SESSION_LIMITS_SCHEMA),
  locked: booleanSchema,
  /** The encrypted login for replica clusters (docs/adr/0058). If absent, the stored one is kept. */
  sealedLogin: maybe(nameSchema),
  /** The cluster allows the resource's namespace but does not trust it (api/mysql/grantRules.ts). */
  isTenant: trueOrAbsentSchema,
  /** If absent, the account and the admin preset can stream directly. */
  binlogAccess: maybe(BINLOG_ACCESS),
  compromisedAt,
});

const DESIRED_USER = pipe(
  USER_DECLARATION,
  check(
    ({ present, hashes: known }) => !present || known.length > 0,
    ({ input }) => `(${input.owner}) has no password`,
  ),
);
export type DesiredUser = InferMessage<typeof DESIRED_USER>;

export const DESIRED_DATABASE = objectSchema({
  ...OWNED_OBJECT,
  /** If absent, a new database uses the server's default and an existing one is unchanged. */
  charset: maybe(nameSchema),
  collation: maybe(nameSchema),
  /** Whether new tables are encrypted. Defaults to the server's setting. */
  encrypted: maybe(booleanSchema),
  readOnly: booleanSchema,
});
export type DesiredDatabase = InferMessage<typeof DESIRED_DATABASE>;

/** A resource in a namespace of `to` inherits from its namesake in any namespace that is not in `notFrom`. */
const ACCOUNT_HANDOVER = objectSchema({ to: listSchema(nameSchema), notFrom: listSchema(nameSchema) });
export type AccountHandover = InferMessage<typeof ACCOUNT_HANDOVER>;

/** The complete desired state. Accounts and databases that it does not list are not modified. */
export const DESIRED_ACCOUNTS_SCHEMA = objectSchema({
  clusterId: nameSchema,
  /** Identifies this document. The report says which revision is being applied. */
  revision: nameSchema,
  users: listSchema(DESIRED_USER),
  /**
   * Users whose password is unknown, for example because its Secret is missing. Their existing accounts keep
   * their passwords and certificate subjects, and follow the rest of the declaration. No account is created or
   * adopted. They are reported with `users`.
   */
  usersWithoutPassword: maybe(listSchema(USER_DECLARATION)),
  databases: listSchema(DESIRED_DATABASE),
  handover: maybe(ACCOUNT_HANDOVER),
  policy: maybe(PASSWORD_POLICY),
  /** MySQL Router may accept plain-text logins, and has to know which accounts require TLS. */
  behindRouter: trueOrAbsentSchema,
  logins: maybe(listSchema(DESIRED_LOGIN)),
  secrets: maybe(listSchema(DESIRED_SECRET)),
});
export type DesiredAccounts = InferMessage<typeof DESIRED_ACCOUNTS_SCHEMA>;
