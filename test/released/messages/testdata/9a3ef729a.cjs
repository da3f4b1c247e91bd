var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __hasOwnProp = Object.prototype.hasOwnProperty;
var __export = (target, all) => {
  for (var name in all)
    __defProp(target, name, { get: all[name], enumerable: true });
};
var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};
var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);

// <stdin>
var stdin_exports = {};
__export(stdin_exports, {
  ACCOUNTS_INSPECTION_REQUEST_SCHEMA: () => ACCOUNTS_INSPECTION_REQUEST_SCHEMA,
  ACCOUNTS_INSPECTION_SCHEMA: () => ACCOUNTS_INSPECTION_SCHEMA,
  ACCOUNTS_REPORT_SCHEMA: () => ACCOUNTS_REPORT_SCHEMA,
  ACCOUNT_FINGERPRINT_SCHEMA: () => ACCOUNT_FINGERPRINT_SCHEMA,
  ACCOUNT_SESSION_LIMITS_SCHEMA: () => ACCOUNT_SESSION_LIMITS_SCHEMA,
  AGENT_ROUTE_SCHEMA: () => AGENT_ROUTE_SCHEMA,
  AGENT_UPDATE_RESPONSE_SCHEMA: () => AGENT_UPDATE_RESPONSE_SCHEMA,
  ARCHIVE_STATE_SCHEMA: () => ARCHIVE_STATE_SCHEMA,
  BINLOG_ACCESS: () => BINLOG_ACCESS,
  BINLOG_ACCOUNTS_SCHEMA: () => BINLOG_ACCOUNTS_SCHEMA,
  CHECKSUM_REQUEST_SCHEMA: () => CHECKSUM_REQUEST_SCHEMA,
  CHECKSUM_RESPONSE_SCHEMA: () => CHECKSUM_RESPONSE_SCHEMA,
  CLUSTER_INTENT_SCHEMA: () => CLUSTER_INTENT_SCHEMA,
  CLUSTER_SESSION_LIMITS_SCHEMA: () => CLUSTER_SESSION_LIMITS_SCHEMA,
  COPY_CORRUPTION_SCHEMA: () => COPY_CORRUPTION_SCHEMA,
  CORRUPTION_RECORD_SCHEMA: () => CORRUPTION_RECORD_SCHEMA,
  CORRUPTION_SCHEMA: () => CORRUPTION_SCHEMA,
  DEMOTION_NOTICE_SCHEMA: () => DEMOTION_NOTICE_SCHEMA,
  DESIRED_ACCOUNTS_SCHEMA: () => DESIRED_ACCOUNTS_SCHEMA,
  DESIRED_DATABASE: () => DESIRED_DATABASE,
  DISK_PROBE_SCHEMA: () => DISK_PROBE_SCHEMA,
  DRAIN_RESPONSE_SCHEMA: () => DRAIN_RESPONSE_SCHEMA,
  EXTERNAL_ROWS_SCHEMA: () => EXTERNAL_ROWS_SCHEMA,
  EXTERNAL_SERVER_STATE_SCHEMA: () => EXTERNAL_SERVER_STATE_SCHEMA,
  FORWARDED_DRAIN_REQUEST_SCHEMA: () => FORWARDED_DRAIN_REQUEST_SCHEMA,
  GROUP_MEMBER_REPORT_SCHEMA: () => GROUP_MEMBER_REPORT_SCHEMA,
  INTENT_RESPONSE_SCHEMA: () => INTENT_RESPONSE_SCHEMA,
  IN_PLACE_REBUILD_REQUEST_SCHEMA: () => IN_PLACE_REBUILD_REQUEST_SCHEMA,
  IN_PLACE_RESTORE_REQUEST_SCHEMA: () => IN_PLACE_RESTORE_REQUEST_SCHEMA,
  IN_PLACE_RESTORE_RESPONSE_SCHEMA: () => IN_PLACE_RESTORE_RESPONSE_SCHEMA,
  JOB_PROGRESS_SCHEMA: () => JOB_PROGRESS_SCHEMA,
  KILL_REQUEST_SCHEMA: () => KILL_REQUEST_SCHEMA,
  KILL_RESPONSE_SCHEMA: () => KILL_RESPONSE_SCHEMA,
  LINK_FEED_STATUS_SCHEMA: () => LINK_FEED_STATUS_SCHEMA,
  LINK_QUERY_SCHEMA: () => LINK_QUERY_SCHEMA,
  MEMBER_LOAD_SCHEMA: () => MEMBER_LOAD_SCHEMA,
  MEMBER_STATUS_SCHEMA: () => MEMBER_STATUS_SCHEMA,
  MEMORY_SUSPECT_SCHEMA: () => MEMORY_SUSPECT_SCHEMA,
  PASSWORDS_REQUEST_SCHEMA: () => PASSWORDS_REQUEST_SCHEMA,
  PASSWORDS_RESPONSE_SCHEMA: () => PASSWORDS_RESPONSE_SCHEMA,
  PASSWORD_POLICY: () => PASSWORD_POLICY,
  PRIMARY_ADDRESSES_SCHEMA: () => PRIMARY_ADDRESSES_SCHEMA,
  PUBLISH_REQUEST_SCHEMA: () => PUBLISH_REQUEST_SCHEMA,
  QUORUM_RECOVERY_PLAN_SCHEMA: () => QUORUM_RECOVERY_PLAN_SCHEMA,
  QUORUM_RECOVERY_REQUEST_SCHEMA: () => QUORUM_RECOVERY_REQUEST_SCHEMA,
  QUORUM_RECOVERY_RESULT_SCHEMA: () => QUORUM_RECOVERY_RESULT_SCHEMA,
  RAFT_MESSAGE_SCHEMAS: () => RAFT_MESSAGE_SCHEMAS,
  READ_SERVICES_REQUEST_SCHEMA: () => READ_SERVICES_REQUEST_SCHEMA,
  READ_SERVICES_RESPONSE_SCHEMA: () => READ_SERVICES_RESPONSE_SCHEMA,
  RECORD_ANNOTATION_SCHEMA: () => RECORD_ANNOTATION_SCHEMA,
  REMOTE_PRIMARY_STATE_SCHEMA: () => REMOTE_PRIMARY_STATE_SCHEMA,
  REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA: () => REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA,
  ROOT_BLOCKER_SCHEMA: () => ROOT_BLOCKER_SCHEMA,
  SCHEMA_CHECK_RESULT_SCHEMA: () => SCHEMA_CHECK_RESULT_SCHEMA,
  SERVICE_PROBE_REQUEST_SCHEMA: () => SERVICE_PROBE_REQUEST_SCHEMA,
  SERVICE_PROBE_RESPONSE_SCHEMA: () => SERVICE_PROBE_RESPONSE_SCHEMA,
  SESSION_LIST_SCHEMA: () => SESSION_LIST_SCHEMA,
  SITE_STATUS_SCHEMA: () => SITE_STATUS_SCHEMA,
  SOURCE_CLUSTER_INTENT_SCHEMA: () => SOURCE_CLUSTER_INTENT_SCHEMA,
  SOURCE_WRITE_SCHEMA: () => SOURCE_WRITE_SCHEMA,
  STATEMENT_EXAMPLE_SCHEMA: () => STATEMENT_EXAMPLE_SCHEMA,
  SUSPECT_PAGE_SCHEMA: () => SUSPECT_PAGE_SCHEMA,
  SWITCHOVER_REQUEST_SCHEMA: () => SWITCHOVER_REQUEST_SCHEMA,
  SWITCHOVER_RESPONSE_SCHEMA: () => SWITCHOVER_RESPONSE_SCHEMA,
  TABLE_CHECKSUMS_REQUEST_SCHEMA: () => TABLE_CHECKSUMS_REQUEST_SCHEMA,
  TABLE_CHECKSUMS_RESPONSE_SCHEMA: () => TABLE_CHECKSUMS_RESPONSE_SCHEMA,
  TOP_STATEMENTS_SCHEMA: () => TOP_STATEMENTS_SCHEMA,
  TRANSACTION_SKIP_REQUEST_SCHEMA: () => TRANSACTION_SKIP_REQUEST_SCHEMA,
  UPGRADE_CHECK_RESPONSE_SCHEMA: () => UPGRADE_CHECK_RESPONSE_SCHEMA,
  USER_DECLARATION: () => USER_DECLARATION,
  VERIFICATION_REPORT_SCHEMA: () => VERIFICATION_REPORT_SCHEMA,
  VERIFICATION_REQUEST_SCHEMA: () => VERIFICATION_REQUEST_SCHEMA,
  WITHDRAWALS_RESPONSE_SCHEMA: () => WITHDRAWALS_RESPONSE_SCHEMA,
  WITHDRAWAL_SCHEMA: () => WITHDRAWAL_SCHEMA,
  WRITER_ROLE_REQUEST_SCHEMA: () => WRITER_ROLE_REQUEST_SCHEMA,
  WRITER_ROLE_RESPONSE_SCHEMA: () => WRITER_ROLE_RESPONSE_SCHEMA,
  WRITE_PROBE_SCHEMA: () => WRITE_PROBE_SCHEMA,
  parseWireMessage: () => parseWireMessage
});
module.exports = __toCommonJS(stdin_exports);

// api/wire/schema.ts
var import_valibot = require("valibot");

// api/mysql/gtid.ts
var UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
var TAG = /^[a-z_][a-z0-9_]{0,31}$/;
var INTERVAL = /^(\d+)(?:-(\d+))?$/;
function parseGtidSet(text) {
  const known = parseCache.get(text);
  if (known !== void 0) return known;
  const set = parse(text);
  if (parseCache.size >= MAX_CACHED_SETS) parseCache.clear();
  parseCache.set(text, set);
  return set;
}
function isGtidSetText(value) {
  try {
    return typeof value === "string" && parseGtidSet(value) !== void 0;
  } catch {
    return false;
  }
}
var MAX_CACHED_SETS = 64;
var parseCache = /* @__PURE__ */ new Map();
function parse(text) {
  const sets = /* @__PURE__ */ new Map();
  for (const part of text.toLowerCase().replace(/\s/g, "").split(",")) {
    if (part === "") continue;
    for (const [source, interval] of parsePart(part)) {
      const list = sets.get(source);
      if (list === void 0) sets.set(source, [interval]);
      else list.push(interval);
    }
  }
  return normalise(sets);
}
function parsePart(part) {
  const [uuid = "", ...items] = part.split(":");
  if (!UUID.test(uuid) || items.length === 0) throw new Error(`not a GTID set: "${part}"`);
  let source = uuid;
  return items.flatMap((item) => {
    const match = INTERVAL.exec(item);
    if (match === null && TAG.test(item)) {
      source = `${uuid}:${item}`;
      return [];
    }
    const first = Number(match?.[1]);
    const last = Number(match?.[2] ?? match?.[1]);
    if (match === null || first < 1 || !Number.isSafeInteger(last))
      throw new Error(`not a GTID interval: "${item}" in "${part}"`);
    return last < first ? [] : [[source, [first, last]]];
  });
}
function normalise(sets) {
  const out = /* @__PURE__ */ new Map();
  for (const [source, list] of [...sets].sort(([a], [b]) => a < b ? -1 : 1)) {
    const merged = mergeIntervals(list);
    if (merged.length > 0) out.set(source, merged);
  }
  return out;
}
function mergeIntervals(list) {
  const out = [];
  for (const [first, last] of [...list].sort((a, b) => a[0] - b[0])) {
    const previous = out.at(-1);
    if (previous !== void 0 && first <= previous[1] + 1)
      out[out.length - 1] = [previous[0], Math.max(previous[1], last)];
    else out.push([first, last]);
  }
  return out;
}

// utils/isJsonObject.ts
var isJsonObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

// api/wire/schema.ts
var import_valibot2 = require("valibot");
function parseWireMessage(schema, body) {
  if (!isJsonObject(body)) return "the message is not a JSON object";
  const { output, issues } = (0, import_valibot.safeParse)(schema, body, { abortEarly: true });
  return issues === void 0 ? output : formatIssue(issues[0]);
}
function formatIssue({ path, message }) {
  const names = (path ?? []).map(({ key }) => typeof key === "number" ? `[${key}]` : `.${String(key)}`);
  return `${names.join("").slice(1)} ${message}`;
}
var MAX_VALUE_LENGTH = 60;
function formatValue(value) {
  if (value === void 0) return "nothing";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === "object" && value !== null) return "an object";
  return JSON.stringify(typeof value === "string" ? value.slice(0, MAX_VALUE_LENGTH) : value);
}
var mustBeMessage = (expected) => ({ input }) => `must be ${expected}; got ${formatValue(input)}`;
var mustBeRedactedMessage = (expected) => ({ input }) => `must be ${expected}; got ${input === void 0 ? "nothing" : "an invalid value (redacted)"}`;
var stringSchema = (0, import_valibot.string)(mustBeMessage("a string"));
var booleanSchema = (0, import_valibot.boolean)(mustBeMessage("true or false"));
var nameSchema = (0, import_valibot.custom)(
  (value) => typeof value === "string" && value !== "",
  mustBeMessage("a name")
);
var gtidSetSchema = (0, import_valibot.custom)(isGtidSetText, mustBeMessage("a set of GTIDs"));
var countSchema = (0, import_valibot.custom)(
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
  mustBeMessage("a whole number, 0 or more")
);
var positiveIntegerSchema = (0, import_valibot.custom)(
  (value) => Number.isSafeInteger(value) && Number(value) > 0,
  mustBeMessage("a whole number above 0")
);
var numberSchema = (0, import_valibot.custom)(Number.isFinite, mustBeMessage("a number"));
var formatAlternatives = (values) => [values.slice(0, -1).join(", "), ...values.slice(-1)].join(" or ");
var enumSchema = (...values) => (0, import_valibot.picklist)(values, mustBeMessage(formatAlternatives(values)));
var openEnumSchema = () => (0, import_valibot.custom)((value) => typeof value === "string", mustBeMessage("a string"));
var patternSchema = (pattern, expected) => (0, import_valibot.custom)((value) => typeof value === "string" && pattern.test(value), mustBeMessage(expected));
var uuidSchema = patternSchema(/^[0-9a-f-]{36}$/i, "a UUID");
var secretSchema = (isValid, expected) => (0, import_valibot.custom)(isValid, mustBeRedactedMessage(expected));
var truncatedStringSchema = (limit) => (0, import_valibot.pipe)(
  stringSchema,
  (0, import_valibot.transform)((long) => long.slice(0, limit))
);
var listSchema = (item) => (0, import_valibot.array)(item, mustBeMessage("a list"));
var boundedListSchema = (item, limit) => (0, import_valibot.pipe)(listSchema(item), (0, import_valibot.maxLength)(limit, mustBeMessage(`a list of at most ${limit} items`)));
var mapSchema = (value) => (0, import_valibot.pipe)((0, import_valibot.custom)(isJsonObject, mustBeMessage("a map")), (0, import_valibot.record)((0, import_valibot.string)(), value));
var objectSchema = (entries) => (0, import_valibot.object)(entries, (issue) => {
  const missing = issue.path?.[0].key;
  const schema = missing === void 0 ? void 0 : entries[String(missing)];
  return schema === void 0 ? mustBeMessage("an object")(issue) : describeMissingField(schema, issue);
});
function describeMissingField(schema, issue) {
  const { message } = schema;
  return typeof message === "function" ? String(message({ ...issue, path: void 0 })) : mustBeMessage("present")(issue);
}
var trueOrAbsentSchema = (0, import_valibot.optional)(
  (0, import_valibot.pipe)(
    booleanSchema,
    (0, import_valibot.transform)((value) => value || void 0)
  )
);

// api/wire/passwords.ts
var isPasswordHash = (value) => typeof value === "string" && /^\$A\$005\$[./A-Za-z0-9]{63}$/.test(value);
var MAX_HASHES = 2;
var passwordHashesSchema = (minCount) => secretSchema(
  (value) => Array.isArray(value) && value.length >= minCount && value.length <= MAX_HASHES && value.every(isPasswordHash),
  `${minCount} to ${MAX_HASHES} password hashes`
);
var PASSWORDS_REQUEST_SCHEMA = objectSchema({
  clusterId: nameSchema,
  /** The keys are the hashes in DesiredUser. */
  passwords: secretSchema(
    (value) => typeof value === "object" && value !== null && Object.entries(value).every(([hash, password]) => isPasswordHash(hash) && typeof password === "string"),
    "a map from hashes to passwords"
  )
});
var PASSWORDS_RESPONSE_SCHEMA = objectSchema({
  /** Identifies the agent process, which keeps the passwords only in memory. */
  since: stringSchema,
  /** The number of passwords that the agent now has. */
  known: countSchema
});

// api/wire/users.ts
var import_valibot3 = require("valibot");

// api/wire/sessionLimits.ts
var TIME_LIMIT_NAMES = ["statementTime", "idleTransaction"];
var SESSION_LIMIT_NAMES = [...TIME_LIMIT_NAMES, "ddlQueue", "replicationBlock"];
var COMMON_LIMITS = {
  statementTime: (0, import_valibot2.optional)(countSchema),
  idleTransaction: (0, import_valibot2.optional)(countSchema),
  reportOnly: (0, import_valibot2.optional)(listSchema(enumSchema(...SESSION_LIMIT_NAMES)))
};
var CLUSTER_SESSION_LIMITS_SCHEMA = objectSchema({
  ...COMMON_LIMITS,
  ddlQueue: (0, import_valibot2.optional)(countSchema),
  replicationBlock: (0, import_valibot2.optional)(countSchema),
  exemptAccounts: (0, import_valibot2.optional)(listSchema(nameSchema))
});
var ACCOUNT_SESSION_LIMITS_SCHEMA = objectSchema({
  ...COMMON_LIMITS,
  exempt: trueOrAbsentSchema,
  /** The account's namespace is not trusted, so the cluster's limits apply as well. */
  isTenant: trueOrAbsentSchema
});

// api/wire/users.ts
var compromisedAt = (0, import_valibot2.optional)(nameSchema);
var DESIRED_LOGIN = objectSchema({
  /** "Secret shop-app" */
  owner: nameSchema,
  name: nameSchema,
  /** The password hashes, as for a user. */
  hashes: passwordHashesSchema(1),
  compromisedAt
});
var PASSWORD_POLICY = objectSchema({
  minLength: (0, import_valibot2.optional)(countSchema),
  history: (0, import_valibot2.optional)(countSchema),
  reuseDays: (0, import_valibot2.optional)(countSchema),
  lifetimeDays: (0, import_valibot2.optional)(countSchema),
  failedLogins: (0, import_valibot2.optional)(countSchema),
  lockDays: (0, import_valibot2.optional)(countSchema)
});
var OWNED_OBJECT = {
  /** The resource's "namespace/name", which is recorded in MySQL as the owner. */
  owner: nameSchema,
  name: nameSchema,
  /** If false, the account or database is dropped, provided that this owner created it. */
  present: booleanSchema,
  /** Whether to take over an existing account or database. */
  adopt: booleanSchema,
  /** After a promotion: the resource at the other site from which this one inherits. */
  counterpart: (0, import_valibot2.optional)(nameSchema)
};
var preset = enumSchema("readOnly", "readWrite", "owner", "monitor", "cdc", "admin");
var DESIRED_GRANT = objectSchema({
  /** shop.*, shop.orders, *.* */
  scope: patternSchema(/^[^.]+\.[^.]+$/, "a scope such as shop.* or shop.orders"),
  privileges: (0, import_valibot2.optional)(listSchema(patternSchema(/^[A-Za-z][A-Za-z_ ]*$/, "the name of a privilege"))),
  preset: (0, import_valibot2.optional)(preset),
  grantOption: (0, import_valibot2.optional)(booleanSchema)
});
var ACCOUNT_LIMITS = objectSchema({
  connections: countSchema,
  queriesPerHour: countSchema,
  updatesPerHour: countSchema,
  connectionsPerHour: countSchema
});
var BINLOG_ACCESS = enumSchema("direct", "gateway", "keep", "keepWhileUsed");
var USER_DECLARATION = objectSchema({
  ...OWNED_OBJECT,
  hosts: (0, import_valibot3.pipe)(
    listSchema(nameSchema),
    (0, import_valibot3.check)((hosts) => hosts.length > 0, "must list at least one host")
  ),
  /** The stored hashes of the password and of an optional secondary password. */
  hashes: passwordHashesSchema(0),
  require: enumSchema("none", "ssl", "x509"),
  /**
   * With x509: the required certificate subject, "/CN=…". By default any certificate from the cluster's CA
   * is accepted.
   */
  subject: (0, import_valibot2.optional)(patternSchema(/^\/CN=[A-Za-z0-9_.$-]+$/, "a subject such as /CN=name")),
  /** The password is not rotated automatically, so the policy's lifetime applies. */
  expires: trueOrAbsentSchema,
  grants: listSchema(DESIRED_GRANT),
  /** Role names, all with host %. */
  roles: listSchema(nameSchema),
  limits: ACCOUNT_LIMITS,
  sessionLimits: (0, import_valibot2.optional)(ACCOUNT_SESSION_LIMITS_SCHEMA),
  locked: booleanSchema,
  /** The encrypted login for replica clusters (docs/adr/0058). If absent, the stored one is kept. */
  sealedLogin: (0, import_valibot2.optional)(nameSchema),
  /** The cluster allows the resource's namespace but does not trust it (api/mysql/grantRules.ts). */
  isTenant: trueOrAbsentSchema,
  /** If absent, the account and the admin preset can stream directly. */
  binlogAccess: (0, import_valibot2.optional)(BINLOG_ACCESS),
  compromisedAt
});
var DESIRED_USER = (0, import_valibot3.pipe)(
  USER_DECLARATION,
  (0, import_valibot3.check)(
    ({ present, hashes: known }) => !present || known.length > 0,
    ({ input }) => `(${input.owner}) has no password`
  )
);
var DESIRED_DATABASE = objectSchema({
  ...OWNED_OBJECT,
  /** If absent, a new database uses the server's default and an existing one is unchanged. */
  charset: (0, import_valibot2.optional)(nameSchema),
  collation: (0, import_valibot2.optional)(nameSchema),
  /** Whether new tables are encrypted. Defaults to the server's setting. */
  encrypted: (0, import_valibot2.optional)(booleanSchema),
  readOnly: booleanSchema
});
var ACCOUNT_HANDOVER = objectSchema({ to: listSchema(nameSchema), notFrom: listSchema(nameSchema) });
var DESIRED_ACCOUNTS_SCHEMA = objectSchema({
  clusterId: nameSchema,
  /** Identifies this document. The report says which revision is being applied. */
  revision: nameSchema,
  users: listSchema(DESIRED_USER),
  /**
   * Users whose password is unknown, for example because its Secret is missing. Their existing accounts keep
   * their passwords and certificate subjects, and follow the rest of the declaration. No account is created or
   * adopted. They are reported with `users`.
   */
  usersWithoutPassword: (0, import_valibot2.optional)(listSchema(USER_DECLARATION)),
  databases: listSchema(DESIRED_DATABASE),
  handover: (0, import_valibot2.optional)(ACCOUNT_HANDOVER),
  policy: (0, import_valibot2.optional)(PASSWORD_POLICY),
  /** MySQL Router may accept plain-text logins, and has to know which accounts require TLS. */
  behindRouter: trueOrAbsentSchema,
  logins: (0, import_valibot2.optional)(listSchema(DESIRED_LOGIN))
});

// api/wire/accountsInspection.ts
var ACCOUNTS_INSPECTION_REQUEST_SCHEMA = objectSchema({
  clusterId: nameSchema,
  /** Their passwords and certificate subjects are not compared. */
  users: listSchema(USER_DECLARATION),
  databases: listSchema(DESIRED_DATABASE),
  /** The names in `users` that some declared user has as a role. */
  roles: (0, import_valibot2.optional)(listSchema(nameSchema)),
  policy: (0, import_valibot2.optional)(PASSWORD_POLICY),
  withInventory: trueOrAbsentSchema
});
var boundedName = truncatedStringSchema(317);
var INSPECTED_OBJECT = objectSchema({
  /** The owner in the request. */
  owner: stringSchema,
  /** The resource that MySQL records as the owner, if any. */
  recordedOwner: (0, import_valibot2.optional)(boundedName),
  /** What applying the declaration would change. */
  changes: (0, import_valibot2.optional)(truncatedStringSchema(1024)),
  /** The account's password hashes. Absent if Porpoise did not set them, or if the password has expired. */
  hashes: (0, import_valibot2.optional)(passwordHashesSchema(1)),
  /** The certificate subject that the account requires. */
  subject: (0, import_valibot2.optional)(boundedName),
  sealedLogin: (0, import_valibot2.optional)(stringSchema)
});
var ACCOUNT_INVENTORY = objectSchema({
  /** The names of all accounts and databases that have a recorded owner. */
  accounts: listSchema(boundedName),
  databases: listSchema(boundedName),
  /** The cluster's own Secrets whose login MySQL does not accept. */
  rejectedSecrets: listSchema(enumSchema("app", "root"))
});
var ACCOUNTS_INSPECTION_SCHEMA = objectSchema({
  /** This member already accepted writes when the inspection began, so no later change can be replicated. */
  isWritable: booleanSchema,
  /** Accounts and databases that do not exist are omitted. */
  users: listSchema(INSPECTED_OBJECT),
  databases: listSchema(INSPECTED_OBJECT),
  inventory: (0, import_valibot2.optional)(ACCOUNT_INVENTORY)
});

// api/wire/accountsReport.ts
var import_valibot4 = require("valibot");
var MAX_TEXT_LENGTH = 1024;
var MAX_REPORTED_ITEMS = 32;
var boundedText = truncatedStringSchema(MAX_TEXT_LENGTH);
var boundedList = (0, import_valibot4.pipe)(
  (0, import_valibot4.array)(boundedText),
  (0, import_valibot4.transform)((items) => items.slice(0, MAX_REPORTED_ITEMS))
);
var DECLARED_STATE = objectSchema({
  owner: stringSchema,
  /**
   * `applied`: MySQL matches the declaration, apart from `waitingGrants`. `absent`: it does not exist in MySQL,
   * apart from the locked accounts in `keptDefiners`. `blocked`: another session holds a lock, `why` names that
   * session, and the agent retries. `refused`: `why` gives the problem.
   */
  state: enumSchema("applied", "absent", "blocked", "refused"),
  /** An error message from MySQL or from the agent. */
  why: (0, import_valibot2.optional)(boundedText),
  /** For a user: the desired passwords are set on every host, even if something else was rejected. */
  hasPasswords: trueOrAbsentSchema,
  /** For a user: none of its accounts can log in, even if something else was rejected. */
  isLocked: trueOrAbsentSchema,
  /** For a user: its sessions have been ended for the declared `compromisedAt`. */
  hasEndedSessions: trueOrAbsentSchema,
  /** For a user: the hosts for which the account exists. */
  hosts: (0, import_valibot2.optional)(boundedList),
  /** For a user: the grants whose table does not exist yet, such as "SELECT on app.orders". */
  waitingGrants: (0, import_valibot2.optional)(boundedList),
  /** For a user: the revocations that wait for a grant to succeed, such as "INSERT on app.*". */
  delayedRevocations: (0, import_valibot2.optional)(boundedList),
  /**
   * For a user: the objects whose definer is one of its accounts that is no longer declared, such as
   * "trigger app.audit (migrator@%)". The agent drops such an account when it defines nothing.
   */
  keptDefiners: (0, import_valibot2.optional)(boundedList),
  /** For a user: the objects that it defines and cannot run, such as "event app.purge (needs EVENT on app.*)". */
  brokenObjects: (0, import_valibot2.optional)(boundedList),
  /** The most recent manual change in MySQL that the agent reverted, and when (RFC 3339). */
  corrected: (0, import_valibot2.optional)(objectSchema({ at: boundedText, what: boundedText }))
});
var states = (0, import_valibot4.pipe)(
  (0, import_valibot4.array)((0, import_valibot4.fallback)((0, import_valibot2.optional)(DECLARED_STATE), void 0)),
  (0, import_valibot4.transform)((entries) => entries.filter((entry) => entry !== void 0))
);
var ACCOUNTS_REPORT_SCHEMA = objectSchema({
  /** The revision of the document that is being applied. Absent if this agent has none. */
  revision: (0, import_valibot2.optional)(boundedText),
  /** Whether the whole document has been compared with MySQL since it arrived. */
  isComplete: booleanSchema,
  /** What prevents the document from being applied, as a phrase that follows "Waiting for". */
  waitsFor: (0, import_valibot2.optional)(boundedText),
  users: states,
  databases: states
});

// api/wire/agentUpdate.ts
var AGENT_UPDATE_RESPONSE_SCHEMA = objectSchema({
  /** Hex SHA-256 of the bundle that is now in place. */
  sha256: stringSchema,
  /** False if the agent is already running this bundle. */
  restarts: booleanSchema,
  /** The instance that took over as primary first. Absent if this member was not the primary. */
  transferredTo: (0, import_valibot2.optional)(stringSchema)
});

// api/wire/archiveState.ts
var import_valibot5 = require("valibot");
var MAX_PROBLEM_LENGTH = 1e3;
var MAX_REQUEST_LENGTH = 64;
var timestampSchema = (0, import_valibot5.custom)(
  (value) => typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value) && !Number.isNaN(Date.parse(value)),
  mustBeMessage("a timestamp")
);
var FORK_CAUSES = ["diverged", "unverified"];
var ARCHIVE_GAP = objectSchema({
  gtids: stringSchema,
  /** The last archived time before the gap. Absent if nothing had been archived. */
  after: (0, import_valibot2.optional)(timestampSchema),
  /** When archiving resumed. */
  until: timestampSchema,
  /** The number of the first segment after the gap. */
  number: countSchema,
  /**
   * Marks a hole: the segments from this number up to `number` were archived, but are missing or damaged. A hole
   * is never recorded in a segment, because it ends when its objects are put back.
   */
  firstMissing: (0, import_valibot2.optional)(countSchema),
  /** No transactions are missing, but the key of the later segments does not open the earlier ones. */
  isOtherKey: trueOrAbsentSchema,
  /** A new timeline starts at `until`. Only a backup that began after that closes the gap. */
  fork: (0, import_valibot2.optional)(objectSchema({ timeline: countSchema, cause: enumSchema(...FORK_CAUSES) }))
});
var ARCHIVE_STATE_SCHEMA = objectSchema({
  /** The start and end of the continuous recovery window. Absent if there is none yet. */
  from: (0, import_valibot2.optional)(timestampSchema),
  to: (0, import_valibot2.optional)(timestampSchema),
  /** When this state was recorded. */
  at: timestampSchema,
  /** The commit time of the newest archived transaction. Nothing changed between then and `to`. */
  lastCommit: (0, import_valibot2.optional)(timestampSchema),
  /** The transactions that the archiver no longer needs to read. Releases up to 0.3.0 omit this. */
  gtids: (0, import_valibot5.fallback)((0, import_valibot2.optional)(gtidSetSchema), void 0),
  /** The total size of all segments. */
  bytes: (0, import_valibot5.fallback)(numberSchema, 0),
  /** Why archiving has stopped. Absent while it is working. */
  problem: (0, import_valibot5.fallback)(
    (0, import_valibot2.optional)(
      (0, import_valibot5.pipe)(
        truncatedStringSchema(MAX_PROBLEM_LENGTH),
        (0, import_valibot5.transform)((reason) => reason || void 0)
      )
    ),
    void 0
  ),
  /** The most recent gap that no backup bridges. */
  gap: (0, import_valibot5.fallback)((0, import_valibot2.optional)(ARCHIVE_GAP), void 0),
  /** The most recent hole that makes part of the `keep` period unrestorable, even if a backup bridges it. */
  hole: (0, import_valibot5.fallback)((0, import_valibot2.optional)(ARCHIVE_GAP), void 0),
  /** The newest backup, if the archiver has not been given its key and no gap explains that. */
  backupWithOtherKey: (0, import_valibot5.fallback)((0, import_valibot2.optional)(truncatedStringSchema(MAX_PROBLEM_LENGTH)), void 0),
  /** The archive is much longer than `keep`: it starts at `since`, for the sake of this backup or folder. */
  overdue: (0, import_valibot5.fallback)(
    (0, import_valibot2.optional)(objectSchema({ since: timestampSchema, path: truncatedStringSchema(MAX_PROBLEM_LENGTH) })),
    void 0
  ),
  /** Identifies the archiver's request to delete segments, until the controller has answered (archiveHolds.ts). */
  pruneRequest: (0, import_valibot5.fallback)((0, import_valibot2.optional)(truncatedStringSchema(MAX_REQUEST_LENGTH)), void 0),
  /**
   * The paths of the backups that the recovery window needs, which must not be deleted. Absent if not known
   * yet.
   */
  needs: (0, import_valibot5.fallback)((0, import_valibot2.optional)(listSchema(stringSchema)), void 0),
  /**
   * When each timeline after the first started, oldest first. Absent if not known yet. Releases up to 0.4.0
   * omit this.
   */
  timelineStarts: (0, import_valibot5.fallback)((0, import_valibot2.optional)(listSchema(timestampSchema)), void 0)
});

// api/wire/binlogAccounts.ts
var BINLOG_ACCOUNTS_SCHEMA = objectSchema({
  /** The users that have a streaming account, and so need the gateway. */
  gateway: listSchema(stringSchema),
  /** The accounts that can stream without the gateway, other than Porpoise's own. */
  direct: listSchema(
    objectSchema({
      user: stringSchema,
      host: stringSchema,
      reason: enumSchema("Declared", "Retained", "CreatedWithSql")
    })
  )
});

// api/wire/corruption.ts
var CORRUPTION_SCHEMA = objectSchema({
  /** When the member was marked (RFC 3339). */
  since: stringSchema,
  /**
   * The affected tables as `database.table`, or the name of a tablespace that does not belong to a single
   * table. It is empty until mysqld has started.
   */
  tables: listSchema(stringSchema),
  /** The IDs of the affected tablespaces, which a clone preserves. Release 0.5.0 reports only `tables`. */
  spaces: (0, import_valibot2.optional)(listSchema(countSchema))
});
var CORRUPTION_RECORD_SCHEMA = objectSchema({
  since: stringSchema,
  /** `table` is absent until a running mysqld has named the tablespace. */
  tablespaces: listSchema(objectSchema({ space: countSchema, table: (0, import_valibot2.optional)(stringSchema) })),
  /**
   * The tables of a donor that reported no tablespace IDs, until mysqld has looked them up. If the donor named
   * no table either, the list is empty and the mark lasts until the next clone.
   */
  inheritedTables: (0, import_valibot2.optional)(listSchema(stringSchema))
});
var SUSPECT_PAGE_SCHEMA = objectSchema({
  space: countSchema,
  /** Relative to the data directory. */
  file: truncatedStringSchema(1024),
  offset: countSchema,
  length: countSchema,
  sha256: truncatedStringSchema(64)
});
var COPY_CORRUPTION_SCHEMA = objectSchema({ suspectPage: (0, import_valibot2.optional)(SUSPECT_PAGE_SCHEMA) });

// api/wire/diskProbe.ts
var DISK_THROUGHPUT = objectSchema({ operationsPerSecond: numberSchema, bytesPerSecond: numberSchema });
var DISK_PROBE_SCHEMA = objectSchema({
  /** The median of the recent fsync probes. */
  fsyncMs: numberSchema,
  /** For how long the disk has been slow. Absent if it is not. */
  slowForMs: (0, import_valibot2.optional)(numberSchema),
  /** The highest throughput during those probes. Absent if the volume is not on a block device. */
  load: (0, import_valibot2.optional)(DISK_THROUGHPUT),
  /** The throughput during a write test in the last minute, and so a lower bound for the disk's capacity. */
  tested: (0, import_valibot2.optional)(DISK_THROUGHPUT)
});
var WRITE_PROBE_SCHEMA = objectSchema({
  /** The duration of the last commit, or the age of one that has taken longer. Absent if the last one failed. */
  latencyMs: (0, import_valibot2.optional)(numberSchema),
  /** The error, if consecutive probes have failed for a reason other than a lock. */
  error: (0, import_valibot2.optional)(stringSchema)
});
var MEMBER_LOAD_SCHEMA = objectSchema({
  /** Next to no rows have been read or changed for about ten seconds. */
  isIdle: booleanSchema,
  /** On a primary: how long recent commits waited for acknowledgements, on average. */
  ackWaitMs: (0, import_valibot2.optional)(numberSchema),
  /** While the member serves a clone: the mean of the fsync probes in the last second. */
  fsyncMs: (0, import_valibot2.optional)(numberSchema)
});

// api/wire/drain.ts
var DRAIN_RESPONSE_SCHEMA = objectSchema({ connections: countSchema });
var FORWARDED_DRAIN_REQUEST_SCHEMA = objectSchema({ address: nameSchema });

// api/wire/externalServer.ts
var MIGRATED_CHANGE_MARKER_SCHEMA = objectSchema({ id: stringSchema, object: (0, import_valibot2.optional)(stringSchema) });
var ACCOUNT_FINGERPRINT_SCHEMA = objectSchema({
  password: stringSchema,
  privileges: stringSchema,
  isLocked: booleanSchema,
  /** TLS requirements, limits, password options, grant options and default roles. */
  options: (0, import_valibot2.optional)(stringSchema)
});
var EXTERNAL_SERVER_STATE_SCHEMA = objectSchema({
  /** The transactions committed on all reachable endpoints. They are read after the read-only state. */
  gtids: gtidSetSchema,
  /** Whether a reachable endpoint accepts writes. */
  isWritable: booleanSchema,
  /**
   * What must happen before commits stop, as a phrase that follows "Waiting for". Absent if all are
   * read-only, and the user has accepted any risk of further writes.
   */
  open: (0, import_valibot2.optional)(stringSchema),
  /** Whether the endpoints are read-only for administrators too. */
  isSealed: booleanSchema,
  /** The accounts that can write despite `read_only`. */
  bypassers: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** Absent while the link is not streaming the binary log. */
  lastChange: (0, import_valibot2.optional)(MIGRATED_CHANGE_MARKER_SCHEMA),
  /** With the migration checks: the migrated accounts. One that the source has dropped has no fingerprint. */
  accounts: (0, import_valibot2.optional)(
    listSchema(objectSchema({ name: stringSchema, fingerprint: (0, import_valibot2.optional)(ACCOUNT_FINGERPRINT_SCHEMA) }))
  ),
  /** The agent reports these sentences in place of `accounts`, one for each account that has changed since the copy. */
  accountChanges: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** The blockers that the migration checks found. */
  obstacles: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** Their warnings, which do not block the migration. */
  notes: (0, import_valibot2.optional)(listSchema(stringSchema))
});

// api/wire/group.ts
var LAST_GROUP = objectSchema({ term: countSchema, view: countSchema, members: listSchema(nameSchema) });
var GROUP_REPORT_TYPE = "groupAccount";
var GROUP_MEMBER_REPORT_SCHEMA = objectSchema({
  type: (0, import_valibot2.literal)(GROUP_REPORT_TYPE),
  clusterId: stringSchema,
  from: nameSchema,
  /** The highest term that the member has seen. */
  term: countSchema,
  /** The member's state in the group (`GroupMembershipState` in agent/group/core/types.ts). */
  standing: enumSchema("down", "out", "joins", "in", "lost"),
  /** All transactions that the member has executed or received. Absent if unknown. */
  has: (0, import_valibot2.optional)(gtidSetSchema),
  /** The transactions in `has` that the member logged outside a group and that changed no data. */
  harmless: (0, import_valibot2.optional)(gtidSetSchema),
  /** The member's relay log has a transaction that it cannot apply, so it can neither join nor bootstrap. */
  cannotApply: trueOrAbsentSchema,
  /** The member has discarded its data in order to be cloned. */
  isCopying: trueOrAbsentSchema,
  /** The transactions purged from the member's binary logs. */
  purged: (0, import_valibot2.optional)(gtidSetSchema),
  /** The last group view that the member saw. */
  group: (0, import_valibot2.optional)(LAST_GROUP),
  /** The members that its group lists, in any state. */
  lists: (0, import_valibot2.optional)(listSchema(nameSchema)),
  /** The desired instances that have been online. Commits need a majority of them. */
  established: (0, import_valibot2.optional)(listSchema(nameSchema)),
  /** The member will leave the group as soon as no other member counts on it. */
  isLeaving: trueOrAbsentSchema,
  /** The server UUIDs of the members that must not leave the group yet. */
  countsOn: (0, import_valibot2.optional)(listSchema(stringSchema)),
  primary: (0, import_valibot2.optional)(nameSchema),
  /** The group is in multi-primary mode, which a joining member must know. */
  isMulti: trueOrAbsentSchema,
  /** The member accepts client writes. */
  writes: trueOrAbsentSchema,
  /** The member joined the group with replication credentials that have since been replaced. */
  isOutdated: trueOrAbsentSchema,
  /** The member is creating accounts or changing the group's mode. No member may join meanwhile. */
  isBusy: trueOrAbsentSchema,
  /** InnoDB has reported a corrupt page in the member's data. */
  isCorrupt: trueOrAbsentSchema,
  /** The member's data volume is full or does not respond, so the member may be about to leave. */
  hasDiskFault: trueOrAbsentSchema,
  /** The member's proposal to bootstrap a group. */
  asks: (0, import_valibot2.optional)(
    objectSchema({
      term: countSchema,
      /** The last group view that the proposer saw. */
      since: (0, import_valibot2.optional)(objectSchema({ term: countSchema, view: countSchema })),
      /** The members that must vote for the proposal. */
      needed: listSchema(nameSchema)
    })
  ),
  /** The member whose proposal this member has voted for. */
  agreedTo: (0, import_valibot2.optional)(nameSchema),
  /** The server UUID, by which Group Replication identifies the member. */
  serverUuid: (0, import_valibot2.optional)(stringSchema),
  /** The member is a primary that is stepping down, so the next change of primary is a switchover. */
  handsOver: trueOrAbsentSchema,
  serving: booleanSchema,
  lagMs: numberSchema,
  /** The member lags because its applier is waiting for a client's lock. */
  waitsForLock: trueOrAbsentSchema,
  address: stringSchema,
  /** The pod's node. */
  node: (0, import_valibot2.optional)(stringSchema),
  /** Absent for pods that were created before 0.6.0. */
  podUid: (0, import_valibot2.optional)(stringSchema)
});

// api/wire/intent.ts
var import_valibot6 = require("valibot");

// api/wire/sessions.ts
var SESSION_SCHEMA = objectSchema({
  /** The connection ID. IDs are per instance, and restart with mysqld. */
  id: countSchema,
  user: stringSchema,
  host: stringSchema,
  /** The command in the process list, such as Query, Sleep or Killed. */
  command: stringSchema,
  state: stringSchema,
  /** The time for which the statement has been running or the session has been idle. */
  seconds: countSchema,
  /** The start of the open InnoDB transaction, in Unix seconds. */
  transactionStartedAt: (0, import_valibot2.optional)(countSchema),
  /** The age of the transaction or statement. Absent if the session is idle and blocks no other. */
  ageSeconds: (0, import_valibot2.optional)(countSchema),
  digest: (0, import_valibot2.optional)(stringSchema),
  /** The start of the running statement or, in an idle transaction, of the last one. It contains literals. */
  statement: (0, import_valibot2.optional)(stringSchema),
  /** The lock that the session is waiting for, as a noun phrase without literals. */
  waitsFor: (0, import_valibot2.optional)(stringSchema),
  /** The ID of the session that it is waiting for. If there are several, the oldest. */
  blockedBy: (0, import_valibot2.optional)(countSchema),
  /** The level in the tree of lock waits. A session follows its blocker in the list. */
  depth: countSchema,
  /** The session belongs to Porpoise, replication or the server, and is never killed. */
  isProtected: booleanSchema
});
var SESSION_LIST_SCHEMA = objectSchema({
  /** When mysqld started, in Unix seconds. The IDs are valid only for this run. */
  serverStartedAt: countSchema,
  /** All client sessions, and the protected sessions that take part in a lock wait. */
  sessions: listSchema(SESSION_SCHEMA),
  /** False if performance_schema is off, so that digests and lock waits are unknown. */
  hasPerformanceSchema: booleanSchema
});
var SESSION_FILTER_SCHEMA = objectSchema({
  account: (0, import_valibot2.optional)(stringSchema),
  digestPrefix: (0, import_valibot2.optional)(stringSchema),
  minAgeSeconds: (0, import_valibot2.optional)(countSchema)
});
var KILL_REQUEST_SCHEMA = objectSchema({
  serverStartedAt: countSchema,
  /** The previewed sessions. */
  ids: listSchema(countSchema),
  /** Checked again, because a pooled connection may have moved on to other work since the preview. */
  filter: SESSION_FILTER_SCHEMA
});
var KILL_RESPONSE_SCHEMA = objectSchema({ killed: listSchema(countSchema) });
var ROOT_BLOCKER_SCHEMA = objectSchema({
  /** The number of client sessions that wait for it, directly or behind others. */
  waiting: countSchema,
  /** Names the lock and its holder. */
  description: stringSchema,
  /** Absent if the holder is unknown, protected or already killed. */
  killableId: (0, import_valibot2.optional)(countSchema)
});

// api/wire/site.ts
var DEMOTION_NOTICE_SCHEMA = objectSchema({ epoch: countSchema, writer: uuidSchema });
var SOURCE_CLUSTER_INTENT_SCHEMA = objectSchema({
  /** The source's cluster ID. Absent if not known yet. */
  clusterId: (0, import_valibot2.optional)(uuidSchema),
  /** The address of this cluster's link. Absent while there is none. */
  host: (0, import_valibot2.optional)(stringSchema),
  port: (0, import_valibot2.optional)(countSchema),
  /**
   * This cluster has no history yet and starts as a replica cluster. Otherwise it becomes one only by giving
   * up the writer role.
   */
  begins: (0, import_valibot2.optional)(booleanSchema),
  /** Set if this cluster has been demoted by a forced promotion. */
  deposed: (0, import_valibot2.optional)(DEMOTION_NOTICE_SCHEMA),
  delayMs: (0, import_valibot2.optional)(countSchema),
  /** The source is in another Kubernetes cluster, and the link connects to its primary. */
  isFar: (0, import_valibot2.optional)(booleanSchema),
  /** The link can read the source's archive. */
  hasArchive: (0, import_valibot2.optional)(booleanSchema),
  /** For an external server: the databases to replicate. Defaults to all. */
  databases: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** For an external server: the tables whose rows are not replicated, as `database.table`. */
  excludedTables: (0, import_valibot2.optional)(listSchema(stringSchema))
});
var TRANSACTION_SKIP_REQUEST_SCHEMA = objectSchema({
  do: (0, import_valibot2.literal)("skip"),
  /** Repeating a request with the same ID returns its progress. */
  id: stringSchema,
  gtid: gtidSetSchema,
  statements: listSchema(stringSchema),
  /** False once the operation is cancelled. */
  mayStart: booleanSchema
});
var TRANSACTION_SKIP_REPORT_SCHEMA = objectSchema({
  /** `executed` means that the GTID was committed, but not by this request on this leader. */
  state: enumSchema("waiting", "running", "committed", "executed", "rejected", "failed"),
  /** What it waits for, why it was rejected or failed, or the error of the transaction that it replaced. */
  detail: (0, import_valibot2.optional)(stringSchema)
});
var WRITER_ACTION = {
  pauseWrites: "close",
  resumeWrites: "reopen",
  transferWriterRole: "give",
  awaitGtids: "await",
  forcePromotion: "take",
  markExecuted: "note",
  rejoin: "return",
  queryExternal: "ask",
  cutOver: "cutOver",
  requestWriterRole: "want",
  awaitRemote: "far"
};
var WRITER_ROLE_REQUEST_SCHEMA = (0, import_valibot2.variant)("do", [
  /** Pauses writes for `forMs` and returns the committed transactions. */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.pauseWrites), forMs: countSchema }),
  /**
   * Resumes writes immediately. With `confirmedEpoch` it opens an unconfirmed leader, provided that its last
   * site row still has that epoch.
   */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.resumeWrites), confirmedEpoch: (0, import_valibot2.optional)(countSchema) }),
  /**
   * Records the other cluster as the writer. This cluster accepts no writes until it is named the writer
   * again. `own` holds the internal transactions that the other cluster's agents wrote while it was a
   * replica.
   */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.transferWriterRole), to: uuidSchema, own: (0, import_valibot2.optional)(gtidSetSchema) }),
  /** Waits until `gtids` are executed, and reports whether that made this cluster the writer. */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.awaitGtids), gtids: gtidSetSchema, forMs: countSchema }),
  /**
   * Applies what has been received, then becomes the writer in this epoch without the other cluster's
   * consent.
   */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.forcePromotion), epoch: countSchema }),
  /** Marks `gtids` as executed with empty transactions, as many as fit into `forMs`. */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.markExecuted), gtids: gtidSetSchema, forMs: countSchema }),
  /**
   * Sends the new writer's GTID sets to a forcibly demoted cluster, which discards its extra transactions and
   * replicates.
   */
  objectSchema({
    do: (0, import_valibot2.literal)(WRITER_ACTION.rejoin),
    gtids: gtidSetSchema,
    purged: gtidSetSchema,
    base: gtidSetSchema
  }),
  /** Queries the external source's state. With `check`, it also runs the migration checks. */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.queryExternal), check: booleanSchema }),
  /**
   * For `forMs`, becomes the writer as soon as the external source is read-only and fully replicated. 0
   * cancels.
   */
  objectSchema({
    do: (0, import_valibot2.literal)(WRITER_ACTION.cutOver),
    forMs: countSchema,
    acceptSourceWrites: (0, import_valibot2.optional)(booleanSchema)
  }),
  /** For `forMs`, requests the writer role from a remote cluster. 0 cancels. */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.requestWriterRole), forMs: countSchema }),
  /** Returns the remote cluster's equivalent of the response to `awaitGtids`. */
  objectSchema({ do: (0, import_valibot2.literal)(WRITER_ACTION.awaitRemote), gtids: gtidSetSchema, forMs: countSchema })
]);
var SITE_STATUS_SCHEMA = objectSchema({
  /** A value of `SITE_PHASE`, or one that a later release adds. */
  phase: stringSchema,
  /** The epoch of the last change of writer, or 0 if there was none. */
  epoch: countSchema,
  /** The writer's cluster ID. Absent if this cluster has never been paired. */
  writer: (0, import_valibot2.optional)(stringSchema),
  /** The ID of a third cluster to which `writer` has since passed the writer role. */
  successor: (0, import_valibot2.optional)(stringSchema),
  /** Whether the cluster is connected to its link and has applied everything received. */
  isCurrent: (0, import_valibot2.optional)(booleanSchema),
  /** The replication lag behind the writer. Absent if unknown. */
  lagMs: (0, import_valibot2.optional)(countSchema),
  /** The number of transactions received but not yet applied. */
  backlog: (0, import_valibot2.optional)(countSchema),
  /** The MySQL version that wrote the last binary log received from a source cluster. */
  sourceVersion: (0, import_valibot2.optional)(stringSchema),
  /** Why replication has stopped. */
  problem: (0, import_valibot2.optional)(stringSchema),
  /** The problem is a transaction that the applier cannot execute. */
  hasApplierError: (0, import_valibot2.optional)(booleanSchema),
  /** That transaction's GTID, if known. */
  failedGtid: (0, import_valibot2.optional)(gtidSetSchema),
  /** The problem is that the source has purged binary logs that this cluster needs. */
  isSourcePurged: (0, import_valibot2.optional)(booleanSchema),
  /** The session whose lock replication is waiting for. */
  blocker: (0, import_valibot2.optional)(ROOT_BLOCKER_SCHEMA),
  /** The leader rejects clients, because their locks delayed a promotion. */
  rejectsClients: (0, import_valibot2.optional)(booleanSchema),
  /** Transactions that the source is known to have and this cluster lacks. */
  missingGtids: (0, import_valibot2.optional)(gtidSetSchema),
  /** How long this leader has observed nothing arriving through the link. */
  silentMs: (0, import_valibot2.optional)(countSchema),
  /**
   * The cluster has everything that the source committed by this time (RFC 3339). Absent if this leader does
   * not know.
   */
  hasUntil: (0, import_valibot2.optional)(stringSchema),
  /** The most recent forced promotion of either cluster, and the writer that it replaced. */
  taken: (0, import_valibot2.optional)(objectSchema({ epoch: countSchema, former: stringSchema })),
  /** Describes the transactions that the cluster discarded when it rejoined. */
  givenUp: (0, import_valibot2.optional)(stringSchema),
  /**
   * Present while replicating from the archive. The cluster has everything committed by `until` (RFC 3339),
   * if known.
   */
  archive: (0, import_valibot2.optional)(objectSchema({ until: (0, import_valibot2.optional)(stringSchema) })),
  /** On a writer: the remote cluster's phase, whether it `asks` for the writer role, or why that is unknown. */
  far: (0, import_valibot2.optional)(
    objectSchema({ phase: (0, import_valibot2.optional)(stringSchema), asks: (0, import_valibot2.optional)(booleanSchema), problem: (0, import_valibot2.optional)(stringSchema) })
  )
});
var WRITER_ROLE_RESPONSE_SCHEMA = objectSchema({
  status: SITE_STATUS_SCHEMA,
  /** All committed transactions. */
  gtids: gtidSetSchema,
  /** For `awaitGtids`, `forcePromotion` and `markExecuted`: the number of transactions still missing. */
  missing: countSchema,
  /** The UUIDs under which its own cluster commits. */
  clusterUuids: (0, import_valibot2.optional)(listSchema(stringSchema)),
  purged: (0, import_valibot2.optional)(gtidSetSchema),
  /** The transactions that the cluster had at its last forced promotion. */
  base: (0, import_valibot2.optional)(gtidSetSchema),
  /**
   * For `rejoin`: the sets that the writer must mark as executed, in order, before this cluster can
   * replicate.
   */
  toNote: (0, import_valibot2.optional)(listSchema(gtidSetSchema)),
  /** For `rejoin`: the cluster's extra transactions cannot be undone, so it must be cloned. */
  needsCopy: (0, import_valibot2.optional)(booleanSchema),
  /** For `queryExternal` and `cutOver`: the external server's state. `missing` is then relative to that server. */
  outside: (0, import_valibot2.optional)(EXTERNAL_SERVER_STATE_SCHEMA),
  skip: (0, import_valibot2.optional)(TRANSACTION_SKIP_REPORT_SCHEMA),
  /** For `awaitRemote`: the remote cluster is requesting the writer role. */
  asks: (0, import_valibot2.optional)(booleanSchema)
});

// api/wire/intent.ts
var DESIRED_MEMBER = (0, import_valibot6.pipe)(
  objectSchema({
    /** Instance name, e.g. "shop-0". */
    name: nameSchema,
    /** A voter acknowledges commits and votes. A witness votes but holds no data. A learner only replicates. */
    role: enumSchema("voter", "witness", "learner"),
    /** A learner's pool, which is served by Service `<c>-<pool>`. */
    pool: (0, import_valibot2.optional)(nameSchema),
    /** A learner's replication delay. A delayed learner is not in `<c>-replicas`. */
    delayMs: (0, import_valibot2.optional)(
      (0, import_valibot6.pipe)(
        countSchema,
        (0, import_valibot6.transform)((ms) => ms || void 0)
      )
    )
  }),
  (0, import_valibot6.check)(
    ({ role, pool }) => role === "learner" || pool === void 0,
    "has a pool, which is for learners only"
  ),
  (0, import_valibot6.check)(
    ({ role, delayMs }) => role === "learner" || delayMs === void 0,
    "has a delayMs, which is for learners only"
  )
);
var findDuplicateName = (members2) => members2.find(({ name: one }, at) => members2.findIndex((other) => other.name === one) !== at)?.name;
var FENCED_INSTANCE = objectSchema({
  name: nameSchema,
  /** The user who requested the fence, for display. */
  by: stringSchema,
  /** RFC 3339. */
  since: stringSchema
});
var LOG_OUTPUT = objectSchema({
  slow: (0, import_valibot2.optional)(booleanSchema),
  /** Every statement. */
  general: (0, import_valibot2.optional)(booleanSchema),
  /** A subset of the general log: connects, disconnects, and statements that change more than rows. */
  audit: (0, import_valibot2.optional)(booleanSchema),
  /** The audit log also has all other statements of the sessions with these user names. */
  auditUsers: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** Prints statements with their literal values, which are omitted by default. */
  values: (0, import_valibot2.optional)(booleanSchema),
  /** Prints all of the pod's output as JSON. By default each line starts with the process name. */
  json: (0, import_valibot2.optional)(booleanSchema),
  /** MySQL's error log is not printed. */
  errorsOff: (0, import_valibot2.optional)(booleanSchema)
});
var BINLOG_SIZE_LIMIT = objectSchema({
  maxBytes: countSchema,
  /** Only these transactions may be purged by size. Absent if the cluster has no archive. */
  archived: (0, import_valibot2.optional)(gtidSetSchema)
});
var EARLY_PURGE = objectSchema({
  /** The usage of its volume from which a member purges the binary logs that nobody needs. */
  usedPercent: countSchema,
  /** Absent if the cluster has no archive. */
  archived: (0, import_valibot2.optional)(gtidSetSchema),
  /** The transactions that each replica cluster has, by a name for messages. */
  replicaClusters: mapSchema(gtidSetSchema)
});
var TIMING = objectSchema({
  heartbeatMs: countSchema,
  /** Upper part of the election timeout's range; see agent/raft/core/timing.ts. */
  electionTimeoutMs: countSchema
});
var CLUSTER_INTENT_SCHEMA = objectSchema({
  /**
   * The MySQLCluster's creation time in milliseconds. It is needed because a cluster recreated on retained
   * volumes restarts at generation 1.
   */
  epoch: countSchema,
  /** metadata.generation of the MySQLCluster. */
  generation: countSchema,
  /** The UUID that the controller generated for this cluster. It is also the GTID source of the barriers. */
  clusterId: uuidSchema,
  /** All desired members, including at least one voter. */
  members: (0, import_valibot6.pipe)(
    listSchema(DESIRED_MEMBER),
    (0, import_valibot6.check)((members2) => members2.some(({ role }) => role === "voter"), "has no voter"),
    (0, import_valibot6.check)(
      (members2) => findDuplicateName(members2) === void 0,
      ({ input }) => `names ${findDuplicateName(input)} twice`
    )
  ),
  /** The cluster's IDs before quorum recoveries, oldest first. */
  formerClusterIds: listSchema(uuidSchema),
  /**
   * The ID that a data swap gives the cluster if it commits. It is sent with `stopped`. A later intent that does
   * not name this ID revokes it.
   */
  pendingClusterId: (0, import_valibot2.optional)(uuidSchema),
  /** The pending IDs that were never committed, oldest first. Each agent maintains this list on its volume. */
  revokedClusterIds: (0, import_valibot2.optional)(listSchema(uuidSchema)),
  /** True once the controller has seen the cluster with a primary: never bootstrap it again. */
  initialised: booleanSchema,
  timing: TIMING,
  /** `spec.failover.auto`. If false, only TimeoutNow or a command starts an election. */
  autoFailover: booleanSchema,
  /** `spec.failover.onDivergence: rebuild`. By default a diverged replica waits for an administrator. */
  rebuildDiverged: (0, import_valibot2.optional)(booleanSchema),
  /** `spec.failover.durability: process`. By default a voter flushes before it acknowledges. */
  durability: (0, import_valibot2.optional)(enumSchema("process")),
  /** `spec.failover.catchUpDelay`. By default the leader adapts the delay to the write load. */
  catchUpDelayMs: (0, import_valibot2.optional)(countSchema),
  /** `spec.failover.drainDelay`. If absent, the agent's default applies. */
  drainDelayMs: (0, import_valibot2.optional)(countSchema),
  /** `spec.bootstrap.restore`: only a member with the restored data may bootstrap the cluster. */
  restored: (0, import_valibot2.optional)(booleanSchema),
  /** `spec.stopped`: the leader stops accepting writes and steps down, and no member starts an election. */
  stopped: (0, import_valibot2.optional)(booleanSchema),
  /** `spec.readOnly`: any leader from now on rejects client writes. */
  readOnly: (0, import_valibot2.optional)(booleanSchema),
  /**
   * `spec.failover.zones`, and the zone of each instance whose zone is known. If absent, every voter
   * acknowledges commits.
   */
  zones: (0, import_valibot2.optional)(objectSchema({ rule: enumSchema("preferred", "required"), of: mapSchema(nameSchema) })),
  /** Set for `spec.topology: async`, where commits wait for no replica. `waitMs` is `spec.failover.wait`. */
  lossy: (0, import_valibot2.optional)(objectSchema({ waitMs: countSchema })),
  /** `spec.group.consistency`. If absent, MySQL's default applies. */
  consistency: (0, import_valibot2.optional)(enumSchema("eventual", "beforeOnPrimaryFailover", "before", "after", "beforeAndAfter")),
  /**
   * Set for `spec.group.multiPrimary`: whether `<c>-primary` routes to one member or to all. Absent in
   * single-primary mode.
   */
  writers: (0, import_valibot2.optional)(enumSchema("one", "all")),
  /** The cluster's last observed GTID set, if any. A group is never bootstrapped with less. */
  published: (0, import_valibot2.optional)(gtidSetSchema),
  /** `spec.replicaOf`: the source from which this cluster replicates or is about to replicate. */
  site: (0, import_valibot2.optional)(SOURCE_CLUSTER_INTENT_SCHEMA),
  /** `spec.rootAccess: remote`: root may log in over the network. */
  remoteRoot: (0, import_valibot2.optional)(booleanSchema),
  /**
   * When a master key rotation was last requested (`MySQLOperation rotate`). Absent if never, or without
   * encryption.
   */
  keyRotation: (0, import_valibot2.optional)(nameSchema),
  /** The primary enables the scheduled events that restores have put under these holds. */
  releasedHolds: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** The instances whose mysqld must stay stopped while their pods run. */
  fenced: (0, import_valibot2.optional)(listSchema(FENCED_INSTANCE)),
  /** The instances that are being rebuilt. On an empty volume, they clone instead of replaying binary logs. */
  rebuilding: (0, import_valibot2.optional)(listSchema(nameSchema)),
  /** For an instance that replaces a corrupt member: the verified instance that it must clone. */
  donors: (0, import_valibot2.optional)(mapSchema(nameSchema)),
  /** The page at which a member's last backup failed verification, by the member's server UUID. */
  suspectPages: (0, import_valibot2.optional)(mapSchema(SUSPECT_PAGE_SCHEMA)),
  /**
   * Publishes EndpointSlices for both IPv4 and IPv6, because a Service is dual-stack or does not use the
   * pods' primary address family.
   */
  bothFamilies: (0, import_valibot2.optional)(booleanSchema),
  /** `spec.limits`. By default only `replicationBlock` applies. */
  sessionLimits: (0, import_valibot2.optional)(CLUSTER_SESSION_LIMITS_SCHEMA),
  /** The ports other than 3306 of the Services "primary" and "replicas" and of the pools, by those names. */
  servicePorts: (0, import_valibot2.optional)(mapSchema(countSchema)),
  /** By default only the error log is printed, as text. */
  logs: (0, import_valibot2.optional)(LOG_OUTPUT),
  /** `spec.logs.binary.maxSize`. */
  binlogLimit: (0, import_valibot2.optional)(BINLOG_SIZE_LIMIT),
  /** Absent if the user has turned off the expiry of binary logs. */
  earlyPurge: (0, import_valibot2.optional)(EARLY_PURGE),
  /** Replicas with more replication lag are removed from `<c>-replicas`. */
  maxLagMs: countSchema,
  /** When the primary serves reads in `<c>-replicas` (`spec.services.replicas.usePrimary`). */
  usePrimary: enumSchema("never", "fallback", "always"),
  /** The number of proxy pods that each keep a pool of connections to this member. */
  poolingProxies: (0, import_valibot2.optional)(countSchema),
  /** InnoDB must not round this member's buffer pool up beyond this size. Absent without a memory limit. */
  maxPoolBytes: (0, import_valibot2.optional)(countSchema),
  /** The dynamic `[mysqld]` options, with values already rendered for SET GLOBAL. */
  onlineConfig: mapSchema(stringSchema)
});
var INTENT_RESPONSE_SCHEMA = objectSchema({
  /** The generation the agent now holds. */
  generation: countSchema
});

// api/wire/jobProgress.ts
var import_valibot7 = require("valibot");
var amount = (0, import_valibot7.custom)(
  (value) => Number.isFinite(value) && Number(value) >= 0,
  mustBeMessage("a number, 0 or more")
);
var JOB_PROGRESS_SCHEMA = objectSchema({
  phase: openEnumSchema(),
  bytes: amount,
  totalBytes: amount,
  bytesPerSecond: amount,
  /** The current item, such as "table 3 of 17, shop.orders". */
  part: (0, import_valibot2.optional)(truncatedStringSchema(160)),
  /** Why a request to the store is being retried, such as "no response". */
  storeProblem: (0, import_valibot2.optional)(truncatedStringSchema(40)),
  /** When the Job last made progress, in milliseconds since the epoch. */
  advancedAtMs: (0, import_valibot2.optional)(amount)
});

// api/wire/link.ts
var SOURCE_WRITE_SCHEMA = objectSchema({ server: stringSchema, object: (0, import_valibot2.optional)(stringSchema) });
var LINK_SUBJECT = {
  externalState: "outside",
  rows: "rows",
  feed: "feed",
  remotePrimary: "far",
  withdrawals: "withdrawals"
};
var LINK_QUERY_SCHEMA = (0, import_valibot2.variant)("about", [
  /** Returns the external server's state. With `check`, it also runs the migration checks. */
  objectSchema({
    about: (0, import_valibot2.literal)(LINK_SUBJECT.externalState),
    check: booleanSchema,
    acceptSourceWrites: (0, import_valibot2.optional)(booleanSchema)
  }),
  /**
   * Runs statements on the external server, in a session that lasts as long as the connection to the link.
   */
  objectSchema({ about: (0, import_valibot2.literal)(LINK_SUBJECT.rows), statements: listSchema(stringSchema) }),
  /** Returns the source's withdrawn accounts after this serial (withdrawals.ts). */
  objectSchema({ about: (0, import_valibot2.literal)(LINK_SUBJECT.withdrawals), after: countSchema }),
  /** Returns the feed's status. The link announces `applied`, the caller's executed set, to a remote source. */
  objectSchema({
    about: (0, import_valibot2.literal)(LINK_SUBJECT.feed),
    withSource: (0, import_valibot2.optional)(booleanSchema),
    applied: (0, import_valibot2.optional)(gtidSetSchema)
  }),
  /** Returns the remote primary's state once it has executed `gtids`, or after `forMs`. */
  objectSchema({ about: (0, import_valibot2.literal)(LINK_SUBJECT.remotePrimary), gtids: gtidSetSchema, forMs: countSchema })
]);
var EXTERNAL_ROWS_SCHEMA = objectSchema({
  answers: listSchema(listSchema(mapSchema(stringSchema)))
});
var LINK_FEED_STATUS_SCHEMA = objectSchema({
  /** For `withSource`: the source's executed GTID set, or why it cannot be read. Absent for an archive. */
  source: (0, import_valibot2.optional)(objectSchema({ gtids: (0, import_valibot2.optional)(gtidSetSchema), error: (0, import_valibot2.optional)(stringSchema) })),
  /** The MySQL version that wrote the binary log that is being forwarded. */
  sourceVersion: (0, import_valibot2.optional)(stringSchema),
  /** Present while the link is reading from the archive. */
  archive: (0, import_valibot2.optional)(
    objectSchema({
      /** Everything committed by this time (RFC 3339) has been forwarded. Absent if not known yet. */
      until: (0, import_valibot2.optional)(stringSchema)
    })
  )
});
var REMOTE_PRIMARY_STATE_SCHEMA = objectSchema({
  gtids: gtidSetSchema,
  purged: gtidSetSchema,
  /** The rows of `porpoise.site`, read after the GTID sets. Empty if the table is not readable. */
  rows: listSchema(mapSchema(stringSchema)),
  /** The remote cluster's IDs, while it is requesting the writer role. */
  asks: listSchema(stringSchema),
  isReadOnly: booleanSchema
});

// api/wire/memberStatus.ts
var import_valibot8 = require("valibot");

// api/wire/memorySuspect.ts
var MEMORY_SUSPECT_SCHEMA = objectSchema({
  /** The user name. */
  account: stringSchema,
  /** Absent if the session was idle, or if MySQL computed no digest. */
  digest: (0, import_valibot2.optional)(stringSchema),
  /** The start of the digest's text, in which MySQL has replaced every literal with a question mark. */
  statement: (0, import_valibot2.optional)(stringSchema)
});

// api/wire/replicaClusters.ts
var MAX_ANNOUNCED_CLUSTER_IDS = 16;
var REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA = objectSchema({
  name: patternSchema(/^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}$/, "a namespace and a name"),
  /** Oldest first. A restore and a recovery from quorum loss each add one. */
  clusterIds: boundedListSchema(uuidSchema, MAX_ANNOUNCED_CLUSTER_IDS),
  /** The series that its primary runs. */
  series: patternSchema(/^\d{1,4}\.\d{1,4}$/, "a MySQL series"),
  /** What its primary has executed (docs/adr/0168). The session that reads the binary log cannot update this. */
  applied: (0, import_valibot2.optional)(gtidSetSchema)
});

// api/wire/memberStatus.ts
var TABLE_SAMPLE = objectSchema({ count: numberSchema, examples: listSchema(stringSchema) });
var EVENT_HOLD = objectSchema({
  hold: stringSchema,
  count: numberSchema,
  examples: listSchema(stringSchema)
});
var UNWRITABLE_TABLES = objectSchema({
  /** Tables with neither a primary key nor a unique key that can serve as one. */
  withoutKey: (0, import_valibot2.optional)(TABLE_SAMPLE),
  /** In multi-primary mode: tables that have a cascading foreign key. */
  withCascade: (0, import_valibot2.optional)(TABLE_SAMPLE),
  /** In multi-primary mode: the other parents and children of those tables. */
  linkedToCascade: (0, import_valibot2.optional)(TABLE_SAMPLE)
});
var TABLESPACE_ENCRYPTION = objectSchema({
  /** The number of tablespaces that hold tables in plain text. */
  plain: numberSchema,
  /** The names of the first few. */
  examples: listSchema(stringSchema),
  /** Why the agent could not encrypt one of them, if it tried. */
  error: (0, import_valibot2.optional)(stringSchema)
});
var KEYRING_STATUS = objectSchema({
  /** The fingerprint of the user's key, equal on every member. Absent until the keyring has been opened. */
  closedBy: (0, import_valibot2.optional)(stringSchema),
  /** When that key replaced another one (RFC 3339). */
  keyChangedAt: (0, import_valibot2.optional)(stringSchema),
  /** The key looks like text that a program wrote by accident. */
  hasSuspectKey: trueOrAbsentSchema,
  /**
   * The last request for a master key rotation that the member received, identified by its time (RFC 3339).
   */
  asked: (0, import_valibot2.optional)(stringSchema),
  /** The last rotation request that was completed. */
  rotation: (0, import_valibot2.optional)(stringSchema),
  /** Why this running member would fail to restart. */
  problem: (0, import_valibot2.optional)(stringSchema),
  /** Absent until the agent has checked them. */
  tablespaces: (0, import_valibot2.optional)(TABLESPACE_ENCRYPTION)
});
var DYNAMIC_OPTIONS_STATUS = objectSchema({
  /** The options are being applied. */
  pending: (0, import_valibot2.optional)(booleanSchema),
  /** MySQL's error for each option whose value it rejected. */
  refused: (0, import_valibot2.optional)(mapSchema(stringSchema)),
  /** Only release 0.6.0 reads this. */
  takesBack: trueOrAbsentSchema
});
var MEMBERSHIP_CHANGE = objectSchema({
  kind: openEnumSchema(),
  /** Member id. */
  member: stringSchema,
  stage: stringSchema,
  /** RFC 3339. */
  since: stringSchema,
  waitsFor: stringSchema
});
var PEER_STATUS = objectSchema({
  memberId: stringSchema,
  name: stringSchema,
  role: openEnumSchema(),
  /** The time since the member's last response. Absent if it has not responded in this term. */
  answeredMsAgo: (0, import_valibot2.optional)(numberSchema),
  /** The member replicates from this leader. */
  receiving: booleanSchema,
  /** The member could take part in an election now. */
  canVote: (0, import_valibot2.optional)(booleanSchema),
  lagMs: (0, import_valibot2.optional)(numberSchema)
});
var ZONE_DURABILITY_STATUS = objectSchema({
  is: openEnumSchema(),
  /** Instance names. */
  members: listSchema(stringSchema)
});
var FAILOVER_RECORD = objectSchema({
  at: stringSchema,
  term: numberSchema,
  /** The last primary that was open for writes. It may be the same member as `to`. */
  from: (0, import_valibot2.optional)(stringSchema),
  /** The term in which `from` was open. */
  fromTerm: (0, import_valibot2.optional)(numberSchema),
  to: stringSchema,
  reason: openEnumSchema(),
  /** The duration of each phase, from the start of the election until the primary accepted writes. */
  phasesMs: mapSchema(numberSchema),
  /** The time since this member last knew of a primary. Absent if it knew none. */
  outageMs: (0, import_valibot2.optional)(numberSchema),
  /** Writes may have stopped before the period that `outageMs` covers. */
  outageIsMinimum: trueOrAbsentSchema
});
var EXTERNAL_ACKNOWLEDGER = objectSchema({ user: stringSchema, host: stringSchema, at: stringSchema });
var MEMBER_CLONE_STATUS = objectSchema({
  /** The stage in `performance_schema.clone_progress`, such as "FILE COPY". */
  stage: (0, import_valibot2.optional)(stringSchema),
  copiedBytes: (0, import_valibot2.optional)(numberSchema),
  /** MySQL's estimate, which grows with each stage. */
  totalBytes: (0, import_valibot2.optional)(numberSchema),
  /** The recent rate. */
  bytesPerSecond: (0, import_valibot2.optional)(numberSchema),
  remainingSeconds: (0, import_valibot2.optional)(numberSchema)
});
var MEMBER_STATUS_SCHEMA = objectSchema({
  /** Instance name, e.g. "shop-0". */
  name: stringSchema,
  memberId: stringSchema,
  agentVersion: (0, import_valibot2.optional)(stringSchema),
  /** The generation of the agent's current intent, or 0 if it has none yet. */
  generation: numberSchema,
  epoch: (0, import_valibot2.optional)(numberSchema),
  /** Whether the intent forbids electing a primary, and this member accepts no writes. */
  closed: (0, import_valibot2.optional)(booleanSchema),
  /** The cluster that the volume belongs to. Absent until the member has joined one. */
  clusterId: (0, import_valibot2.optional)(stringSchema),
  /** The most recent IDs that the cluster had before restores and recoveries, oldest first. Absent if there are none. */
  formerClusterIds: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** These two come from the intent that is stored on the volume. */
  pendingClusterId: (0, import_valibot2.optional)(stringSchema),
  revokedClusterIds: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** A role that a later release adds is read as "unknown". */
  role: (0, import_valibot8.fallback)(enumSchema("primary", "replica", "learner", "witness", "unknown"), "unknown"),
  term: numberSchema,
  /** Member id of the leader this member knows in its term. */
  leader: (0, import_valibot2.optional)(stringSchema),
  configuration: (0, import_valibot2.optional)(
    objectSchema({
      term: numberSchema,
      version: numberSchema,
      voters: listSchema(stringSchema),
      /** Voters that hold no data. */
      witnesses: listSchema(stringSchema),
      /** The number of acknowledgements that a commit waits for. */
      k: numberSchema
    })
  ),
  /** On the leader: the membership change that is in progress. */
  membership: (0, import_valibot2.optional)(MEMBERSHIP_CHANGE),
  /**
   * On the leader: what it is waiting for before the membership can match the intent. Absent if it matches.
   */
  waitsFor: (0, import_valibot2.optional)(stringSchema),
  /** On the leader, if `failover.zones` is set. */
  secondZone: (0, import_valibot2.optional)(ZONE_DURABILITY_STATUS),
  /** On the leader: commits do not wait for any replica. */
  lossy: (0, import_valibot2.optional)(booleanSchema),
  /** Set with the Group Replication topology. */
  group: (0, import_valibot2.optional)(
    objectSchema({
      /** The instances that accept writes, as far as this member knows. */
      writers: listSchema(stringSchema),
      /** The group is in multi-primary mode, or has not finished leaving it. */
      isMultiPrimary: (0, import_valibot2.optional)(booleanSchema),
      /** The member rejects writes, because too few of the group's established members are online. */
      lacksMajority: trueOrAbsentSchema,
      /** The number of transactions queued for certification on this member. */
      certifying: numberSchema,
      /** The number of certification conflicts since this member joined. */
      conflicts: numberSchema
    })
  ),
  /** On a group's primary: the tables to which Group Replication rejects writes. */
  unwritableTables: (0, import_valibot2.optional)(UNWRITABLE_TABLES),
  /** On a writable primary, once it has read its scheduled events. */
  heldEvents: (0, import_valibot2.optional)(listSchema(EVENT_HOLD)),
  /** On the leader: all its peers, including unresponsive ones. */
  peers: (0, import_valibot2.optional)(listSchema(PEER_STATUS)),
  /**
   * Whether the member is serving: a primary that accepts writes under its lease, or a replicating replica.
   */
  ready: booleanSchema,
  /** What the member is doing or waiting for, in one clear sentence. */
  phase: stringSchema,
  /** The error that prevents the member from starting or being promoted. It usually quotes MySQL. */
  cause: (0, import_valibot2.optional)(stringSchema),
  /**
   * Classifies `cause`. With "KeyringUnavailable", the encryption keys cannot be read, and no MySQL option
   * is at fault.
   */
  causeReason: (0, import_valibot2.optional)(openEnumSchema()),
  /** Which startup step failed, and why. The member stays closed until a retry succeeds. */
  startupFailure: (0, import_valibot2.optional)(stringSchema),
  /**
   * On the leader: the API server's error that prevents the primary Service from routing to this member.
   * Absent if the Service routes to it or is about to.
   */
  unpublished: (0, import_valibot2.optional)(stringSchema),
  /** A complete clause that is set while a connection limit is reached. */
  crowd: (0, import_valibot2.optional)(stringSchema),
  rootBlocker: (0, import_valibot2.optional)(ROOT_BLOCKER_SCHEMA),
  mysqld: openEnumSchema(),
  /** Set while the member receives a clone. */
  clone: (0, import_valibot2.optional)(MEMBER_CLONE_STATUS),
  /** The CPU architecture, as in the node label kubernetes.io/arch. */
  architecture: (0, import_valibot2.optional)(stringSchema),
  /** The architecture of the donors, while the member cannot be cloned because its own differs. */
  donorArchitecture: (0, import_valibot2.optional)(stringSchema),
  mysqlVersion: (0, import_valibot2.optional)(stringSchema),
  /**
   * The port on which other members connect to this mysqld, and the port that it replicates from.
   */
  ports: (0, import_valibot2.optional)(objectSchema({ members: numberSchema, source: (0, import_valibot2.optional)(numberSchema) })),
  /**
   * Digests (activeCertificate.ts) of the certificates loaded by the agent, by mysqld and by mysqld's
   * replication port (`entrance`).
   */
  certificates: (0, import_valibot2.optional)(
    objectSchema({ agent: stringSchema, mysqld: (0, import_valibot2.optional)(stringSchema), entrance: (0, import_valibot2.optional)(stringSchema) })
  ),
  serverUuid: (0, import_valibot2.optional)(stringSchema),
  executed: (0, import_valibot2.optional)(stringSchema),
  received: (0, import_valibot2.optional)(stringSchema),
  /** The GTIDs that are no longer in the binary logs. */
  purged: (0, import_valibot2.optional)(stringSchema),
  /** A former primary keeps mysqld stopped until it reaches the other members, so its GTIDs are unknown. */
  waitsForOthers: trueOrAbsentSchema,
  /** The replication lag. Absent on a primary or if it is unknown. */
  lagMs: (0, import_valibot2.optional)(numberSchema),
  /**
   * The cause of the lag, as text that follows the member's name. Absent if the member is not
   * lagging or the cause is unknown.
   */
  lagsFor: (0, import_valibot2.optional)(stringSchema),
  /** The connection whose lock the applier is waiting for. */
  lagBlockerId: (0, import_valibot2.optional)(numberSchema),
  /** While the data is stale: whether the member still serves readers, for lack of a fresher one. */
  staleReaders: (0, import_valibot2.optional)(enumSchema("served", "moved")),
  /** On an otherwise healthy primary: since when (RFC 3339) all writes have been blocked, and by what. */
  writesBlocked: (0, import_valibot2.optional)(objectSchema({ since: stringSchema, by: stringSchema })),
  /** Semi-synchronous clients that this instance disconnected in the last hour, newest first. */
  externalAcknowledgers: (0, import_valibot2.optional)(listSchema(EXTERNAL_ACKNOWLEDGER)),
  /** Which data-safety fixes the agent has (safetyFixes.ts). */
  safetyLevel: (0, import_valibot2.optional)(numberSchema),
  /** Set while the member's data is known to be corrupt. */
  corruption: (0, import_valibot2.optional)(CORRUPTION_SCHEMA),
  /** GTIDs that make this member diverged; empty when it is not. */
  errant: stringSchema,
  /** GTIDs that are known to have changed no data, such as FLUSH. */
  harmless: (0, import_valibot2.optional)(stringSchema),
  /** MySQL's error, from when the applier stops until it gets past the transaction that failed. */
  applierError: (0, import_valibot2.optional)(stringSchema),
  /** On a Raft follower: the receiver or the applier has failed, and is being retried. */
  isReplicationFailing: trueOrAbsentSchema,
  /** The member has lost transactions that it acknowledged (protocol.md, Abstaining). */
  abstains: trueOrAbsentSchema,
  /** The last terms that the member won, received in and has the barrier of, which abstainers vote by. */
  lastTerms: (0, import_valibot2.optional)(objectSchema({ won: numberSchema, received: numberSchema, barrier: numberSchema })),
  /** For how long this agent has paused clients in stalls that it rode out as the primary. */
  suspendedMs: (0, import_valibot2.optional)(numberSchema),
  /** The agent supports POST /v1/rebuild (rebuild.ts). Group members do not. */
  rebuildsInPlace: trueOrAbsentSchema,
  /** The number of voters, how many of them an election needs, and how many are reachable. */
  quorum: (0, import_valibot2.optional)(objectSchema({ voters: numberSchema, needed: numberSchema, alive: numberSchema })),
  lastFailover: (0, import_valibot2.optional)(FAILOVER_RECORD),
  discarded: (0, import_valibot2.optional)(
    objectSchema({
      at: stringSchema,
      gtids: stringSchema,
      /** The method by which they were discarded. */
      how: openEnumSchema(),
      file: (0, import_valibot2.optional)(stringSchema)
    })
  ),
  /**
   * The free and total size of the data volume's file system. `ownBytes` is an upper bound for the member's
   * own files, of which `formerBytes` is the data kept from before a restore that is not concluded.
   */
  disk: (0, import_valibot2.optional)(
    objectSchema({
      freeBytes: numberSchema,
      totalBytes: numberSchema,
      ownBytes: (0, import_valibot2.optional)(numberSchema),
      formerBytes: (0, import_valibot2.optional)(numberSchema),
      /** The part of `ownBytes` that is binary and relay logs. */
      logBytes: (0, import_valibot2.optional)(numberSchema)
    })
  ),
  /** Who needs the oldest binary log, while the logs are filling the volume. */
  binlogsKeptFor: (0, import_valibot2.optional)(stringSchema),
  /** Set while mysqld runs. */
  diskProbe: (0, import_valibot2.optional)(DISK_PROBE_SCHEMA),
  /** On a writable primary. */
  writeProbe: (0, import_valibot2.optional)(WRITE_PROBE_SCHEMA),
  load: (0, import_valibot2.optional)(MEMBER_LOAD_SCHEMA),
  /** The last unexpected exit of mysqld, with its last errors. */
  lastEnd: (0, import_valibot2.optional)(
    objectSchema({
      at: stringSchema,
      /** Describes how the process exited. */
      how: stringSchema,
      errors: listSchema(stringSchema),
      reason: (0, import_valibot2.optional)(openEnumSchema()),
      /** Meaningful only if the exit was an OOM kill. */
      suspect: (0, import_valibot2.optional)(MEMORY_SUSPECT_SCHEMA)
    })
  ),
  /** When this member last stopped accepting writes as the primary (RFC 3339), and in which term. */
  lastWritable: (0, import_valibot2.optional)(
    objectSchema({
      term: numberSchema,
      at: stringSchema,
      /** Absent if the member closed as planned, and with `topology: group`. */
      cause: (0, import_valibot2.optional)(openEnumSchema())
    })
  ),
  pid: (0, import_valibot2.optional)(objectSchema({ mysqld: (0, import_valibot2.optional)(numberSchema), agent: numberSchema })),
  rssBytes: (0, import_valibot2.optional)(objectSchema({ agent: numberSchema, supervisor: (0, import_valibot2.optional)(numberSchema) })),
  /** mysqld's private memory. */
  mysqldBytes: (0, import_valibot2.optional)(numberSchema),
  /** The size of the buffer pool after InnoDB has rounded it. */
  bufferPoolBytes: (0, import_valibot2.optional)(numberSchema),
  /** The size of the dirty pages in the buffer pool, which a shutdown has to flush. */
  dirtyBytes: (0, import_valibot2.optional)(numberSchema),
  /** The configured replication delay of a delayed read replica. */
  delayMs: (0, import_valibot2.optional)(numberSchema),
  /** The result of applying the dynamic MySQL options. Absent until the agent has tried. */
  options: (0, import_valibot2.optional)(DYNAMIC_OPTIONS_STATUS),
  /**
   * On the primary: the Secret keys, such as "app/database", that hold a reserved name and are therefore not
   * provisioned. Absent if there are none.
   */
  reservedNames: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** On the primary of a cluster that restricts binary log clients. */
  binlogAccounts: (0, import_valibot2.optional)(BINLOG_ACCOUNTS_SCHEMA),
  /** The users that have retained direct access to the binary log, and have long not used it on this member. */
  unusedBinlogUsers: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** On the primary: the accounts from the Secrets have not been created or checked yet. */
  accountsDue: trueOrAbsentSchema,
  /**
   * On the primary: remote root access is requested, but an unmanaged account already has that name and host.
   */
  isRootTaken: trueOrAbsentSchema,
  /** On the primary: whether client writes are rejected, as the intent specified at its promotion. */
  refusesWrites: (0, import_valibot2.optional)(booleanSchema),
  /** On the primary of a cluster that is paired with another (site.ts). */
  site: (0, import_valibot2.optional)(SITE_STATUS_SCHEMA),
  /** On the primary: the replica clusters in other Kubernetes clusters that are connected. */
  replicaClusters: (0, import_valibot2.optional)(listSchema(REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA)),
  /** Set on an encrypted member. */
  keyring: (0, import_valibot2.optional)(KEYRING_STATUS),
  /** Only release 0.6.0 reads these two. */
  readsScrypt: trueOrAbsentSchema,
  fences: trueOrAbsentSchema,
  /** mysqld is stopped because the member was fenced manually. */
  fenced: (0, import_valibot2.optional)(objectSchema({ by: stringSchema, since: stringSchema })),
  /**
   * The hexadecimal SHA-256 of the running agent bundle, and why the last bundle that was sent was rejected.
   */
  bundle: (0, import_valibot2.optional)(objectSchema({ sha256: stringSchema, refused: (0, import_valibot2.optional)(stringSchema) }))
});

// api/wire/publish.ts
var MAX_ENDPOINTS = 100;
var PUBLISHED_ENDPOINT = objectSchema({
  instance: nameSchema,
  pod: nameSchema,
  ip: nameSchema,
  node: (0, import_valibot2.optional)(stringSchema),
  /** Absent for pods that were created before 0.6.0. */
  podUid: (0, import_valibot2.optional)(stringSchema)
});
var PUBLISH_REQUEST_SCHEMA = objectSchema({
  /**
   * "primary", "replicas" or the name of a pool. The suffix ".second" selects the slice for the second
   * address family.
   */
  service: patternSchema(/^[a-z][-a-z0-9]{0,14}(\.second)?$/, "primary, replicas or a pool"),
  term: positiveIntegerSchema,
  leader: nameSchema,
  endpoints: boundedListSchema(PUBLISHED_ENDPOINT, MAX_ENDPOINTS),
  /** Endpoints that keep their connections but receive no new ones. */
  draining: (0, import_valibot2.optional)(boundedListSchema(PUBLISHED_ENDPOINT, MAX_ENDPOINTS)),
  /** Terms are comparable only within one cluster ID, and a quorum recovery assigns a new ID. */
  clusterId: (0, import_valibot2.optional)(stringSchema),
  /** The cluster's earlier IDs. A slice written under one of them is obsolete. */
  formerClusterIds: (0, import_valibot2.optional)(listSchema(stringSchema))
});
var PRIMARY_ADDRESSES_SCHEMA = objectSchema({
  addresses: boundedListSchema(nameSchema, 2 * MAX_ENDPOINTS)
});
var SERVICE_PROBE_REQUEST_SCHEMA = objectSchema({ service: nameSchema });
var SERVICE_PROBE_RESPONSE_SCHEMA = objectSchema({ wasDropped: booleanSchema });

// api/wire/readServices.ts
var READ_SERVICES_REQUEST_SCHEMA = objectSchema({
  instance: nameSchema,
  /** The age of the replica's data. Absent unless the replica is stale. */
  staleMs: (0, import_valibot2.optional)(countSchema),
  /** The replica has not caught up yet, so it may lack whole tables. It is not even a last resort. */
  isCatchingUp: trueOrAbsentSchema
});
var READ_SERVICES_RESPONSE_SCHEMA = objectSchema({
  /** The primary's executed GTIDs, if it has observed them. */
  executed: (0, import_valibot2.optional)(gtidSetSchema),
  /** The addresses behind `replicas` and behind each pool's Service. */
  services: (0, import_valibot2.optional)(mapSchema(listSchema(nameSchema)))
});

// api/wire/rebuild.ts
var IN_PLACE_REBUILD_REQUEST_SCHEMA = objectSchema({
  /** Identifies the data to replace. A clone assigns a new server UUID, so a repeated request is harmless. */
  serverUuid: stringSchema,
  /** The errant GTIDs whose loss the user has accepted. The agent refuses if it has others. */
  errant: gtidSetSchema
});

// api/wire/recordAnnotation.ts
var OUTCOME_SCHEMA = objectSchema({
  phase: stringSchema,
  /** RFC 3339. */
  endTime: (0, import_valibot2.optional)(stringSchema),
  message: (0, import_valibot2.optional)(stringSchema),
  /** Where a backup's data is. `store` is a name in the cluster's spec.backup.stores. */
  data: (0, import_valibot2.optional)(
    objectSchema({
      store: stringSchema,
      path: stringSchema,
      snapshot: (0, import_valibot2.optional)(stringSchema),
      base: (0, import_valibot2.optional)(objectSchema({ name: stringSchema, path: stringSchema }))
    })
  )
});
var RECORD_ANNOTATION_SCHEMA = objectSchema({
  name: stringSchema,
  uid: stringSchema,
  outcome: (0, import_valibot2.optional)(OUTCOME_SCHEMA),
  /** The copy in the request history could not be written yet. */
  isHistoryPending: (0, import_valibot2.optional)(booleanSchema)
});

// api/wire/recovery.ts
var QUORUM_RECOVERY_REQUEST_SCHEMA = (0, import_valibot2.variant)(
  "step",
  [
    /** Describes the recovery and the possible data loss, without changing anything. */
    objectSchema({ step: (0, import_valibot2.literal)("plan") }),
    /** Makes this member the only member of a new cluster. The others rejoin by being rebuilt. */
    objectSchema({
      step: (0, import_valibot2.literal)("execute"),
      token: secretSchema(
        (value) => typeof value === "string" && value !== "",
        "the token of the plan"
      ),
      acceptDataLoss: (0, import_valibot2.literal)(true, mustBeMessage("true: the plan says what may be lost"))
    })
  ],
  mustBeMessage("plan or execute")
);
var QUORUM_RECOVERY_PLAN_SCHEMA = objectSchema({
  /**
   * Identifies the plan in the second step. It expires after RECOVERY_PLAN_TTL_MS, or when the facts change.
   */
  token: stringSchema,
  /** The cluster id that the new cluster will have. */
  clusterId: stringSchema,
  term: numberSchema,
  /** The highest barrier in this member's GTID set. */
  lastTerm: numberSchema,
  received: stringSchema,
  /** The member IDs of the reachable voters, including this member, and of the unreachable ones. */
  reachable: listSchema(stringSchema),
  missing: listSchema(stringSchema),
  /** Names what may be lost, in one sentence. */
  mayBeLost: stringSchema,
  /** The recovery discards nothing, so it needs no consent. */
  lossless: trueOrAbsentSchema,
  /** The survivor has corrupt data, so the plan of an intact member is preferred. */
  corrupt: trueOrAbsentSchema
});
var QUORUM_RECOVERY_RESULT_SCHEMA = objectSchema({ clusterId: stringSchema });
var RECOVERY_PLAN_TTL_MS = 10 * 6e4;

// api/wire/restore.ts
var INACTIVE_DATA = { restored: "prepared", previous: "former" };
var inactiveData = enumSchema(INACTIVE_DATA.restored, INACTIVE_DATA.previous);
var RESTORE_SWAP = objectSchema({
  step: (0, import_valibot2.literal)("swap"),
  /** The data that becomes the data directory. */
  take: inactiveData,
  /** The data comes from this cluster's replication source, and keeps the source's accounts. */
  follows: (0, import_valibot2.optional)(booleanSchema),
  /** The restored data never served a client, so the accounts of the previous data are still current. */
  isRollback: trueOrAbsentSchema,
  clusterId: patternSchema(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, "a UUID")
});
var RESTORE_DISCARD = objectSchema({ step: (0, import_valibot2.literal)("discard"), what: inactiveData });
var IN_PLACE_RESTORE_REQUEST_SCHEMA = (0, import_valibot2.variant)(
  "step",
  [RESTORE_SWAP, RESTORE_DISCARD],
  mustBeMessage("swap or discard")
);
var IN_PLACE_RESTORE_RESPONSE_SCHEMA = objectSchema({
  /** False while the agent is restarting for the swap. Its status then reports the new cluster ID. */
  done: booleanSchema,
  /** A revert could not read the current accounts, so those that were created in SQL return locked. */
  locksAccounts: trueOrAbsentSchema,
  /** Agents of 0.6.0 send this. It has no effect. */
  keepsAccounts: trueOrAbsentSchema
});

// api/wire/route.ts
var MAX_MEMBERS = 100;
var BACKEND_ADDRESS = objectSchema({ instance: nameSchema, ip: nameSchema });
var AGENT_ROUTE_SCHEMA = objectSchema({
  /** Changes whenever another field does. */
  tag: stringSchema,
  instance: nameSchema,
  /** "" until the member belongs to a cluster. */
  clusterId: stringSchema,
  /** The cluster's earlier IDs. Routes reported under them are obsolete. */
  formerClusterIds: listSchema(stringSchema),
  /** 0 until the first election. */
  term: countSchema,
  /** Whether the member accepts writes, which it will do for the duration of its lease. */
  leads: booleanSchema,
  /** Whether the member serves reads. */
  serves: booleanSchema,
  ip: stringSchema,
  /** The endpoints of `<c>-replicas`. Only the leader reports them, once it has selected them. */
  readers: (0, import_valibot2.optional)(boundedListSchema(BACKEND_ADDRESS, MAX_MEMBERS)),
  /** Members that respond but no longer serve reads, whose running statements may finish. */
  draining: (0, import_valibot2.optional)(boundedListSchema(BACKEND_ADDRESS, MAX_MEMBERS)),
  /**
   * The leader is about to switch over. It waits for a limited time while a proxy that can pause its clients
   * polls with `&preparing=1`.
   */
  plansSwitchover: (0, import_valibot2.optional)(booleanSchema),
  /** The number of connections that one pooling proxy may use on this member. */
  poolSize: (0, import_valibot2.optional)(countSchema),
  /** The known addresses of the other agents. */
  others: listSchema(nameSchema)
});

// api/wire/statements.ts
var STATEMENT_COST = objectSchema({
  /** The DIGEST in performance_schema. */
  digest: stringSchema,
  /** The default database. Absent if none was selected. */
  database: (0, import_valibot2.optional)(stringSchema),
  /** The normalised statement, truncated to 1,000 characters. */
  text: stringSchema,
  count: numberSchema,
  seconds: numberSchema,
  /** The longest single execution since mysqld started. */
  longestSeconds: numberSchema,
  rowsExamined: numberSchema,
  rowsSent: numberSchema,
  errors: numberSchema
});
var TOP_STATEMENTS_SCHEMA = objectSchema({
  /** The start of the measured period (RFC 3339), at most an hour ago. */
  since: stringSchema,
  /** The total time of all statements, including those not listed. */
  seconds: numberSchema,
  /** The most expensive ones, by time, rows or errors. */
  statements: listSchema(STATEMENT_COST),
  /** MySQL runs without performance_schema: nothing is counted. */
  isOff: (0, import_valibot2.optional)(booleanSchema)
});
var STATEMENT_EXAMPLE_SCHEMA = objectSchema({
  /** The slowest sample that MySQL has kept. Absent if it no longer has one. */
  example: (0, import_valibot2.optional)(stringSchema),
  plan: (0, import_valibot2.optional)(stringSchema),
  /** Why there is no plan. */
  noPlan: (0, import_valibot2.optional)(stringSchema)
});

// api/wire/transfer.ts
var import_valibot9 = require("valibot");
var MAX_REASON_LENGTH = 200;
var SWITCHOVER_REQUEST_SCHEMA = objectSchema({
  /** The target instance. Defaults to the best candidate. */
  to: (0, import_valibot2.optional)(stringSchema),
  reason: (0, import_valibot9.pipe)(
    nameSchema,
    (0, import_valibot9.transform)((reason) => reason.slice(0, MAX_REASON_LENGTH))
  ),
  /**
   * Defers the switchover for up to a minute while it would interrupt long transactions or a backup's locks.
   */
  spare: (0, import_valibot2.optional)(booleanSchema)
});
var SWITCHOVER_RESPONSE_SCHEMA = (0, import_valibot2.variant)(
  "accepted",
  [
    objectSchema({
      accepted: (0, import_valibot2.literal)(true),
      term: numberSchema,
      /** Describes the long transactions and locks that the switchover interrupts, if any. */
      loses: (0, import_valibot2.optional)(stringSchema)
    }),
    objectSchema({
      accepted: (0, import_valibot2.literal)(false),
      reason: stringSchema,
      /** The caller should retry. `reason` says what the leader is waiting for. */
      waits: trueOrAbsentSchema
    })
  ],
  mustBeMessage("true or false")
);

// api/wire/upgradeCheck.ts
var UPGRADE_FINDING = objectSchema({
  message: stringSchema,
  /** The finding does not apply if the new series runs with this option ON. */
  unlessOption: (0, import_valibot2.optional)(stringSchema),
  /** It comes from a text search, which also matches strings and comments. */
  isHeuristic: (0, import_valibot2.optional)(booleanSchema)
});
var UPGRADE_CHECK_RESPONSE_SCHEMA = objectSchema({
  /** One message for each removed feature, with the affected objects and the remedy. */
  gone: listSchema(stringSchema),
  /** The same with details. */
  findings: (0, import_valibot2.optional)(listSchema(UPGRADE_FINDING))
});
var SCHEMA_CHECK_RESULT_SCHEMA = objectSchema({
  /** Complete sentences. Only problems block the upgrade. */
  problems: listSchema(stringSchema),
  warnings: listSchema(stringSchema),
  /** The number of findings that are only in the Job's log. */
  omitted: countSchema
});

// api/wire/verification.ts
var VERIFICATION_REQUEST_SCHEMA = objectSchema({
  /** A different ID starts a new run. */
  id: nameSchema,
  /** Defaults to all databases. */
  databases: (0, import_valibot2.optional)(listSchema(nameSchema)),
  /** Compares the leader with its external source instead of with the other members. */
  outside: (0, import_valibot2.optional)(booleanSchema),
  /** The tables that the migration leaves on the external source. */
  excludedTables: (0, import_valibot2.optional)(listSchema(stringSchema))
});
var FINDING = objectSchema({
  /** "app.orders" */
  table: stringSchema,
  /** Describes the chunk without revealing text from its rows. */
  part: stringSchema,
  /** The problem, as a clause to print after a colon. */
  what: stringSchema
});
var VERIFICATION_REPORT_SCHEMA = objectSchema({
  /** The instances being compared, with the leader first. */
  instances: listSchema(stringSchema),
  tables: countSchema,
  tablesDone: countSchema,
  rows: countSchema,
  /** The current table. */
  at: (0, import_valibot2.optional)(stringSchema),
  /** The chunks in which the instances differ. */
  different: listSchema(FINDING),
  /** What could not be compared. */
  skipped: listSchema(FINDING),
  done: booleanSchema,
  /** Why the run stopped early. */
  failure: (0, import_valibot2.optional)(stringSchema)
});
var CHECKSUM_REQUEST_SCHEMA = objectSchema({
  database: nameSchema,
  table: nameSchema,
  /** The primary key bounds: `after` is exclusive and `upTo` is inclusive. An absent bound is open. */
  after: (0, import_valibot2.optional)(listSchema(stringSchema)),
  upTo: (0, import_valibot2.optional)(listSchema(stringSchema)),
  /** The member computes the checksum only after it has executed these transactions. */
  gtids: gtidSetSchema,
  waitMs: countSchema
});
var CHECKSUM_RESPONSE_SCHEMA = objectSchema({
  /** The member did not execute `gtids` in time. */
  late: (0, import_valibot2.optional)(booleanSchema),
  /** A digest of the columns and the key. Absent if the table does not exist. */
  shape: (0, import_valibot2.optional)(stringSchema),
  rows: (0, import_valibot2.optional)(stringSchema),
  /** The checksum of the chunk's rows. */
  sum: (0, import_valibot2.optional)(stringSchema)
});
var MAX_TABLES_PER_REQUEST = 100;
var TABLE_CHECKSUMS_REQUEST_SCHEMA = objectSchema({
  tables: boundedListSchema(
    objectSchema({ database: nameSchema, table: nameSchema }),
    MAX_TABLES_PER_REQUEST
  ),
  gtids: gtidSetSchema,
  waitMs: countSchema
});
var TABLE_CHECKSUMS_RESPONSE_SCHEMA = objectSchema({
  /** In the order of the request. Empty if the member did not execute `gtids` in time. */
  tables: listSchema(CHECKSUM_RESPONSE_SCHEMA)
});

// api/wire/withdrawals.ts
var WITHDRAWAL_SCHEMA = objectSchema({
  user: stringSchema,
  host: stringSchema,
  serial: countSchema
});
var WITHDRAWALS_RESPONSE_SCHEMA = objectSchema({
  /** False if the member is not an open primary, in which case the list may be incomplete. */
  isPrimary: booleanSchema,
  withdrawals: listSchema(WITHDRAWAL_SCHEMA)
});

// api/wire/raft.ts
var import_valibot10 = require("valibot");
var MAX_ID_LENGTH = 128;
var memberId = (0, import_valibot10.custom)(
  (value) => typeof value === "string" && value !== "" && value.length <= MAX_ID_LENGTH,
  mustBeMessage("a member id")
);
var members = boundedListSchema(memberId, 1e3);
var CONFIGURATION = objectSchema({
  term: countSchema,
  version: countSchema,
  voters: members,
  /** Voters that hold no data (I6: they never acknowledge). */
  witnesses: members,
  /** The number of acknowledgements that a commit waits for. */
  k: countSchema,
  /** Commits wait for no acknowledgement (`topology: async`). */
  lossy: (0, import_valibot2.optional)(booleanSchema)
});
var LOG_SUMMARY = objectSchema({
  /** The highest barrier in `received`. */
  lastTerm: countSchema,
  received: gtidSetSchema
});
var HEALTH = objectSchema({
  /** Whether mysqld is running, replicating and accepting connections. */
  serving: booleanSchema,
  /** Infinity if the lag is unknown, which JSON.stringify encodes as null. */
  lagMs: (0, import_valibot10.pipe)(
    (0, import_valibot10.custom)(
      (value) => value === null || Number.isFinite(value),
      mustBeMessage("a number, or null")
    ),
    (0, import_valibot10.transform)((ms) => ms ?? Infinity)
  ),
  address: stringSchema,
  /** The pod's node. */
  node: (0, import_valibot2.optional)(stringSchema),
  /** Absent for pods that were created before 0.6.0. */
  podUid: (0, import_valibot2.optional)(stringSchema),
  /** The applier cannot get past a transaction, so the member could not open as the primary. */
  isApplierStopped: (0, import_valibot2.optional)(booleanSchema)
});
var SWITCHOVER_PREPARATION = objectSchema({
  to: memberId,
  members,
  /** The voters have done so, and the target must now point the primary Service at itself. */
  isDue: (0, import_valibot2.optional)(booleanSchema)
});
var ENVELOPE = { clusterId: stringSchema, from: memberId };
var CANDIDACY = {
  ...ENVELOPE,
  /** The requested term. In a pre-vote, the candidate has not entered it yet. */
  term: countSchema,
  /** The candidate's log, which each voter compares with its own. */
  standing: LOG_SUMMARY,
  configTerm: countSchema,
  configVersion: countSchema,
  /** The last term the candidate won, for voters that abstain. */
  won: countSchema,
  /** Why the candidate is standing. It is informational only. */
  cause: openEnumSchema(),
  /** The leader's term when that leader asked for this candidacy (TimeoutNow); 0 otherwise. */
  transfer: countSchema
};
var RAFT_MESSAGE_SCHEMAS = {
  /** Sent by a member without a configuration to everyone the intent names. */
  hello: objectSchema({
    type: (0, import_valibot2.literal)("hello"),
    ...ENVELOPE,
    /** Its mysqld runs on fresh data: no GTID was ever executed or received. */
    empty: booleanSchema,
    /** Whether the sender is a witness. */
    dataless: booleanSchema
  }),
  /** The first configuration. Only a member without a configuration accepts it. */
  bootstrap: objectSchema({ type: (0, import_valibot2.literal)("bootstrap"), ...ENVELOPE, config: CONFIGURATION }),
  preVote: objectSchema({
    type: (0, import_valibot2.literal)("preVote"),
    ...CANDIDACY,
    /** The candidate's configuration, for a receiver that has missed its own addition or the candidate's. */
    config: (0, import_valibot2.optional)(CONFIGURATION)
  }),
  vote: objectSchema({ type: (0, import_valibot2.literal)("vote"), ...CANDIDACY }),
  preVoteReply: objectSchema({
    type: (0, import_valibot2.literal)("preVoteReply"),
    ...ENVELOPE,
    /** The voter's own term. */
    term: countSchema,
    /** The term that was asked for. */
    askedTerm: countSchema,
    granted: booleanSchema,
    /**
     * The voter's configuration, if the candidate's is older. Without this, one failure could block all
     * elections: the member with the newer GTID set could lack the configuration of a short-lived leader,
     * while the member with that configuration lacks the GTID set.
     */
    config: (0, import_valibot2.optional)(CONFIGURATION),
    /** The voter cannot help to elect a new leader soon (agent/raft/core/startWithTail.ts). */
    cannotElect: (0, import_valibot2.optional)(booleanSchema)
  }),
  voteReply: objectSchema({
    type: (0, import_valibot2.literal)("voteReply"),
    ...ENVELOPE,
    term: countSchema,
    granted: booleanSchema
  }),
  heartbeat: objectSchema({
    type: (0, import_valibot2.literal)("heartbeat"),
    ...ENVELOPE,
    term: countSchema,
    /** The round number, which the reply echoes. The lease starts when the round is sent. */
    round: countSchema,
    config: CONFIGURATION,
    /** Whether semi-sync is enabled. An abstaining member waits for this before it changes its source. */
    receivable: booleanSchema,
    /** Whether the leader accepts writes. */
    open: booleanSchema,
    /**
     * The marker that the leader is waiting for, or its whole GTID set during a switchover. A follower that
     * does not know whether it has received it checks and replies immediately.
     */
    marker: (0, import_valibot2.optional)(gtidSetSchema),
    /** This includes `harmless`. */
    electedSet: gtidSetSchema,
    /** The GTIDs that are known to have changed no data (agent/raft/core/harmless.ts). */
    harmless: (0, import_valibot2.optional)(gtidSetSchema),
    serverUuid: stringSchema,
    /**
     * Empty if the recipient already has them (serverUuids.ts). The list is unbounded, because each
     * truncation and clone adds a UUID permanently, and a cluster that rejected its own heartbeats would have
     * no leader.
     */
    knownUuids: listSchema(stringSchema),
    /** The donor for a member that must be cloned: a healthy follower, else the leader. */
    donor: memberId,
    /**
     * Addresses of the members that answered lately, as they gave them. Followers do not talk to each other
     * until one stands for election, and DNS may learn the new address of a restarted pod half a minute late.
     */
    addresses: mapSchema(stringSchema),
    /**
     * The leader asks for the longest promise: too few members would be left to elect another, or it is short
     * of CPU while the cluster is being scaled.
     */
    needed: booleanSchema,
    /** The voters with data that must not acknowledge this leader's commits (agent/raft/core/zones.ts). */
    silent: (0, import_valibot2.optional)(members),
    /** A recent GTID set of the leader. A member that has executed it has caught up. */
    held: (0, import_valibot2.optional)(stringSchema),
    /** Set while the leader prepares a switchover. */
    turn: (0, import_valibot2.optional)(SWITCHOVER_PREPARATION),
    /** The leader suspends mysqld if its lease expires, so it is worth waiting for (agent/raft/core/leaderStall.ts). */
    canSuspend: (0, import_valibot2.optional)(booleanSchema),
    /** The leader's lease has expired, so a newer leader may exist. */
    isSuspended: (0, import_valibot2.optional)(booleanSchema),
    /** The leader is giving up its role because it stalled repeatedly (agent/raft/core/repeatedStalls.ts). */
    isYielding: (0, import_valibot2.optional)(booleanSchema),
    /** The leader's data is corrupt, so it is a donor only as a last resort (agent/raft/core/corruption.ts). */
    isCorrupt: (0, import_valibot2.optional)(booleanSchema)
  }),
  heartbeatReply: objectSchema({
    type: (0, import_valibot2.literal)("heartbeatReply"),
    ...ENVELOPE,
    /** The follower's term. The leader steps down if it is higher than its own. */
    term: countSchema,
    round: countSchema,
    /** The term of the leader from which the follower is replicating, or 0 for none. */
    receiving: countSchema,
    /**
     * Confirms `turn`: the follower replicates from this member, or is this member and has taken over the
     * Service.
     */
    via: (0, import_valibot2.optional)(memberId),
    abstain: booleanSchema,
    /** Last received set the follower saw (a hint for transfers, never for safety). */
    received: gtidSetSchema,
    /** Unbounded, like `knownUuids`. */
    serverUuids: listSchema(stringSchema),
    /** The configuration on the follower's disk. Both numbers are 0 if it has none. */
    configTerm: countSchema,
    configVersion: countSchema,
    /** Whether the sender is a witness. */
    dataless: booleanSchema,
    /** Whether the follower's receiver is, or may be, running with semi-sync enabled. */
    acknowledging: booleanSchema,
    /** How long after the heartbeat the follower will not vote for another member. */
    patienceMs: numberSchema,
    /**
     * Whether the follower could vote now: it is not shutting down, and mysqld is running, so it knows its
     * GTID set.
     */
    canVote: booleanSchema,
    /** Used for the replicas' EndpointSlice, never for safety. */
    health: HEALTH,
    /** The follower has executed the elected set and could take over (agent/raft/core/laggingLeader.ts). */
    canOpen: (0, import_valibot2.optional)(booleanSchema),
    /** The harmless GTIDs that the heartbeat did not list. */
    harmless: (0, import_valibot2.optional)(gtidSetSchema),
    /** How much of its stall budget the follower has used (agent/raft/core/repeatedStalls.ts). */
    stalledMs: (0, import_valibot2.optional)(numberSchema),
    /** The follower's data is corrupt (agent/raft/core/corruption.ts). */
    isCorrupt: (0, import_valibot2.optional)(booleanSchema)
  }),
  /**
   * Asks a silent leader whether it still leads. Only a member that does not lead replies.
   */
  leaderQuery: objectSchema({ type: (0, import_valibot2.literal)("leaderQuery"), ...ENVELOPE, term: countSchema }),
  notLeader: objectSchema({ type: (0, import_valibot2.literal)("notLeader"), ...ENVELOPE }),
  /** Renews only the lease, while a member waits for its disk. */
  keepAlive: objectSchema({ type: (0, import_valibot2.literal)("keepAlive"), ...ENVELOPE, term: countSchema, round: countSchema }),
  keepAliveReply: objectSchema({
    type: (0, import_valibot2.literal)("keepAliveReply"),
    ...ENVELOPE,
    term: countSchema,
    round: countSchema,
    patienceMs: numberSchema
  }),
  timeoutNow: objectSchema({
    type: (0, import_valibot2.literal)("timeoutNow"),
    ...ENVELOPE,
    term: countSchema,
    /** A leader that hands over before it has opened passes on the cause of its own election. */
    cause: openEnumSchema(),
    /**
     * If present, the sender has voted for the recipient in the next term, provided that it has these
     * transactions.
     */
    votedIf: (0, import_valibot2.optional)(gtidSetSchema),
    /** As in the heartbeat, which may arrive later. */
    isYielding: (0, import_valibot2.optional)(booleanSchema)
  }),
  /** A follower that abstains asks the leader for a marker. */
  markerRequest: objectSchema({
    type: (0, import_valibot2.literal)("markerRequest"),
    ...ENVELOPE,
    term: countSchema,
    /** The request time on the follower's clock, which the reply echoes. */
    asked: numberSchema
  }),
  markerReply: objectSchema({
    type: (0, import_valibot2.literal)("markerReply"),
    ...ENVELOPE,
    term: countSchema,
    /** The marker's GTID: a member that holds it holds all that was in the leader's binary log before it. */
    marker: gtidSetSchema,
    /** The value from the request. */
    asked: numberSchema
  })
};
// Annotate the CommonJS export names for ESM import in node:
0 && (module.exports = {
  ACCOUNTS_INSPECTION_REQUEST_SCHEMA,
  ACCOUNTS_INSPECTION_SCHEMA,
  ACCOUNTS_REPORT_SCHEMA,
  ACCOUNT_FINGERPRINT_SCHEMA,
  ACCOUNT_SESSION_LIMITS_SCHEMA,
  AGENT_ROUTE_SCHEMA,
  AGENT_UPDATE_RESPONSE_SCHEMA,
  ARCHIVE_STATE_SCHEMA,
  BINLOG_ACCESS,
  BINLOG_ACCOUNTS_SCHEMA,
  CHECKSUM_REQUEST_SCHEMA,
  CHECKSUM_RESPONSE_SCHEMA,
  CLUSTER_INTENT_SCHEMA,
  CLUSTER_SESSION_LIMITS_SCHEMA,
  COPY_CORRUPTION_SCHEMA,
  CORRUPTION_RECORD_SCHEMA,
  CORRUPTION_SCHEMA,
  DEMOTION_NOTICE_SCHEMA,
  DESIRED_ACCOUNTS_SCHEMA,
  DESIRED_DATABASE,
  DISK_PROBE_SCHEMA,
  DRAIN_RESPONSE_SCHEMA,
  EXTERNAL_ROWS_SCHEMA,
  EXTERNAL_SERVER_STATE_SCHEMA,
  FORWARDED_DRAIN_REQUEST_SCHEMA,
  GROUP_MEMBER_REPORT_SCHEMA,
  INTENT_RESPONSE_SCHEMA,
  IN_PLACE_REBUILD_REQUEST_SCHEMA,
  IN_PLACE_RESTORE_REQUEST_SCHEMA,
  IN_PLACE_RESTORE_RESPONSE_SCHEMA,
  JOB_PROGRESS_SCHEMA,
  KILL_REQUEST_SCHEMA,
  KILL_RESPONSE_SCHEMA,
  LINK_FEED_STATUS_SCHEMA,
  LINK_QUERY_SCHEMA,
  MEMBER_LOAD_SCHEMA,
  MEMBER_STATUS_SCHEMA,
  MEMORY_SUSPECT_SCHEMA,
  PASSWORDS_REQUEST_SCHEMA,
  PASSWORDS_RESPONSE_SCHEMA,
  PASSWORD_POLICY,
  PRIMARY_ADDRESSES_SCHEMA,
  PUBLISH_REQUEST_SCHEMA,
  QUORUM_RECOVERY_PLAN_SCHEMA,
  QUORUM_RECOVERY_REQUEST_SCHEMA,
  QUORUM_RECOVERY_RESULT_SCHEMA,
  RAFT_MESSAGE_SCHEMAS,
  READ_SERVICES_REQUEST_SCHEMA,
  READ_SERVICES_RESPONSE_SCHEMA,
  RECORD_ANNOTATION_SCHEMA,
  REMOTE_PRIMARY_STATE_SCHEMA,
  REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA,
  ROOT_BLOCKER_SCHEMA,
  SCHEMA_CHECK_RESULT_SCHEMA,
  SERVICE_PROBE_REQUEST_SCHEMA,
  SERVICE_PROBE_RESPONSE_SCHEMA,
  SESSION_LIST_SCHEMA,
  SITE_STATUS_SCHEMA,
  SOURCE_CLUSTER_INTENT_SCHEMA,
  SOURCE_WRITE_SCHEMA,
  STATEMENT_EXAMPLE_SCHEMA,
  SUSPECT_PAGE_SCHEMA,
  SWITCHOVER_REQUEST_SCHEMA,
  SWITCHOVER_RESPONSE_SCHEMA,
  TABLE_CHECKSUMS_REQUEST_SCHEMA,
  TABLE_CHECKSUMS_RESPONSE_SCHEMA,
  TOP_STATEMENTS_SCHEMA,
  TRANSACTION_SKIP_REQUEST_SCHEMA,
  UPGRADE_CHECK_RESPONSE_SCHEMA,
  USER_DECLARATION,
  VERIFICATION_REPORT_SCHEMA,
  VERIFICATION_REQUEST_SCHEMA,
  WITHDRAWALS_RESPONSE_SCHEMA,
  WITHDRAWAL_SCHEMA,
  WRITER_ROLE_REQUEST_SCHEMA,
  WRITER_ROLE_RESPONSE_SCHEMA,
  WRITE_PROBE_SCHEMA,
  parseWireMessage
});
