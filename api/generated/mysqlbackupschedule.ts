// Generated from crds/mysqlbackupschedule.yaml by `npm run generate`. Do not edit.

/** Retention policy, with at least one field. If unset, all backups are kept. Otherwise a backup is deleted with its data unless one of the fields selects it, or the cluster's point-in-time recovery window (backup.archive.keep), a differential backup or a restore needs it. The last successful backup, the last complete backup of each of the cluster's histories, and backups with expires: never are always kept. */
export interface MySQLBackupScheduleSpecKeep {
  /** Number of most recent successful backups to keep, regardless of age. */
  readonly last?: number;
  /** Keeps backups that are younger than this duration, such as 30d. */
  readonly for?: string;
  /** Number of days (UTC) for which the last backup of the day is kept. Days without a backup do not count. */
  readonly daily?: number;
  /** Number of weeks for which the last backup of the week is kept. Weeks start on Monday. */
  readonly weekly?: number;
  /** Number of months for which the last backup of the month is kept. */
  readonly monthly?: number;
}

/** Template for the MySQLBackups that this schedule creates. The fields have the same meaning as in MySQLBackup. */
export interface MySQLBackupScheduleSpecTemplate {
  /** Name of a store in the cluster's spec.backup.stores. Defaults to the first store. */
  readonly store?: string;
  /** Backup method: clone (physical backup), dump (logical backup) or snapshot (VolumeSnapshot). Default: "clone". */
  readonly method?: "clone" | "dump" | "snapshot";
  /** Type of a backup with method clone. full, the default, stores all data. differential stores only the pages that differ from the last full backup, and takes a full backup if there is no usable one. auto also takes a full backup when the last one is older than fullEvery, or when the latest differential backup exceeded half its size. */
  readonly type?: "full" | "differential" | "auto";
  /** With type auto, the age of the last full backup at which a new one is taken. Defaults to 7d. */
  readonly fullEvery?: string;
  /** Instance to back up: replica, primary, or an instance ordinal such as 2. Defaults to the cluster's backup.from. */
  readonly from?: number | string;
  /** Databases to back up with method dump. Defaults to all databases. */
  readonly databases?: readonly string[];
  /** Time limit after which a backup fails, such as 6h. Defaults to the cluster's backup.job.deadline. */
  readonly deadline?: string;
  /** How long after completion each backup and its data are deleted, such as 30d. If unset, only keep applies. */
  readonly expires?: string;
  /** Whether manually deleting a MySQLBackup also deletes its data in the store. Default: "retain". */
  readonly deletionPolicy?: "retain" | "delete";
}

/** A query that the restored data must satisfy. It can read only the application databases. */
export interface MySQLBackupScheduleSpecRestoreTestAssertion {
  /** One query that returns one row with one column. The test passes if the value is 1 (TRUE). */
  readonly sql: string;
  /** Default database of the query. If unset, table names must include their database. */
  readonly database?: string;
  /** Time limit of the query, at most 24h. Default: "5m". */
  readonly timeout?: string;
}

/** Regularly restores the latest backup and the archived binary logs onto a temporary volume, checks the data and deletes the volume. The cluster is not affected. */
export interface MySQLBackupScheduleSpecRestoreTest {
  /** If false, no restore tests run, and a running one is cancelled. Default: true. */
  readonly enabled?: boolean;
  /** Schedule of the tests in cron format, in spec.timeZone. For example, 0 6 * * 0 runs every Sunday at 06:00. */
  readonly schedule: string;
  /** Ways in which the restored data may differ from its source. Any other known difference fails the test, as it would a restore. */
  readonly acceptDifferences?: readonly (
    | "missingCommits"
    | "options"
    | "rows"
    | "generatedValues"
    | "constraints"
    | "uncheckedSkips"
    | "definers"
    | "collations"
    | "definitions"
    | "plainFiles"
    | "all"
  )[];
  /** A query that the restored data must satisfy. It can read only the application databases. */
  readonly assertion?: MySQLBackupScheduleSpecRestoreTestAssertion;
}

/** Schedule, backup settings and retention policy. */
export interface MySQLBackupScheduleSpec {
  /** Name of the MySQLCluster. Immutable. */
  readonly cluster: string;
  /** Namespace of the MySQLCluster. Defaults to this object's namespace. A cluster in another namespace must list this namespace in allowedNamespaces. Immutable. */
  readonly clusterNamespace?: string;
  /** Schedule in numeric cron format: minute, hour, day of month, month, day of week. For example, 30 2 * * * runs every day at 02:30. */
  readonly schedule: string;
  /** Time zone of the schedule, such as Europe/Berlin. Defaults to UTC. */
  readonly timeZone?: string;
  /** If true, no new backups are started. Existing backups are kept. Default: false. */
  readonly suspend?: boolean;
  /** If true, the first backup starts immediately. Default: false. */
  readonly immediate?: boolean;
  /** How late a missed run may still start, for example after a controller outage, such as 2h. Defaults to 2m. If several runs were missed, only the latest one starts. */
  readonly startDeadline?: string;
  /** What to do if the previous backup is still running. forbid skips the new run. queue starts it afterwards; at most one run is queued. Default: "forbid". */
  readonly concurrency?: "forbid" | "queue";
  /** Retention policy, with at least one field. If unset, all backups are kept. Otherwise a backup is deleted with its data unless one of the fields selects it, or the cluster's point-in-time recovery window (backup.archive.keep), a differential backup or a restore needs it. The last successful backup, the last complete backup of each of the cluster's histories, and backups with expires: never are always kept. */
  readonly keep?: MySQLBackupScheduleSpecKeep;
  /** Template for the MySQLBackups that this schedule creates. The fields have the same meaning as in MySQLBackup. */
  readonly template?: MySQLBackupScheduleSpecTemplate;
  /** Regularly restores the latest backup and the archived binary logs onto a temporary volume, checks the data and deletes the volume. The cluster is not affected. */
  readonly restoreTest?: MySQLBackupScheduleSpecRestoreTest;
}

export interface MySQLBackupScheduleStatusConditionsItem {
  /** Condition type: Ready or Stalled. */
  readonly type: string;
  /** Status of the condition: True, False or Unknown. */
  readonly status: "True" | "False" | "Unknown";
  /** Machine-readable reason for the condition's status. */
  readonly reason: string;
  /** Human-readable explanation of the condition's status. */
  readonly message: string;
  /** Time at which the condition's status last changed. */
  readonly lastTransitionTime: string;
  /** The metadata.generation that this condition describes. */
  readonly observedGeneration?: number;
}

/** The latest backup that was created ahead of the schedule because the cluster started a new history. */
export interface MySQLBackupScheduleStatusNewHistory {
  /** Folder of the history in the store, followed by the start of its timeline unless that is the first. */
  readonly history: string;
  /** Time at which the backup was created. */
  readonly backupTime: string;
}

/** The test in progress. */
export interface MySQLBackupScheduleStatusRestoreTestCurrent {
  /** Name of the MySQLBackup under test. Retention and expiry do not delete it. */
  readonly backup: string;
  /** Start time. */
  readonly startTime: string;
}

/** Result of the most recent test. */
export interface MySQLBackupScheduleStatusRestoreTestLastResult {
  /** Succeeded, or the kind of failure. */
  readonly reason:
    | "Succeeded"
    | "NotStarted"
    | "RestoreFailed"
    | "CorruptData"
    | "AssertionFailed"
    | "AssertionInvalid"
    | "AssertionTimedOut";
  /** Human-readable result. */
  readonly message: string;
  /** Completion time. */
  readonly endTime: string;
}

/** The most recent successful test. */
export interface MySQLBackupScheduleStatusRestoreTestLastSuccess {
  /** Name of the MySQLBackup that was restored. */
  readonly backup: string;
  /** Completion time. */
  readonly endTime: string;
  /** Time taken to download the backup, replay the binary logs and open the data. */
  readonly recoverySeconds: number;
  /** Commit time of the last archived transaction in the restored data. Absent if only the backup was restored. */
  readonly restoredTo?: string;
}

/** State and results of the restore tests. Absent unless spec.restoreTest is enabled. */
export interface MySQLBackupScheduleStatusRestoreTest {
  /** Current phase. The message gives details. */
  readonly phase?: "Scheduled" | "Pending" | "Running" | "CleaningUp" | "Suspended" | "Invalid";
  /** Progress of the current test, or the reason why it cannot start. */
  readonly message?: string;
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Value of the annotation porpoise.dev/test-restore that last requested a test. */
  readonly observedRequest?: string;
  /** Time at which the tests were enabled or resumed. */
  readonly activeSince?: string;
  /** Time at which the next test will start. */
  readonly nextRun?: string;
  /** The test in progress. */
  readonly current?: MySQLBackupScheduleStatusRestoreTestCurrent;
  /** Result of the most recent test. */
  readonly lastResult?: MySQLBackupScheduleStatusRestoreTestLastResult;
  /** The most recent successful test. */
  readonly lastSuccess?: MySQLBackupScheduleStatusRestoreTestLastSuccess;
}

/** Observed state of the schedule. Read-only. */
export interface MySQLBackupScheduleStatus {
  /** Current phase. The conditions give details. */
  readonly phase?: "Pending" | "Active" | "Suspended" | "Failed";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the schedule. */
  readonly conditions?: readonly MySQLBackupScheduleStatusConditionsItem[];
  /** Time at which the last backup started. */
  readonly lastRun?: string;
  /** Time at which the next backup will start. */
  readonly nextRun?: string;
  /** Time of the last successful backup. */
  readonly lastSuccess?: string;
  /** Name of the latest finished backup, if it failed. */
  readonly failedBackup?: string;
  /** The latest backup that was created ahead of the schedule because the cluster started a new history. */
  readonly newHistory?: MySQLBackupScheduleStatusNewHistory;
  /** State and results of the restore tests. Absent unless spec.restoreTest is enabled. */
  readonly restoreTest?: MySQLBackupScheduleStatusRestoreTest;
}

/** MySQLBackupScheduleSpecTemplate with the schema's defaults filled in. */
export interface DefaultedMySQLBackupScheduleSpecTemplate extends MySQLBackupScheduleSpecTemplate {
  readonly method: NonNullable<MySQLBackupScheduleSpecTemplate["method"]>;
  readonly deletionPolicy: NonNullable<MySQLBackupScheduleSpecTemplate["deletionPolicy"]>;
}

/** MySQLBackupScheduleSpec with the schema's defaults filled in. */
export interface DefaultedMySQLBackupScheduleSpec extends MySQLBackupScheduleSpec {
  readonly suspend: NonNullable<MySQLBackupScheduleSpec["suspend"]>;
  readonly immediate: NonNullable<MySQLBackupScheduleSpec["immediate"]>;
  readonly concurrency: NonNullable<MySQLBackupScheduleSpec["concurrency"]>;
  readonly template: DefaultedMySQLBackupScheduleSpecTemplate;
}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLBackupScheduleDefaults = {
  suspend: false,
  immediate: false,
  concurrency: "forbid",
  template: {
    method: "clone",
    deletionPolicy: "retain",
  },
} as const;
