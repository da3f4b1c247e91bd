/** The configuration of the Jobs that open a volume created from a VolumeSnapshot. */
import type { BackupJobConfig, CommonJobConfig } from "./backups";

/** The `snapshot` command verifies a snapshot, using a volume created from it and mounted at `scratch`. */
export interface SnapshotJobConfig extends BackupJobConfig {
  readonly snapshot: string;
  /**
   * The instance whose volume was snapshotted. `source` can be any instance that can report the data's
   * settings.
   */
  readonly takenOf: string;
}

/** The `adopt` command prepares a data volume created from a user's own VolumeSnapshot of a MySQL server. */
export interface AdoptSnapshotConfig extends Omit<CommonJobConfig, "store" | "key"> {
  readonly snapshot: string;
  /** If false, the scheduled events that were enabled stay enabled. */
  readonly holdEvents?: boolean;
  /** The new cluster is a replica cluster, so it keeps the accounts of its source. */
  readonly follows?: boolean;
  /** Where the data volume of the first instance is mounted. */
  readonly data: string;
  /** The cluster's options that mysqld needs in order to read the data. */
  readonly options: Readonly<Record<string, string>>;
}
