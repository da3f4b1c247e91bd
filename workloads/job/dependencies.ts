/** What main.ts passes to its commands. */
import type { BackupObjectStore } from "../store/store";
import type { JobProgressTracker } from "./progress";

export interface BackupJobDependencies {
  readonly store: BackupObjectStore;
  readonly progress: JobProgressTracker;
  /** Aborts when the Job is terminated. */
  readonly signal: AbortSignal;
}

export interface LoggingDependencies extends Pick<BackupJobDependencies, "signal"> {
  readonly log: (text: string) => void;
}
