/** Rows of docs/admission.md for backups, backup schedules and restores. */
export const OF_BACKUPS = [
  {
    what: "two locations in one entry of `spec.backup.stores`",
    says: "spec.backup.stores[main]: takes one of s3, gcs, azure, pvc, nfs, ref; got s3, pvc. Keep one.",
  },
  {
    what: "a MySQLBackupStore that does not allow the namespace",
    says: "spec.backup.stores[0].ref: MySQLBackupStore platform/shared does not allow namespace retail. Add retail to spec.allowedNamespaces of platform/shared.",
  },
  {
    what: "a recovery target in the future",
    says: "spec.bootstrap.restore.to.time: is in the future; got 2126-11-13T02:30:00Z. Use a time in the past, or set latest: true.",
  },
  {
    what: "a `gtid` target that is not a GTID set",
    says: "spec.bootstrap.restore.to.gtid: must be a GTID set; got 23. Write it as uuid:23.",
  },
  {
    what: "a `beforeGtid` target that is not a single GTID",
    says: "spec.bootstrap.restore.to.beforeGtid: must be a single GTID; got 23. Write it as uuid:23.",
  },
  {
    what: "skipping transactions without a recovery target",
    says: "spec.bootstrap.restore.skipGtids: requires a recovery target, because transactions can be skipped only during binary log replay. Set spec.bootstrap.restore.to.",
  },
  {
    what: "changing the backup while a new cluster is being restored",
    says: "spec.bootstrap.restore: cannot be changed until the cluster is initialised. Wait until shop is Ready, or delete and recreate it.",
  },
  {
    what: "a reserved name for the initial database or its owner",
    says: "spec.bootstrap.init.database: is reserved for MySQL or Porpoise; got mysql. Choose another name.",
  },
  {
    what: "a collation that belongs to another character set",
    says: "spec.bootstrap.init.collation: does not match character set latin1; got utf8mb4_bin. Remove the charset or the collation.",
  },
  {
    what: "a custom path in the store",
    says: "spec.path: not supported yet; got shop/monday. Remove it.",
  },
  {
    what: "selected databases in a physical backup",
    says: "spec.databases: needs method dump; got clone. Remove it, or set method: dump.",
  },
  {
    what: "an invalid backup source",
    says: "spec.from: must be replica, primary or an ordinal. Write it as replica or 2.",
  },
  {
    what: "a path outside the store",
    says: "spec.path: must be names with slashes between them; got ../../etc. Write it as shop/2026/monday.",
  },
  {
    what: "an invalid cron expression",
    says: "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 61 2 * * *. Write it as 30 2 * * *.",
  },
  {
    what: "a cron step that exceeds its field's range",
    says: "spec.schedule: steps cannot be greater than maximum value of part (60); got */90 * * * *. Write it as 30 2 * * *.",
  },
  {
    what: "an unknown time zone",
    says: "spec.timeZone: unknown time zone; got Europe/Berlim. Write it as Europe/Berlin.",
  },
  {
    what: "an empty `keep`",
    says: "spec.keep: needs last, for, daily, weekly or monthly; got none. Write one, or remove keep.",
  },
];

export const OF_RESTORES = [
  {
    what: "replacing a cluster's data without confirmation",
    says: 'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
  },
  {
    what: "two backups, or none",
    says: "spec.backup: takes one of backup, store with path; got both. Keep one.",
  },
  {
    what: "a store without a path, or a path without a store",
    says: "spec.path: belongs to store; got store alone. Write both, or name a backup.",
  },
  {
    what: "more than one recovery target",
    says: "spec.to: takes one of time, gtid, beforeGtid, latest; got 2 of them. Keep one.",
  },
  {
    what: "an invalid time, or a time without a time zone",
    says: "spec.to.time: must be a time with its zone; got yesterday. Write it as 2026-11-13T02:30Z.",
  },
  {
    what: "a time outside the recovery window",
    says: "spec.to.time: is outside the recovery window; got 2026-11-01T00:00Z. Choose 2026-11-13T02:30Z or later.",
  },
  {
    what: "system databases",
    says: "spec.databases: is reserved; got mysql. List only application databases.",
  },
  {
    what: "changing `conclude` after it is set",
    says: "spec.conclude: is done and cannot be undone; got accept -> revert. Put it back.",
  },
];
