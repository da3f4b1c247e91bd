// Generated from crds/mysqlrestore.yaml by `npm run generate`. Do not edit.

/** Point-in-time recovery target, up to which archived binary logs are replayed. Set exactly one of its fields. If unset, only the backup is restored. Immutable. */
export interface MySQLRestoreSpecTo {
  /** Recovers all transactions committed up to this time, which must include its zone, such as 2026-11-13T02:30Z. */
  readonly time?: string;
  /** Recovers all transactions up to and including this GTID, such as 3e11fa47-71ca-11e1-9e33-c80aa9429562:23. */
  readonly gtid?: string;
  /** Recovers all transactions before this GTID, for example that of an accidental DROP TABLE. */
  readonly beforeGtid?: string;
  /** Recovers everything that the primary has committed when the restore starts. Fails if the archive still lacks known commits after two minutes, unless acceptDifferences lists missingCommits. */
  readonly latest?: boolean;
}

export interface MySQLRestoreSpecTablesItem {
  /** Database that contained the table, without quotes. */
  readonly database: string;
  /** Name of the table, without quotes. */
  readonly name: string;
}

/** Source and target of the restore. The source is backup, store with path, or followed. Only conclude and holdEvents can be changed after creation. */
export interface MySQLRestoreSpec {
  /** Name of the MySQLCluster whose data is replaced. Immutable. */
  readonly cluster: string;
  /** Namespace of the MySQLCluster. Defaults to this object's namespace. A cluster in another namespace must list this namespace in trustedNamespaces. Immutable. */
  readonly clusterNamespace?: string;
  /** Name of a MySQLBackup in this namespace. Immutable. */
  readonly backup?: string;
  /** Set to true to replace a replica cluster's data with a new clone of the cluster that it replicates from, instead of restoring a backup. It cannot be combined with to, databases, tables or skipGtids, and the restore cannot be reverted. Immutable. */
  readonly followed?: boolean;
  /** Name of a store in the cluster's spec.backup.stores, for a backup that has no MySQLBackup object. Immutable. */
  readonly store?: string;
  /** Path of the backup in the store, relative to the store's prefix. Immutable. */
  readonly path?: string;
  /** Point-in-time recovery target, up to which archived binary logs are replayed. Set exactly one of its fields. If unset, only the backup is restored. Immutable. */
  readonly to?: MySQLRestoreSpecTo;
  /** Databases to restore. Other databases remain online. Defaults to everything in the backup. Immutable. */
  readonly databases?: readonly string[];
  /** Tables to restore. They replace the current tables unless into is set. Other tables remain online and unchanged. It cannot be combined with databases. Immutable. */
  readonly tables?: readonly MySQLRestoreSpecTablesItem[];
  /** Database that receives copies of the tables, without their triggers and foreign keys. It is created if necessary, and no existing table is replaced. Immutable. */
  readonly into?: string;
  /** Transactions to skip during replay, such as uuid:23 or uuid:23-25,uuid:40. The restore fails if a later transaction writes the same rows, or relies on a skipped change of columns. Dependencies through reads cannot be detected. Immutable. */
  readonly skipGtids?: string;
  /** Replays transactions that conflict with skipGtids, and warns instead of failing. The restored rows may be wrong. Immutable. */
  readonly acceptSkipConflicts?: boolean;
  /** Ways in which the restored data may differ from its source. Any other known difference fails the restore before the swap, and the message gives the value to set. Immutable. */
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
  /** By default, restored scheduled events stay disabled until you accept the restore. false lets them run, whether you set it in advance or before you conclude the restore. true holds them even after you accept it. It has no effect with tables or followed. */
  readonly holdEvents?: boolean;
  /** Sets conclude to accept as soon as the restored data is in use, so the restore cannot be reverted. A restore that fails still leaves the current data unchanged. Immutable. */
  readonly autoAccept?: boolean;
  /** Must equal the cluster's name, to confirm that the data of a running cluster will be replaced. Not required with into. Immutable. */
  readonly confirm?: string;
  /** Your decision on a finished restore. Set it in phase AwaitingConclusion, after you have checked the restored data. accept keeps the restored data and deletes the previous data. revert switches back to the previous data, and discards the writes to the restored data. With into, accept keeps the copies and revert drops them. It cannot be changed once it is set. */
  readonly conclude?: "accept" | "revert";
}

export interface MySQLRestoreStatusConditionsItem {
  /** Condition type: Complete or Failed. */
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

/** Identity and progress of the most recent data directory swap. */
export interface MySQLRestoreStatusSwap {
  /** Cluster ID after the swap. */
  readonly clusterId?: string;
  /** Time at which a revert first requested the switchover to the restoring instance. */
  readonly switchoverTime?: string;
  /** Time at which the cluster stopped accepting clients for the swap, or at which the cleanup of restored databases began. */
  readonly closedTime?: string;
  /** Time at which the instance was instructed to start the swap. */
  readonly orderedTime?: string;
  /** Time by which the cluster had adopted the new ID. Deleting the MySQLRestore no longer cancels the swap. */
  readonly committedTime?: string;
  /** Reason why the restored data is being discarded. */
  readonly failure?: string;
}

/** Observed state of the restore. Read-only. */
export interface MySQLRestoreStatus {
  /** Current phase. The conditions give details. */
  readonly phase?:
    | "Pending"
    | "Preparing"
    | "Replaying"
    | "Swapping"
    | "AwaitingConclusion"
    | "Accepted"
    | "Reverted"
    | "Failed";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the restore. */
  readonly conditions?: readonly MySQLRestoreStatusConditionsItem[];
  /** Time or transaction that the data was restored to. */
  readonly restoredTo?: string;
  /** How the restored data differs from the original, and what else needs attention. */
  readonly warnings?: readonly string[];
  /** Why a restore of tables or databases needs the whole backup. Absent if it needs only their own files and changes. */
  readonly fullBecause?: string;
  /** Size of the temporary volume that the selected tables or databases need, if it exceeds the initial size. */
  readonly scratchSize?: string;
  /** Number of Jobs that were replaced, because their pods were deleted, evicted or killed. After five, the next interruption fails the restore. */
  readonly interruptions?: number;
  /** Instance on whose volume the data directory is swapped. It keeps the previous data until you set conclude. */
  readonly instance?: string;
  /** Identity and progress of the most recent data directory swap. */
  readonly swap?: MySQLRestoreStatusSwap;
  /** Start time. */
  readonly startTime?: string;
  /** Completion time. */
  readonly endTime?: string;
}

/** MySQLRestoreSpec with the schema's defaults filled in. */
export interface DefaultedMySQLRestoreSpec extends MySQLRestoreSpec {}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLRestoreDefaults = {} as const;
