/**
 * mysqld as the Raft core sees it: actions go in and events come out. `agent/raft/mysqld` implements this for
 * a real server, and the simulation has its own implementation.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import type { RaftEvent, RaftTerm, MysqldAction } from "../core/types";
import type { MysqldProcessControl } from "../../member/control";

export interface MysqldActionPort extends MysqldProcessControl {
  /**
   * Starts an action for `term`. Its result or failure reaches the listener exactly once as an event, and is
   * never thrown. Actions of the same kind run one after the other.
   */
  start(term: RaftTerm, action: MysqldAction): void;
  /** Kills the statements of terms before `term`. Their actions end as `failed`. */
  supersede(term: RaftTerm): void;
  /** Registers the only listener for action results, `mysqldExited`, `mysqldReady` and `observed`. */
  listen(listener: (event: RaftEvent) => void): void;
  /** Reports the state of mysqld when the agent starts. */
  inspect(): Promise<{
    readonly mysqld: "running" | "down";
    readonly writable: boolean;
    readonly unsafeData: boolean;
  }>;
  /** Extends the watchdog's lease until `untilMs` on the agent's monotonic clock, and resumes mysqld. */
  renewLease(untilMs: number): void;
  /** Suspends mysqld until the next `renewLease`. */
  suspend(): void;
  /** Passes on the GTIDs that the term's leader reports. They affect only the snapshot. */
  setLeaderGtids(term: RaftTerm, gtids: GtidText): void;
  /** Other members are about to repoint to this one, and a long binary log would delay them (rotation.ts). */
  expectReceivers(): void;
}
