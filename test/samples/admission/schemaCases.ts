/** Requests that the CRD schemas reject, each with a line of the expected response. */
import { clusterFixture, resourceFixture, type AdmissionCase } from "./fixtures";

const withResources = (resources: object) => clusterFixture({ resources });
const extra = (volume: object) =>
  clusterFixture({ storage: { extra: [{ name: "logs", size: "20Gi", mountPath: "/logs", ...volume }] } });
const pooled = (pool: object) => clusterFixture({ readReplicas: [{ name: "eu", ...pool }] });

/** One malformed value for each field that has its own format. */
const MALFORMED_VALUE_CASES: readonly AdmissionCase[] = [
  {
    create: clusterFixture({ storage: { size: "200GB" } }),
    expectedMessage: "spec.storage.size: must be a size; got 200GB. Use a value such as 200Gi.",
  },
  {
    create: clusterFixture({ storage: { autoGrow: { at: "100%", max: "2Ti" } } }),
    expectedMessage: "spec.storage.autoGrow.at: must be 10% to 99%; got 100%. Use a value such as 80%.",
  },
  {
    create: clusterFixture({ storage: { autoGrow: { by: "much", max: "2Ti" } } }),
    expectedMessage:
      "spec.storage.autoGrow.by: must be a percentage or a size; got much. Use a value such as 20% or 50Gi.",
  },
  {
    create: clusterFixture({ storage: { autoGrow: { max: "2TB" } } }),
    expectedMessage: "spec.storage.autoGrow.max: must be a size; got 2TB. Use a value such as 2Ti.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: { medium: "Memory", sizeLimit: "2GB" } } }),
    expectedMessage: "spec.storage.emptyDir.sizeLimit: must be a size; got 2GB. Use a value such as 2Gi.",
  },
  {
    create: clusterFixture({ logs: { slow: { over: "1m" } } }),
    expectedMessage:
      "spec.logs.slow.over: must be a whole number of ms or s; got 1m. Use a value such as 500ms.",
  },
  {
    create: clusterFixture({ monitoring: { podMonitor: { interval: "500ms" } } }),
    expectedMessage:
      "spec.monitoring.podMonitor.interval: must be a whole number of s, m or h; got 500ms. Use a value such as 30s.",
  },
  {
    create: extra({ name: "Logs" }),
    expectedMessage:
      "spec.storage.extra.name: must be lowercase letters, digits and dashes; got Logs. Use a value such as logs.",
  },
  {
    create: extra({ size: "20GB" }),
    expectedMessage: "spec.storage.extra.size: must be a size; got 20GB. Use a value such as 20Gi.",
  },
  {
    create: extra({ mountPath: "logs" }),
    expectedMessage:
      "spec.storage.extra.mountPath: must be a directory; got logs. Use a value such as /logs.",
  },
  {
    create: clusterFixture({ overrides: [{ ordinals: [0], storage: { size: "1TB" } }] }),
    expectedMessage: "spec.overrides.storage.size: must be a size; got 1TB. Use a value such as 200Gi.",
  },
  {
    create: withResources({ requests: { memory: "16GB" } }),
    expectedMessage: "spec.resources.requests.memory: must be a size; got 16GB. Use a value such as 16Gi.",
  },
  {
    create: withResources({ limits: { memory: "500m" } }),
    expectedMessage: "spec.resources.limits.memory: must be a size; got 500m. Use a value such as 16Gi.",
  },
  {
    create: withResources({ requests: { "ephemeral-storage": "-2Gi" } }),
    expectedMessage:
      "spec.resources.requests.ephemeral-storage: must be a size; got -2Gi. Use a value such as 2Gi.",
  },
  {
    create: withResources({ limits: { "ephemeral-storage": "2GB" } }),
    expectedMessage:
      "spec.resources.limits.ephemeral-storage: must be a size; got 2GB. Use a value such as 2Gi.",
  },
  {
    create: clusterFixture({ failover: { heartbeat: "0.2s" } }),
    expectedMessage:
      "spec.failover.heartbeat: must be a whole number of ms or s, up to 99999; got 0.2s. Use a value such as 150ms.",
  },
  {
    create: clusterFixture({ proxy: { check: { interval: "often" } } }),
    expectedMessage:
      "spec.proxy.check.interval: must be a whole number of ms or s, up to 99999; got often. Use a value such as 1s.",
  },
  {
    create: clusterFixture({ failover: { electionTimeout: "a second" } }),
    expectedMessage:
      "spec.failover.electionTimeout: must be a whole number of ms or s, up to 99999; got a second. Use a value such as 1s.",
  },
  {
    create: clusterFixture({ imageCatalog: "Our Images" }),
    expectedMessage:
      "spec.imageCatalog: must be the name of a ConfigMap; got Our Images. Use lowercase letters, digits, dashes and dots.",
  },
  {
    create: clusterFixture({ update: { settle: "5 min" } }),
    expectedMessage:
      "spec.update.settle: must be a whole number of s, m or h; got 5 min. Use a value such as 5m.",
  },
  {
    create: clusterFixture({ maintenance: { windows: [{ schedule: "0 3 * * 0", duration: "2 hrs" }] } }),
    expectedMessage:
      "spec.maintenance.windows.duration: must be a whole number of m or h; got 2 hrs. Use a value such as 2h.",
  },
  {
    create: clusterFixture({ maintenance: { hours: [{ schedule: "0 7 * * 1-5", duration: "12 hrs" }] } }),
    expectedMessage:
      "spec.maintenance.hours.duration: must be a whole number of m or h; got 12 hrs. Use a value such as 12h.",
  },
  {
    create: clusterFixture({ services: { replicas: { maxLag: "10 sec" } } }),
    expectedMessage:
      "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 10 sec. Use a value such as 10s.",
  },
  {
    create: clusterFixture({ services: { replicas: { maxLag: 90 } } }),
    expectedMessage:
      "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 90. Use a value such as 10s.",
  },
  ...[
    ["duration", "90d"],
    ["renewBefore", "30d"],
  ].map(([field = "", example]) => ({
    create: clusterFixture({ tls: { [field]: "3 months" } }),
    expectedMessage: `spec.tls.${field}: must be a whole number of h or d; got 3 months. Use a value such as ${example}.`,
  })),
  {
    create: pooled({ name: "EU" }),
    expectedMessage:
      "spec.readReplicas.name: must be lowercase letters, digits and dashes, starting with a letter; got EU. Choose another name.",
  },
  {
    create: pooled({ storage: { size: "1TB" } }),
    expectedMessage: "spec.readReplicas.storage.size: must be a size; got 1TB. Use a value such as 200Gi.",
  },
  {
    create: clusterFixture({ instances: 2, witness: { storage: { size: "1TB" } } }),
    expectedMessage: "spec.witness.storage.size: must be a size; got 1TB. Use a value such as 10Gi.",
  },
  // A rule that several fields share names only the last path segment. The API server adds the full path.
  {
    create: pooled({ resources: { limits: { memory: "2 Gi" } } }),
    expectedMessage: 'Invalid value: "": memory: must be a size; got 2 Gi. Use a value such as 16Gi.',
  },
  ...buildPathTraversalCases(),
];

/** Tests a name that would resolve to another namespace, in every kind that refers to objects by name. */
function buildPathTraversalCases(): readonly AdmissionCase[] {
  const name = "../../web/secrets/tls";
  const expectedMessage = `must be a valid Kubernetes name; got ${name}. Use lowercase letters, digits, dashes and dots.`;
  const shared = [
    clusterFixture({ backup: { stores: [{ name: "main", ref: { name: "s", namespace: name } }] } }),
    resourceFixture("MySQLBackupStore", { cluster: undefined, secretName: name, s3: { bucket: "shop" } }),
    resourceFixture("MySQLUser", { password: { secretName: name } }),
    resourceFixture("MySQLRestore", { backup: name }),
  ].map((create) => ({ create, expectedMessage: `Invalid value: "string": ${expectedMessage}` }));
  return [
    {
      create: clusterFixture({ tls: { secretName: name } }),
      expectedMessage: `spec.tls.secretName: ${expectedMessage}`,
    },
    ...shared,
  ];
}

/** The schemas enforce these rules even when the webhooks are down. */
export const SCHEMA_REJECTION_CASES: readonly AdmissionCase[] = [
  {
    create: clusterFixture({}, { name: "a".repeat(41) }),
    expectedMessage: "metadata.name: must be a DNS label of at most 32 characters; got 41. Shorten it.",
  },
  {
    create: clusterFixture({ instances: 0 }),
    expectedMessage: "spec.instances: must be 1 to 9; got 0. Set stopped: true to keep data without pods.",
  },
  {
    create: clusterFixture({ instances: 10 }),
    expectedMessage: "spec.instances: must be 1 to 9; got 10. Set stopped: true to keep data without pods.",
  },
  {
    create: clusterFixture({ instances: 3, witness: {} }),
    expectedMessage: "spec.witness: requires an even number of instances; got 3. Remove it, or set 2 or 4.",
  },
  {
    existing: [clusterFixture()],
    patch: { spec: { topology: "group" } },
    expectedMessage:
      "spec.topology: cannot change to or from group; got raft -> group. Create a replica cluster (replicaOf) and promote it.",
  },
  {
    create: clusterFixture({ group: { multiPrimary: true } }),
    expectedMessage: "spec.group: requires topology group; got raft. Remove it.",
  },
  {
    create: clusterFixture({ topology: "async", failover: { wait: "500ms" } }),
    expectedMessage:
      "spec.failover.wait: must be a whole number of s, m or h; got 500ms. Use a value such as 30s.",
  },
  {
    create: clusterFixture({ topology: "async", failover: { zones: "required" } }),
    expectedMessage: "spec.failover.zones: requires topology raft; got async. Remove it.",
  },
  {
    create: clusterFixture({ topology: "group", instances: 4, witness: {} }),
    expectedMessage: "spec.witness: requires topology raft or async; got group. Remove it.",
  },
  {
    create: clusterFixture({ topology: "group", readReplicas: [{ name: "reports" }] }),
    expectedMessage: "spec.readReplicas: requires topology raft or async; got group. Remove it.",
  },
  {
    create: clusterFixture({ topology: "group", failover: { auto: false } }),
    expectedMessage:
      "spec.failover.auto: Group Replication always fails over automatically; got false. Remove it.",
  },
  {
    existing: [clusterFixture({ bootstrap: { init: { database: "app" } } })],
    patch: { spec: { bootstrap: { init: { database: "other" } } } },
    expectedMessage: "spec.bootstrap.init: cannot be changed after creation. Create a new cluster.",
  },
  {
    create: clusterFixture({
      backup: { stores: [{ name: "main", s3: { bucket: "b" }, pvc: { claimName: "c" } }] },
    }),
    expectedMessage:
      "spec.backup.stores[main]: requires exactly one of s3, gcs, azure, pvc, nfs, ref; got s3, pvc. Set exactly one.",
  },
  {
    create: clusterFixture({ encryption: { keyring: { secretName: "key", file: "/keys/keyring" } } }),
    expectedMessage: "spec.encryption.keyring: requires exactly one of secretName, file. Set exactly one.",
  },
  {
    create: clusterFixture({ backup: { encryption: {} } }),
    expectedMessage: "spec.backup.encryption: requires exactly one of secretName, file. Set exactly one.",
  },
  {
    create: clusterFixture({ encryption: { keyring: { file: "keys/keyring" } } }),
    expectedMessage:
      "spec.encryption.keyring.file: must be an absolute path of letters, digits, dots, dashes and underscores; got keys/keyring. Use a path such as /keys/keyring.",
  },
  {
    create: clusterFixture({ backup: { encryption: { file: "/keys/../backup" } } }),
    expectedMessage:
      "spec.backup.encryption.file: must be an absolute path of letters, digits, dots, dashes and underscores; got /keys/../backup. Use a path such as /keys/backup.",
  },
  {
    create: clusterFixture({ failover: { electionTimeout: "300ms" } }),
    expectedMessage: "spec.failover.electionTimeout: must be 4 x heartbeat or more; got 300ms. Set 600ms.",
  },
  // A malformed value gets an explanation instead of a regular expression.
  ...MALFORMED_VALUE_CASES,
  // Rules for the other kinds that depend on a single object.
  {
    create: clusterFixture({ passwords: { overlap: "1 day" } }),
    expectedMessage:
      "spec.passwords.overlap: must be a whole number of h or d; got 1 day. Use a value such as 24h.",
  },
  {
    create: clusterFixture({ passwords: { symbols: "'" } }),
    expectedMessage:
      "spec.passwords.symbols: may contain only !#%&*+,./:;<=>?@^_~-; got '. Remove the other characters.",
  },
  {
    create: clusterFixture({ passwords: { rotate: "monthly" } }),
    expectedMessage:
      "spec.passwords.rotate: must be a whole number of h or d; got monthly. Use a value such as 90d.",
  },
  {
    create: clusterFixture({ passwords: { policy: { reuse: "1y" } } }),
    expectedMessage:
      "spec.passwords.policy.reuse: must be a whole number of days below 10000; got 1y. Use a value such as 365d.",
  },
  {
    create: clusterFixture({ passwords: { policy: { lifetime: "12h" } } }),
    expectedMessage:
      "spec.passwords.policy.lifetime: must be a whole number of days below 10000; got 12h. Use a value such as 180d.",
  },
  {
    create: clusterFixture({ passwords: { policy: { lockTime: "5m" } } }),
    expectedMessage:
      "spec.passwords.policy.lockTime: must be a whole number of days below 10000; got 5m. Use a value such as 1d.",
  },
  {
    create: resourceFixture("MySQLUser", { name: "root" }),
    expectedMessage: "spec.name: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    create: resourceFixture("MySQLUser", {}, "porpoise-agent"),
    expectedMessage:
      "spec.name: the name is reserved; got porpoise-agent. Avoid root, mysql.* and porpoise*.",
  },
  {
    create: resourceFixture("MySQLUser", { name: "a b" }),
    expectedMessage: "spec.name: must be letters, digits and _ . - $; got a b. Choose another name.",
  },
  {
    create: resourceFixture("MySQLUser", {}, "a".repeat(33)),
    expectedMessage: "spec.name: must have at most 32 characters; got 33 from metadata.name. Set spec.name.",
  },
  {
    existing: [resourceFixture("MySQLUser", { name: "api" })],
    patch: { spec: { name: "web" } },
    expectedMessage: "spec.name: cannot be changed after creation. Create a new MySQLUser.",
  },
  {
    existing: [resourceFixture("MySQLUser", {})],
    patch: { spec: { cluster: "other" } },
    expectedMessage: "spec.cluster: cannot be changed after creation. Create a new MySQLUser.",
  },
  {
    existing: [resourceFixture("MySQLUser", {})],
    patch: { spec: { clusterNamespace: "platform" } },
    expectedMessage: "spec.clusterNamespace: cannot be changed after creation. Create a new MySQLUser.",
  },
  {
    create: resourceFixture("MySQLUser", { hosts: ["10.1.%", "a b"] }),
    expectedMessage:
      "spec.hosts: must be a host name, an address, a network or %; got a b. Use a value such as 10.1.% or 10.1.0.0/255.255.0.0.",
  },
  {
    create: resourceFixture("MySQLUser", { rotate: "5m" }),
    expectedMessage: "spec.rotate: must be whole hours or days; got 5m. Use a value such as 12h or 90d.",
  },
  {
    create: resourceFixture("MySQLUser", { rotate: "90d", password: { secretName: "mine" } }),
    expectedMessage:
      "spec.rotate: requires a generated password; got 90d with password.secretName. Remove one of them.",
  },
  {
    create: resourceFixture("MySQLUser", {
      grants: [{ scope: "shop.*", preset: "owner", privileges: ["SELECT"] }],
    }),
    expectedMessage:
      "spec.grants: requires exactly one of privileges, preset; got both on shop.*. Set exactly one.",
  },
  {
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop.*", preset: "admin" }] }),
    expectedMessage: 'spec.grants.scope: preset admin requires global scope; got shop.*. Set scope: "*.*".',
  },
  {
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop", privileges: ["SELECT"] }] }),
    expectedMessage:
      'spec.grants.scope: must be a database, a table or everything; got shop. Write shop.*, shop.orders or "*.*".',
  },
  {
    create: resourceFixture("MySQLUser", { grants: [{ scope: "shop.*", privileges: ["SELECT, INSERT"] }] }),
    expectedMessage:
      "spec.grants.privileges: must be the name of a privilege; got SELECT, INSERT. Use a value such as SELECT or CREATE VIEW, one per entry.",
  },
  {
    create: resourceFixture("MySQLUser", { roles: ["root"] }),
    expectedMessage: "spec.roles: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    existing: [resourceFixture("MySQLDatabase", { name: "orders" })],
    patch: { spec: { name: "orders2" } },
    expectedMessage:
      "spec.name: cannot be changed after creation. Create a new MySQLDatabase; delete this one with deletionPolicy: retain to keep its tables.",
  },
  {
    create: resourceFixture("MySQLDatabase", { name: "sys" }),
    expectedMessage:
      "spec.name: the name is reserved; got sys. Avoid mysql, sys, information_schema, performance_schema and porpoise*.",
  },
  {
    create: resourceFixture("MySQLDatabase", { charset: "utf8mb4", collation: "latin1_bin" }),
    expectedMessage:
      "spec.collation: must belong to charset utf8mb4; got latin1_bin. Remove one of them, or make them match.",
  },
  {
    create: resourceFixture("MySQLBackup", { databases: ["shop"] }),
    expectedMessage: "spec.databases: requires method dump; got clone. Remove it, or set method: dump.",
  },
  {
    create: resourceFixture("MySQLBackup", { from: "anywhere" }),
    expectedMessage: "spec.from: must be replica, primary or an ordinal. Use a value such as replica or 2.",
  },
  {
    create: resourceFixture("MySQLBackup", { path: "../../etc" }),
    expectedMessage:
      "spec.path: must be a relative path; got ../../etc. Use a value such as shop/2026/monday.",
  },
  {
    existing: [resourceFixture("MySQLBackup", { method: "dump" })],
    patch: { spec: { method: "clone" } },
    expectedMessage: "spec.method: cannot be changed after creation. Create a new MySQLBackup.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "61 2 * * *" }),
    expectedMessage:
      "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 61 2 * * *. Use a value such as 30 2 * * *.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "0 0 2 * * *" }),
    expectedMessage:
      "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 0 0 2 * * *. Leave out the seconds. Use a value such as 30 2 * * *.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "@daily" }),
    expectedMessage:
      "spec.schedule: must be minute, hour, day, month and weekday in numbers; got @daily. @daily is 0 0 * * *. Use a value such as 30 2 * * *.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "0 2 * * MON" }),
    expectedMessage:
      "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 0 2 * * MON. MON is 1, SUN is 0, JAN is 1. Use a value such as 30 2 * * *.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", keep: { for: "30 days" } }),
    expectedMessage:
      "spec.keep.for: must be a whole number of s, m, h or d; got 30 days. Use a value such as 30d.",
  },
  {
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", keep: {} }),
    expectedMessage:
      "spec.keep: requires last, for, daily, weekly or monthly; got none. Set one, or remove keep.",
  },
  {
    create: resourceFixture("MySQLRestore", { backup: "nightly", store: "main", path: "x" }),
    expectedMessage: "spec.backup: requires either backup, or store and path; got both. Set only one source.",
  },
  {
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      databases: ["app"],
      tables: [{ database: "app", name: "orders" }],
    }),
    expectedMessage:
      "spec.tables: cannot be combined with databases or followed; got databases. Remove one of the fields.",
  },
  {
    create: resourceFixture("MySQLRestore", { backup: "nightly", into: "app_recovered" }),
    expectedMessage:
      "spec.into: requires tables; got app_recovered. List the tables to copy, or remove into.",
  },
  {
    create: resourceFixture("MySQLRestore", { store: "main" }),
    expectedMessage:
      "spec.path: store and path must be set together; got only store. Set both, or set backup.",
  },
  {
    create: resourceFixture("MySQLRestore", {
      backup: "nightly",
      to: { latest: true, time: "2026-11-13T02:30Z" },
    }),
    expectedMessage:
      "spec.to: requires exactly one of time, gtid, beforeGtid, latest; got 2 of them. Set exactly one.",
  },
  {
    create: resourceFixture("MySQLRestore", { backup: "nightly", to: { time: "yesterday" } }),
    expectedMessage:
      "spec.to.time: must be a time with its zone; got yesterday. Use a value such as 2026-11-13T02:30Z.",
  },
  {
    existing: [resourceFixture("MySQLRestore", { backup: "nightly" })],
    patch: { spec: { backup: "weekly" } },
    expectedMessage: "spec.backup: cannot be changed after creation. Create a new MySQLRestore.",
  },
  {
    existing: [resourceFixture("MySQLRestore", { backup: "nightly", conclude: "accept" })],
    patch: { spec: { conclude: "revert" } },
    expectedMessage:
      "spec.conclude: cannot be changed once it is set; got accept -> revert. Revert the change.",
  },
  {
    create: resourceFixture("MySQLOperation", { type: "restart", switchover: {} }),
    expectedMessage: "spec.switchover: is valid only with type switchover; got restart. Remove it.",
  },
  {
    existing: [resourceFixture("MySQLOperation", { type: "restart" })],
    patch: { spec: { type: "stop" } },
    expectedMessage: "spec.type: cannot be changed after creation. Create a new MySQLOperation.",
  },
];
