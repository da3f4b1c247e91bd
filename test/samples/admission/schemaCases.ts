/** Requests that the CRD schemas reject, each with a line of the expected response. */
import {
  hasRequest,
  clusterFixture,
  extraVolumeFixture,
  readPoolFixture,
  resourceFixture,
  type AdmissionCase,
} from "./fixtures";
import { ALL_REJECTION_ROWS } from "./rows";

const withResources = (resources: object) => clusterFixture({ resources });

/** One malformed value for each field that has its own format. */
const MALFORMED_VALUE_CASES: readonly AdmissionCase[] = [
  {
    create: clusterFixture({ storage: { autoGrow: { max: "2TB" } } }),
    expectedMessage: "spec.storage.autoGrow.max: must be a size; got 2TB. Use a value such as 2Ti.",
  },
  {
    create: clusterFixture({ storage: { emptyDir: { medium: "Memory", sizeLimit: "2GB" } } }),
    expectedMessage: "spec.storage.emptyDir.sizeLimit: must be a size; got 2GB. Use a value such as 2Gi.",
  },
  {
    create: extraVolumeFixture({ size: "20GB" }),
    expectedMessage: "spec.storage.extra.size: must be a size; got 20GB. Use a value such as 20Gi.",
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
    create: readPoolFixture({ storage: { size: "1TB" } }),
    expectedMessage: "spec.readReplicas.storage.size: must be a size; got 1TB. Use a value such as 200Gi.",
  },
  {
    create: clusterFixture({ instances: 2, witness: { storage: { size: "1TB" } } }),
    expectedMessage: "spec.witness.storage.size: must be a size; got 1TB. Use a value such as 10Gi.",
  },
  // A rule that several fields share names only the last path segment. The API server adds the full path.
  {
    create: readPoolFixture({ resources: { limits: { memory: "2 Gi" } } }),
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
  ...ALL_REJECTION_ROWS.filter((row) => row.isSchemaRule && hasRequest(row)),
  {
    create: clusterFixture({ instances: 10 }),
    expectedMessage: "spec.instances: must be 1 to 9; got 10. Set stopped: true to keep data without pods.",
  },
  {
    existing: [clusterFixture({ bootstrap: { init: { database: "app" } } })],
    patch: { spec: { bootstrap: { init: { database: "other" } } } },
    expectedMessage: "spec.bootstrap.init: cannot be changed after creation. Create a new cluster.",
  },
  {
    create: clusterFixture({ backup: { encryption: {} } }),
    expectedMessage: "spec.backup.encryption: requires exactly one of secretName, file. Set exactly one.",
  },
  {
    create: clusterFixture({ backup: { encryption: { file: "/keys/../backup" } } }),
    expectedMessage:
      "spec.backup.encryption.file: must be an absolute path of letters, digits, dots, dashes and underscores; got /keys/../backup. Use a path such as /keys/backup.",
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
    create: clusterFixture({ passwords: { policy: { lockTime: "5m" } } }),
    expectedMessage:
      "spec.passwords.policy.lockTime: must be a whole number of days below 10000; got 5m. Use a value such as 1d.",
  },
  {
    create: resourceFixture("MySQLUser", {}, "porpoise-agent"),
    expectedMessage:
      "spec.name: the name is reserved; got porpoise-agent. Avoid root, mysql.* and porpoise*.",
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
    create: resourceFixture("MySQLUser", { roles: ["root"] }),
    expectedMessage: "spec.roles: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  },
  {
    create: resourceFixture("MySQLDatabase", { name: "sys" }),
    expectedMessage:
      "spec.name: the name is reserved; got sys. Avoid mysql, sys, information_schema, performance_schema and porpoise*.",
  },
  {
    existing: [resourceFixture("MySQLBackup", { method: "dump" })],
    patch: { spec: { method: "clone" } },
    expectedMessage: "spec.method: cannot be changed after creation. Create a new MySQLBackup.",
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
    existing: [resourceFixture("MySQLRestore", { backup: "nightly" })],
    patch: { spec: { backup: "weekly" } },
    expectedMessage: "spec.backup: cannot be changed after creation. Create a new MySQLRestore.",
  },
];
