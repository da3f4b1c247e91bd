/** Requests that the CRD schemas reject, each with a line of the expected response. */
import {
  buildRejection,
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
  buildRejection(
    clusterFixture({ storage: { autoGrow: { max: "2TB" } } }),
    "spec.storage.autoGrow.max: must be a size; got 2TB. Use a value such as 2Ti.",
  ),
  buildRejection(
    clusterFixture({ storage: { emptyDir: { medium: "Memory", sizeLimit: "2GB" } } }),
    "spec.storage.emptyDir.sizeLimit: must be a size; got 2GB. Use a value such as 2Gi.",
  ),
  buildRejection(
    extraVolumeFixture({ size: "20GB" }),
    "spec.storage.extra.size: must be a size; got 20GB. Use a value such as 20Gi.",
  ),
  buildRejection(
    clusterFixture({ overrides: [{ ordinals: [0], storage: { size: "1TB" } }] }),
    "spec.overrides.storage.size: must be a size; got 1TB. Use a value such as 200Gi.",
  ),
  buildRejection(
    withResources({ requests: { memory: "16GB" } }),
    "spec.resources.requests.memory: must be a size; got 16GB. Use a value such as 16Gi.",
  ),
  buildRejection(
    withResources({ limits: { memory: "500m" } }),
    "spec.resources.limits.memory: must be a size; got 500m. Use a value such as 16Gi.",
  ),
  buildRejection(
    withResources({ requests: { "ephemeral-storage": "-2Gi" } }),
    "spec.resources.requests.ephemeral-storage: must be a size; got -2Gi. Use a value such as 2Gi.",
  ),
  buildRejection(
    withResources({ limits: { "ephemeral-storage": "2GB" } }),
    "spec.resources.limits.ephemeral-storage: must be a size; got 2GB. Use a value such as 2Gi.",
  ),
  buildRejection(
    clusterFixture({ proxy: { check: { interval: "often" } } }),
    "spec.proxy.check.interval: must be a whole number of ms or s, up to 99999; got often. Use a value such as 1s.",
  ),
  buildRejection(
    clusterFixture({ failover: { electionTimeout: "a second" } }),
    "spec.failover.electionTimeout: must be a whole number of ms or s, up to 99999; got a second. Use a value such as 1s.",
  ),
  buildRejection(
    clusterFixture({ services: { replicas: { maxLag: 90 } } }),
    "spec.services.replicas.maxLag: must be a whole number of ms, s, m, h or d; got 90. Use a value such as 10s.",
  ),
  ...[
    ["duration", "90d"],
    ["renewBefore", "30d"],
  ].map(([field = "", example]) =>
    buildRejection(
      clusterFixture({ tls: { [field]: "3 months" } }),
      `spec.tls.${field}: must be a whole number of h or d; got 3 months. Use a value such as ${example}.`,
    ),
  ),
  buildRejection(
    readPoolFixture({ storage: { size: "1TB" } }),
    "spec.readReplicas.storage.size: must be a size; got 1TB. Use a value such as 200Gi.",
  ),
  buildRejection(
    clusterFixture({ instances: 2, witness: { storage: { size: "1TB" } } }),
    "spec.witness.storage.size: must be a size; got 1TB. Use a value such as 10Gi.",
  ),
  // A rule that several fields share names only the last path segment. The API server adds the full path.
  buildRejection(
    readPoolFixture({ resources: { limits: { memory: "2 Gi" } } }),
    'Invalid value: "": memory: must be a size; got 2 Gi. Use a value such as 16Gi.',
  ),
  ...buildPathTraversalCases(),
];

/** Tests a name that would resolve to another namespace, in every kind that refers to objects by name. */
function buildPathTraversalCases(): readonly AdmissionCase[] {
  const name = "../../web/secrets/tls";
  const problem = `must be a valid Kubernetes name; got ${name}. Use lowercase letters, digits, dashes and dots.`;
  const shared = [
    clusterFixture({ backup: { stores: [{ name: "main", ref: { name: "s", namespace: name } }] } }),
    resourceFixture("MySQLBackupStore", { cluster: undefined, secretName: name, s3: { bucket: "shop" } }),
    resourceFixture("MySQLUser", { password: { secretName: name } }),
    resourceFixture("MySQLRestore", { backup: name }),
  ].map((create) => buildRejection(create, `Invalid value: "string": ${problem}`));
  return [
    buildRejection(clusterFixture({ tls: { secretName: name } }), `spec.tls.secretName: ${problem}`),
    ...shared,
  ];
}

/** The schemas enforce these rules even when the webhooks are down. */
export const SCHEMA_REJECTION_CASES: readonly AdmissionCase[] = [
  ...ALL_REJECTION_ROWS.filter((row) => row.isSchemaRule && hasRequest(row)),
  buildRejection(
    clusterFixture({ instances: 10 }),
    "spec.instances: must be 1 to 9; got 10. Set stopped: true to keep data without pods.",
  ),
  {
    existing: [clusterFixture({ bootstrap: { init: { database: "app" } } })],
    patch: { spec: { bootstrap: { init: { database: "other" } } } },
    expectedMessage: "spec.bootstrap.init: cannot be changed after creation. Create a new cluster.",
  },
  buildRejection(
    clusterFixture({ backup: { encryption: {} } }),
    "spec.backup.encryption: requires exactly one of secretName, file. Set exactly one.",
  ),
  buildRejection(
    clusterFixture({ backup: { encryption: { file: "/keys/../backup" } } }),
    "spec.backup.encryption.file: must be an absolute path of letters, digits, dots, dashes and underscores; got /keys/../backup. Use a path such as /keys/backup.",
  ),
  // A malformed value gets an explanation instead of a regular expression.
  ...MALFORMED_VALUE_CASES,
  // Rules for the other kinds that depend on a single object.
  buildRejection(
    clusterFixture({ passwords: { overlap: "1 day" } }),
    "spec.passwords.overlap: must be a whole number of h or d; got 1 day. Use a value such as 24h.",
  ),
  buildRejection(
    clusterFixture({ passwords: { rotate: "monthly" } }),
    "spec.passwords.rotate: must be a whole number of h or d; got monthly. Use a value such as 90d.",
  ),
  buildRejection(
    clusterFixture({ passwords: { policy: { reuse: "1y" } } }),
    "spec.passwords.policy.reuse: must be a whole number of days below 10000; got 1y. Use a value such as 365d.",
  ),
  buildRejection(
    clusterFixture({ passwords: { policy: { lockTime: "5m" } } }),
    "spec.passwords.policy.lockTime: must be a whole number of days below 10000; got 5m. Use a value such as 1d.",
  ),
  buildRejection(
    resourceFixture("MySQLUser", {}, "porpoise-agent"),
    "spec.name: the name is reserved; got porpoise-agent. Avoid root, mysql.* and porpoise*.",
  ),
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
  buildRejection(
    resourceFixture("MySQLUser", { roles: ["root"] }),
    "spec.roles: the name is reserved; got root. Avoid root, mysql.* and porpoise*.",
  ),
  buildRejection(
    resourceFixture("MySQLDatabase", { name: "sys" }),
    "spec.name: the name is reserved; got sys. Avoid mysql, sys, information_schema, performance_schema and porpoise*.",
  ),
  {
    existing: [resourceFixture("MySQLBackup", { method: "dump" })],
    patch: { spec: { method: "clone" } },
    expectedMessage: "spec.method: cannot be changed after creation. Create a new MySQLBackup.",
  },
  buildRejection(
    resourceFixture("MySQLBackupSchedule", { schedule: "0 0 2 * * *" }),
    "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 0 0 2 * * *. Leave out the seconds. Use a value such as 30 2 * * *.",
  ),
  buildRejection(
    resourceFixture("MySQLBackupSchedule", { schedule: "@daily" }),
    "spec.schedule: must be minute, hour, day, month and weekday in numbers; got @daily. @daily is 0 0 * * *. Use a value such as 30 2 * * *.",
  ),
  buildRejection(
    resourceFixture("MySQLBackupSchedule", { schedule: "0 2 * * MON" }),
    "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 0 2 * * MON. MON is 1, SUN is 0, JAN is 1. Use a value such as 30 2 * * *.",
  ),
  buildRejection(
    resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", keep: { for: "30 days" } }),
    "spec.keep.for: must be a whole number of s, m, h or d; got 30 days. Use a value such as 30d.",
  ),
  {
    existing: [resourceFixture("MySQLRestore", { backup: "nightly" })],
    patch: { spec: { backup: "weekly" } },
    expectedMessage: "spec.backup: cannot be changed after creation. Create a new MySQLRestore.",
  },
];
