/** The parts of `Observed` that describe backups and the binary log archive. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { ArchiveState } from "../../api/wire/archiveState";

export interface FoundArchive {
  readonly intervalMs: number;
  /** Since when it is there, or, while it cannot be made, since when the cluster is; ms since 1970. */
  readonly sinceMs: number;
  /** What its pod says; absent while there is none, or it has not said anything. */
  readonly state?: ArchiveState;
  /** Why it does not run, as a sentence; absent = it does. */
  readonly trouble?: string;
  /** Whom it has made way for, as "Job x": it goes on by itself. */
  readonly asideFor?: string;
  /** Kubernetes has made none yet, and does not say why. */
  readonly isWithoutPod?: true;
  /** The cluster is stopped, and it with it. */
  readonly rests?: true;
}

export interface Kept {
  /** Without it some would be gone before they are read. */
  readonly isNeeded: boolean;
  /** Names of the members that keep them. */
  readonly by: readonly string[];
}

export interface EndedBackup {
  /** "namespace/name" */
  readonly key: string;
  readonly name: string;
  readonly endedMs: number;
  /** The cluster's when it began; absent = it never began. */
  readonly clusterId?: string;
  /** Name of its store; absent if it named none and never started. */
  readonly store?: string;
  /** Of one that failed: why. */
  readonly failure?: string;
}

/** Of one cluster. */
export interface Summary {
  readonly good?: EndedBackup;
  /** The newest failure that no good backup to the same store has followed. */
  readonly failed?: EndedBackup;
  /** The last good one of the data from before, where there is none of the present ones. */
  readonly former?: EndedBackup;
  /** A good backup should be younger than this, ms since 1970; absent = no schedule has had two runs. */
  readonly expectedSinceMs?: number;
}

/** A storage that takes no snapshot of a volume in use. */
export type NoSnapshots = NonNullable<
  NonNullable<NonNullable<MySQLCluster["status"]>["backup"]>["noSnapshots"]
>;

/** What the deletion of the cluster waits for. */
export interface Awaited {
  /** As a sentence. */
  readonly message: string;
  /** It does not go on by itself, or not soon. */
  readonly isStuck: boolean;
}
