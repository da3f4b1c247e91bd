/** Rows of docs/admission.md for backups, backup schedules and restores. */
export const BACKUP_REJECTION_ROWS = [
  {
    what: "two locations in one entry of `spec.backup.stores`",
    says: "spec.backup.stores[main]: requires exactly one of s3, gcs, azure, pvc, nfs, ref; got s3, pvc. Set exactly one.",
  },
  {
    what: "an encryption key in both a Secret and a file, or in neither",
    says: "spec.encryption.keyring: requires exactly one of secretName, file. Set exactly one.",
  },
  {
    what: "a key file with a relative path",
    says: "spec.encryption.keyring.file: must be an absolute path of letters, digits, dots, dashes and underscores; got keys/keyring. Use a path such as /keys/keyring.",
  },
  {
    what: "a key file that no volume provides",
    says: "spec.encryption.keyring.file: is not in a volume of spec.keyProvider; got /keys/keyring. Add its directory to spec.keyProvider.volumeMounts.",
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
    says: "spec.bootstrap.restore.to.gtid: must be a GTID set; got 23. Use a value such as uuid:23.",
  },
  {
    what: "a `beforeGtid` target that is not a single GTID",
    says: "spec.bootstrap.restore.to.beforeGtid: must be a single GTID; got 23. Use a value such as uuid:23.",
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
    says: "spec.databases: requires method dump; got clone. Remove it, or set method: dump.",
  },
  {
    what: "an invalid backup source",
    says: "spec.from: must be replica, primary or an ordinal. Use a value such as replica or 2.",
  },
  {
    what: "a path outside the store",
    says: "spec.path: must be a relative path; got ../../etc. Use a value such as shop/2026/monday.",
  },
  {
    what: "an invalid cron expression",
    says: "spec.schedule: must be minute, hour, day, month and weekday in numbers; got 61 2 * * *. Use a value such as 30 2 * * *.",
  },
  {
    what: "a cron step that exceeds its field's range",
    says: "spec.schedule: steps cannot be greater than maximum value of part (60); got */90 * * * *. Use a value such as 30 2 * * *.",
  },
  {
    what: "an unknown time zone",
    says: "spec.timeZone: unknown time zone; got Europe/Berlim. Use a value such as Europe/Berlin.",
  },
  {
    what: "an empty `keep`",
    says: "spec.keep: requires last, for, daily, weekly or monthly; got none. Set one, or remove keep.",
  },
];

export const RESTORE_REJECTION_ROWS = [
  {
    what: "replacing a cluster's data without confirmation",
    says: 'spec.confirm: confirmation is required to replace the data of running cluster shop; got "". Set confirm: shop.',
  },
  {
    what: "two backups, or none",
    says: "spec.backup: requires either backup, or store and path; got both. Set only one source.",
  },
  {
    what: "a store without a path, or a path without a store",
    says: "spec.path: store and path must be set together; got only store. Set both, or set backup.",
  },
  {
    what: "more than one recovery target",
    says: "spec.to: requires exactly one of time, gtid, beforeGtid, latest; got 2 of them. Set exactly one.",
  },
  {
    what: "an invalid time, or a time without a time zone",
    says: "spec.to.time: must be a time with its zone; got yesterday. Use a value such as 2026-11-13T02:30Z.",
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
    what: "`tables` together with `databases`",
    says: "spec.tables: cannot be combined with databases or followed; got databases. Remove one of the fields.",
  },
  {
    what: "`into` without `tables`",
    says: "spec.into: requires tables; got app_recovered. List the tables to copy, or remove into.",
  },
  {
    what: "a copy in the table's own database",
    says: "spec.into: must differ from the database of table app.orders; got app. Choose another database, or remove into to restore the table in place.",
  },
  {
    what: "two copies with the same name",
    says: "spec.tables[1]: would have the same name in app_recovered as app.orders; got web.orders. Restore the two tables separately, into different databases.",
  },
  {
    what: "changing `conclude` after it is set",
    says: "spec.conclude: cannot be changed once it is set; got accept -> revert. Revert the change.",
  },
];
