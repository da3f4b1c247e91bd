/** Rows of docs/admission.md for backups, backup schedules and restores. */
import {
  clusterFixture,
  resourceFixture,
  STATUS_WITH_RECOVERY_WINDOW,
  healthyClusterFixture,
  type AdmissionDocRow,
} from "./fixtures";

const bootstrapFromNightly = (spec: object) =>
  clusterFixture({ bootstrap: { restore: { backup: "nightly", ...spec } } });

export const BACKUP_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "two locations in one entry of `spec.backup.stores`",
    create: clusterFixture({
      backup: { stores: [{ name: "main", s3: { bucket: "b" }, pvc: { claimName: "c" } }] },
    }),
    expectedMessage:
      "spec.backup.stores[main]: requires exactly one of s3, gcs, azure, pvc, nfs, ref; got s3, pvc. Set exactly one.",
    isSchemaRule: true,
  },
  {
    description: "an encryption key in both a Secret and a file, or in neither",
    create: clusterFixture({ encryption: { keyring: { secretName: "key", file: "/keys/keyring" } } }),
    expectedMessage: "spec.encryption.keyring: requires exactly one of secretName, file. Set exactly one.",
    isSchemaRule: true,
  },
  {
    description: "an option that would put temporary files or query logs of an encrypted cluster on a disk",
    create: clusterFixture({
      encryption: { keyring: { secretName: "key" } },
      config: { tmpdir: "/data/tmp" },
    }),
    expectedMessage:
      "spec.config.tmpdir: could write rows to disk in plain text despite spec.encryption. Remove it.",
  },
  {
    description: "unencrypted backups of an encrypted cluster",
    create: clusterFixture({ encryption: { keyring: { secretName: "key" } }, backup: { unencrypted: true } }),
    expectedMessage:
      "spec.backup.unencrypted: would store the rows of an encrypted cluster in plain text; got true. Remove it.",
  },
  {
    description: "unencrypted binary logs in a new encrypted cluster",
    create: clusterFixture({ encryption: { keyring: { secretName: "key" }, binlog: false } }),
    expectedMessage:
      "spec.encryption.binlog: would store every changed row in plain text; got false. Remove it.",
  },
  {
    description: "an unencrypted replica cluster or clone of an encrypted cluster",
    existing: [{ ...clusterFixture({ encryption: { keyring: { secretName: "key" } } }), name: "vault" }],
    create: clusterFixture({ replicaOf: { cluster: "vault" } }),
    expectedMessage:
      "spec.replicaOf.cluster: is encrypted, and this cluster would store its rows in plain text; got vault. Set spec.encryption.",
  },
  {
    description: "a key file with a relative path",
    create: clusterFixture({ encryption: { keyring: { file: "keys/keyring" } } }),
    expectedMessage:
      "spec.encryption.keyring.file: must be an absolute path of letters, digits, dots, dashes and underscores; got keys/keyring. Use a path such as /keys/keyring.",
    isSchemaRule: true,
  },
  {
    description: "a key file that no volume provides",
    create: clusterFixture({ encryption: { keyring: { file: "/keys/keyring" } } }),
    expectedMessage:
      "spec.encryption.keyring.file: is not in a volume of spec.keyProvider; got /keys/keyring. Add its directory to spec.keyProvider.volumeMounts.",
  },
  {
    description: "a MySQLBackupStore that does not allow the namespace",
    existing: [
      { kind: "MySQLBackupStore", name: "shared", namespace: "platform", spec: { gcs: { bucket: "mysql" } } },
    ],
    create: clusterFixture({
      backup: { stores: [{ name: "main", ref: { name: "shared", namespace: "platform" } }] },
    }),
    namespace: "retail",
    expectedMessage:
      "spec.backup.stores[0].ref: MySQLBackupStore platform/shared does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shared.",
  },
  {
    description: "a recovery target in the future",
    create: bootstrapFromNightly({ to: { time: "2126-11-13T02:30:00Z" } }),
    expectedMessage:
      "spec.bootstrap.restore.to.time: is in the future; got 2126-11-13T02:30:00Z. Use a time in the past, or set latest: true.",
  },
  {
    description: "a `gtid` target that is not a GTID set",
    create: bootstrapFromNightly({ to: { gtid: "23" } }),
    expectedMessage:
      "spec.bootstrap.restore.to.gtid: must be a GTID set; got 23. Use a value such as uuid:23.",
  },
  {
    description: "a `beforeGtid` target that is not a single GTID",
    create: bootstrapFromNightly({ to: { beforeGtid: "23" } }),
    expectedMessage:
      "spec.bootstrap.restore.to.beforeGtid: must be a single GTID; got 23. Use a value such as uuid:23.",
  },
  {
    description: "skipping transactions without a recovery target",
    create: bootstrapFromNightly({ skipGtids: "3e11fa47-71ca-11e1-9e33-c80aa9429562:23" }),
    expectedMessage:
      "spec.bootstrap.restore.skipGtids: requires a recovery target, because transactions can be skipped only during binary log replay. Set spec.bootstrap.restore.to.",
  },
  {
    description: "changing the backup while a new cluster is being restored",
    existing: [clusterFixture({ bootstrap: { restore: { backup: "nightly" } } })],
    patch: { spec: { bootstrap: { restore: { backup: "other" } } } },
    expectedMessage:
      "spec.bootstrap.restore: cannot be changed until the cluster is initialised. Wait until shop is Ready, or delete and recreate it.",
  },
  {
    description: "a restore for a cluster that already has data",
    waiver: "later-restore",
    existing: [healthyClusterFixture()],
    patch: { spec: { bootstrap: { restore: { backup: "other" } } } },
    expectedMessage:
      "spec.bootstrap.restore: would restore nothing, because shop already has data. Use another name, or a MySQLRestore. If the field is meant for recreating shop without its volumes, add the annotation porpoise.dev/allow: later-restore.",
  },
  {
    description: "a reserved name for the initial database or its owner",
    create: clusterFixture({ bootstrap: { init: { database: "mysql" } } }),
    expectedMessage:
      "spec.bootstrap.init.database: is reserved for MySQL or Porpoise; got mysql. Choose another name.",
  },
  {
    description: "a collation that belongs to another character set",
    create: clusterFixture({ bootstrap: { init: { charset: "latin1", collation: "utf8mb4_bin" } } }),
    expectedMessage:
      "spec.bootstrap.init.collation: does not match character set latin1; got utf8mb4_bin. Remove the charset or the collation.",
  },
  {
    description: "selected databases in a physical backup",
    create: resourceFixture("MySQLBackup", { databases: ["shop"] }),
    expectedMessage: "spec.databases: requires method dump; got clone. Remove it, or set method: dump.",
    isSchemaRule: true,
  },
  {
    description: "an invalid backup source",
    create: resourceFixture("MySQLBackup", { from: "anywhere" }),
    expectedMessage: "spec.from: must be replica, primary or an ordinal. Use a value such as replica or 2.",
    isSchemaRule: true,
  },
  {
    description: "a path outside the store",
    create: resourceFixture("MySQLRestore", { store: "main", path: "../../etc" }),
    expectedMessage:
      "spec.path: must be a relative path; got ../../etc. Use a value such as shop/2026/monday.",
    isSchemaRule: true,
  },
  {
    description: "an invalid cron expression",
    create: resourceFixture("MySQLBackupSchedule", { schedule: "61 2 * * *" }),
    expectedMessage:
      "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 61 2 * * *. Use a value such as 30 2 * * *.",
    isSchemaRule: true,
  },
  {
    description: "a cron step that exceeds its field's range",
    create: resourceFixture("MySQLBackupSchedule", { schedule: "*/90 * * * *" }),
    expectedMessage:
      "spec.schedule: steps cannot be greater than maximum value of part (60); got */90 * * * *. Use a value such as 30 2 * * *.",
  },
  {
    description: "months written as `m`, also in `expires` and `backup.archive.keep`",
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", keep: { for: "6m" } }),
    expectedMessage:
      "spec.keep.for: m means minutes, so data would be deleted after 6 minutes; got 6m. For months, write 180d. If you mean minutes, write 360s.",
  },
  {
    description: "an expiry that is shorter than `keep`",
    create: resourceFixture("MySQLBackupSchedule", {
      schedule: "30 2 * * *",
      keep: { monthly: 12 },
      template: { expires: "30d" },
    }),
    expectedMessage:
      "spec.template.expires: would delete backups that keep selects; got 30d. Remove one of the two.",
  },
  {
    description: "an unknown time zone",
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", timeZone: "Europe/Berlim" }),
    expectedMessage:
      "spec.timeZone: unknown time zone; got Europe/Berlim. Use a value such as Europe/Berlin.",
  },
  {
    description: "an empty `keep`",
    create: resourceFixture("MySQLBackupSchedule", { schedule: "30 2 * * *", keep: {} }),
    expectedMessage:
      "spec.keep: requires last, for, daily, weekly or monthly; got none. Set one, or remove keep.",
    isSchemaRule: true,
  },
];

const restoreNightly = (spec: object) => resourceFixture("MySQLRestore", { backup: "nightly", ...spec });

export const RESTORE_REJECTION_ROWS: readonly AdmissionDocRow[] = [
  {
    description: "replacing a cluster's data without confirmation",
    existing: [healthyClusterFixture()],
    create: resourceFixture("MySQLRestore", { backup: "nightly" }),
    expectedMessage:
      'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
  },
  {
    description: "two backups, or none",
    create: restoreNightly({ store: "main", path: "x" }),
    expectedMessage: "spec.backup: requires either backup, or store and path; got both. Set only one source.",
    isSchemaRule: true,
  },
  {
    description: "a store without a path, or a path without a store",
    create: resourceFixture("MySQLRestore", { store: "main" }),
    expectedMessage:
      "spec.path: store and path must be set together; got only store. Set both, or set backup.",
    isSchemaRule: true,
  },
  {
    description: "more than one recovery target",
    create: restoreNightly({ to: { latest: true, time: "2026-11-13T02:30Z" } }),
    expectedMessage:
      "spec.to: requires exactly one of time, gtid, beforeGtid, latest; got 2 of them. Set exactly one.",
    isSchemaRule: true,
  },
  {
    description: "an invalid time, or a time without a time zone",
    create: restoreNightly({ to: { time: "yesterday" } }),
    expectedMessage:
      "spec.to.time: must be a time with its zone; got yesterday. Use a value such as 2026-11-13T02:30Z.",
    isSchemaRule: true,
  },
  {
    description: "a time outside the recovery window",
    existing: [clusterFixture({}, { status: STATUS_WITH_RECOVERY_WINDOW })],
    create: restoreNightly({ confirm: "shop", to: { time: "2026-11-01T00:00Z" } }),
    expectedMessage:
      "spec.to.time: is outside the recovery window; got 2026-11-01T00:00Z. Choose 2026-11-13T02:30Z or later.",
  },
  {
    description: "system databases",
    existing: [healthyClusterFixture()],
    create: restoreNightly({ confirm: "shop", databases: ["mysql"] }),
    expectedMessage: "spec.databases: is reserved; got mysql. List only application databases.",
  },
  {
    description: "`tables` together with `databases`",
    create: restoreNightly({ databases: ["app"], tables: [{ database: "app", name: "orders" }] }),
    expectedMessage:
      "spec.tables: cannot be combined with databases or followed; got databases. Remove one of the fields.",
    isSchemaRule: true,
  },
  {
    description: "`into` without `tables`",
    create: restoreNightly({ into: "app_recovered" }),
    expectedMessage:
      "spec.into: requires tables; got app_recovered. List the tables to copy, or remove into.",
    isSchemaRule: true,
  },
  {
    description: "a copy in the table's own database",
    existing: [healthyClusterFixture()],
    create: restoreNightly({ into: "app", tables: [{ database: "app", name: "orders" }] }),
    expectedMessage:
      "spec.into: must differ from the database of table app.orders; got app. Choose another database, or remove into to restore the table in place.",
  },
  {
    description: "two copies with the same name",
    existing: [healthyClusterFixture()],
    create: restoreNightly({
      into: "app_recovered",
      tables: [
        { database: "app", name: "orders" },
        { database: "web", name: "orders" },
      ],
    }),
    expectedMessage:
      "spec.tables[1]: would have the same name in app_recovered as app.orders; got web.orders. Restore the two tables separately, into different databases.",
  },
  {
    description: "changing `conclude` after it is set",
    existing: [restoreNightly({ conclude: "accept" })],
    patch: { spec: { conclude: "revert" } },
    expectedMessage:
      "spec.conclude: cannot be changed once it is set; got accept -> revert. Keep the original value.",
    isSchemaRule: true,
  },
];
