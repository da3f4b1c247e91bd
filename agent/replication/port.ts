/**
 * mysqld as the core sees it: verbs in, events out. The only implementation that touches a server is
 * `agent/replication`; the simulation has another.
 */
import type { GtidText } from "../../api/mysql/gtid";
import type { Event, Term, Verb } from "../raft/types";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { Unfinished } from "../mysqld/unfinished";

export interface MysqlPort {
  /**
   * Starts the verb for `term`. Its end, also its failure, arrives once at the listener as the event of the
   * verb (types.ts, VerbEvent); never as an exception. Verbs of one kind do not overlap: a second one waits.
   */
  start(term: Term, verb: Verb): void;
  /** The term moved on: statements of older terms are killed and their verbs end as `failed`. */
  supersede(term: Term): void;
  /** Registers the one listener of verb ends, `mysqldExited`, `mysqldReady` and `observed`. */
  listen(listener: (event: Event) => void): void;
  /** What the supervisor has at the agent's start. */
  inspect(): Promise<{
    readonly mysqld: "running" | "down";
    readonly writable: boolean;
    readonly unsafeData: boolean;
  }>;
  /** The lease holds until then (monotonic ms, the agent's clock): the supervisor's watchdog is beaten. */
  beat(untilMs: number): void;
  /**
   * Arms or disarms the watchdog, which kills a writable mysqld when the lease is not renewed. Resolves when
   * it is in force.
   */
  watchdog(armed: boolean): Promise<void>;
  /** What the leader of the term says it holds; for the snapshot alone. */
  setLeaderHolds(term: Term, held: GtidText): void;
  /** Others are about to turn to this member: a long binary log would keep them waiting (rotation.ts). */
  expectReceivers(): void;
  /**
   * Stops mysqld for good: cleanly when it is fenced and nothing waits, else SIGKILL; within `limitMs`, by
   * default what is left of the pod's time.
   */
  stop(options: { readonly clean: boolean; readonly limitMs?: number }): Promise<void>;
  /**
   * Long transactions and locks that a hand-over would end; undefined = none. @throws Error when mysqld does
   * not answer
   */
  unfinished(): Promise<Unfinished | undefined>;
  /** A snapshot for status pages; never for decisions of the core. */
  snapshot(): MysqldSnapshot;
}
