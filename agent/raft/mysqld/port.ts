/**
 * mysqld as the Raft core sees it: actions go in and events come out. `agent/raft/mysqld` implements this for
 * a real server, and the simulation has its own implementation.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import type { RaftEvent, RaftTerm, MysqldAction } from "../core/types";
import type { MysqldSnapshot } from "../../mysqld/snapshot";
import type { LongTransactionSummary } from "../../mysqld/clients/longTransactions";

export interface MysqldActionPort {
  /**
   * Starts an action for `term`. Its result or failure reaches the listener exactly once as an event, and is
   * never thrown. Actions of the same kind run one after the other.
   */
  start(term: RaftTerm, verb: MysqldAction): void;
  /** Kills the statements of terms before `term`. Their actions end as `failed`. */
  supersede(term: RaftTerm): void;
  /** Registers the only listener for action results, `mysqldExited`, `mysqldReady` and `observed`. */
  listen(listener: (event: RaftEvent) => void): void;
  /** Reports the state of mysqld when the agent starts. */
  inspect(): Promise<{
    readonly mysqld: "running" | "down";
    readonly writable: boolean;
    readonly unsafeData: boolean;
    readonly canSuspend?: boolean;
  }>;
  /** Extends the watchdog's lease until `untilMs` on the agent's monotonic clock, and resumes mysqld. */
  beat(untilMs: number): void;
  /** Suspends mysqld until the next `beat`. Call this only if `inspect` has reported `canSuspend`. */
  suspend(): void;
  /**
   * Arms or disarms the watchdog, which stops a writable mysqld if the lease is not renewed. Resolves once
   * the change is in effect.
   */
  watchdog(armed: boolean): Promise<void>;
  /** Passes on the GTIDs that the term's leader reports. They affect only the snapshot. */
  setLeaderGtids(term: RaftTerm, held: GtidText): void;
  /** Other members are about to repoint to this one, and a long binary log would delay them (rotation.ts). */
  expectReceivers(): void;
  /**
   * Stops mysqld permanently: gracefully if it is fenced and no commit is waiting, and otherwise with
   * SIGKILL. `limitMs` defaults to the rest of the pod's shutdown time.
   */
  stop(options: { readonly clean: boolean; readonly limitMs?: number }): Promise<void>;
  /**
   * Returns the long transactions and locks that a switchover would interrupt, if any.
   * @throws Error if mysqld does not respond
   */
  findLongTransactions(): Promise<LongTransactionSummary | undefined>;
  /** A snapshot for status pages; never for decisions of the core. */
  snapshot(): MysqldSnapshot;
}
