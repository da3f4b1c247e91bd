/** What main.ts passes to each command that uses a backup store. */
import type { BackupObjectStore } from "../store/store";
import type { JobProgressTracker } from "./progress";

export interface BackupJobDependencies {
  readonly store: BackupObjectStore;
  readonly progress: JobProgressTracker;
  /** Aborts when the Job is terminated. */
  readonly signal: AbortSignal;
}
