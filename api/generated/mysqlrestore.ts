// Generated from crds/mysqlrestore.yaml by `npm run generate`. Do not edit.

/** How far the changes after the backup are replayed from the archive; the backup alone when absent. Fixed at creation. */
export interface MySQLRestoreSpecTo {
  /** Everything that was committed up to this moment, such as 2026-11-13T02:30Z. */
  readonly time?: string;
  /** Everything up to and including this transaction, such as 3e11fa47-71ca-11e1-9e33-c80aa9429562:23. */
  readonly gtid?: string;
  /** Everything before this transaction, for example a DROP TABLE that was a mistake. */
  readonly beforeGtid?: string;
  /** Everything that was archived. */
  readonly latest?: boolean;
}

/** What is restored, and to where. Only conclude can be changed afterwards. */
export interface MySQLRestoreSpec {
  /** Name of the MySQLCluster whose data is replaced. Fixed at creation. */
  readonly cluster: string;
  /** Namespace of the MySQLCluster; this one when absent. The cluster must admit this namespace in its allowedNamespaces. Fixed at creation. */
  readonly clusterNamespace?: string;
  /** Name of a MySQLBackup of this namespace. Fixed at creation. */
  readonly backup?: string;
  /** In place of a backup, a copy of the cluster that this one follows (its replicaOf). Fixed at creation. */
  readonly followed?: boolean;
  /** For a backup whose MySQLBackup is gone: a store of the cluster's spec.backup.stores. Fixed at creation. */
  readonly store?: string;
  /** Where in that store, below its prefix. Fixed at creation. */
  readonly path?: string;
  /** How far the changes after the backup are replayed from the archive; the backup alone when absent. Fixed at creation. */
  readonly to?: MySQLRestoreSpecTo;
  /** Only these databases, while the others stay in use; all of the backup when absent. Fixed at creation. */
  readonly databases?: readonly string[];
  /** Transactions left out of the replay, such as uuid:23 or uuid:23-25,uuid:40. Fixed at creation. */
  readonly skipGtids?: string;
  /** The cluster's name once more, because the data of a running cluster is replaced. Fixed at creation. */
  readonly confirm?: string;
  /** To be written in phase AwaitingConclusion, when you have looked at the restored data. accept removes the previous data; revert brings it back. */
  readonly conclude?: "accept" | "revert";
}

export interface MySQLRestoreStatusConditionsItem {
  /** Complete or Failed. */
  readonly type: string;
  /** Whether it holds. */
  readonly status: "True" | "False" | "Unknown";
  /** Why, in one word. */
  readonly reason: string;
  /** Why, in a sentence. */
  readonly message: string;
  /** When status last changed. */
  readonly lastTransitionTime: string;
  /** metadata.generation it is about. */
  readonly observedGeneration?: number;
}

/** The last exchange of the data: how it is recognised, and how far it is. */
export interface MySQLRestoreStatusSwap {
  /** The id that the cluster has after it. */
  readonly clusterId?: string;
  /** When the cluster was closed for it. */
  readonly closedTime?: string;
  /** When the instance was told to begin. */
  readonly orderedTime?: string;
  /** Why the restored data is given up. */
  readonly failure?: string;
}

/** The restore as it is. Written by Porpoise alone. */
export interface MySQLRestoreStatus {
  /** How far it has got, in one word; the conditions say why. */
  readonly phase?:
    | "Pending"
    | "Preparing"
    | "Replaying"
    | "Swapping"
    | "AwaitingConclusion"
    | "Accepted"
    | "Reverted"
    | "Failed";
  /** metadata.generation this status is about. */
  readonly observedGeneration?: number;
  /** The current state of the restore, and since when. */
  readonly conditions?: readonly MySQLRestoreStatusConditionsItem[];
  /** Time or transaction that the data was restored to. */
  readonly restoredTo?: string;
  /** Instance on whose volume the data is exchanged. It keeps the previous data until you conclude. */
  readonly instance?: string;
  /** The last exchange of the data: how it is recognised, and how far it is. */
  readonly swap?: MySQLRestoreStatusSwap;
  /** When it began. */
  readonly startTime?: string;
  /** When it ended. */
  readonly endTime?: string;
}

/** MySQLRestoreSpec with the schema's defaults filled in. */
export interface DefaultedMySQLRestoreSpec extends MySQLRestoreSpec {}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLRestoreDefaults = {} as const;
