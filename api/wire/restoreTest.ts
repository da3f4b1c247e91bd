/** The configuration and the result of the `restore-test` Job. */
import type { RestoreJobConfig } from "./backups";

export interface SqlAssertion {
  readonly sql: string;
  readonly database?: string;
  readonly timeoutMs: number;
}

/** `data` is a temporary volume, which Kubernetes deletes with the Job's pod. */
export interface RestoreTestConfig extends RestoreJobConfig {
  readonly assertion?: SqlAssertion;
}

export interface RestoredDataFault {
  readonly reason: "CorruptData" | "AssertionFailed" | "AssertionInvalid" | "AssertionTimedOut";
  /** Complete sentences, without values from the restored data. */
  readonly message: string;
}

/** Reported if the data could be restored. Otherwise the Job fails like any restore Job. */
export interface RestoreTestResult {
  /** The duration of the restore, without the checks that only a test performs. */
  readonly recoverySeconds: number;
  readonly restoredTo?: string;
  readonly fault?: RestoredDataFault;
}
