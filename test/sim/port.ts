/**
 * Runs mysqld actions for one agent, as the real port does. Actions of the same kind run sequentially, a
 * newer term cancels older actions, and mysqld's exit fails those that need it. Each action finishes exactly
 * once.
 */
import type { RaftEvent, RaftTerm, MysqldAction, MysqldActionName } from "../../agent/raft/core";
import {
  SimulatedDataLossError,
  SimulatedActionError,
  type SimulatedActionSteps,
  type SimulatedActionHost,
  type DelayOrCondition,
} from "./actionHost";
import { simulateMysqldAction, TERM_INDEPENDENT_ACTIONS } from "./actions";

const POLL_MS = 8;

/** A fault that the schedule injects into an action, unless the action finishes first. */
export interface MysqldActionFault {
  readonly failsAfterMs?: number;
  /** The first (0) or second (1) statement hangs, as if waiting for a lock. Other actions continue. */
  readonly hangs?: { readonly at: number; readonly ms: number };
}

interface Job {
  readonly term: RaftTerm;
  readonly verb: MysqldAction;
  readonly program: SimulatedActionSteps;
  /** The mysqld process on which the action started. Undefined for actions that start mysqld. */
  readonly incarnation: number | undefined;
  ended: boolean;
  hangs: MysqldActionFault["hangs"];
  /** The number of statements started. */
  statements: number;
}

export interface SimulatedMysqldPortHost extends SimulatedActionHost {
  after(ms: number, run: () => void): void;
  /** Returns the true time until which the agent is suspended, or 0 if it is running. */
  stalledUntil(): number;
  post(event: RaftEvent): void;
  chooseActionFault(verb: MysqldActionName): MysqldActionFault;
}

const CANCELLED_BY_FENCE: ReadonlySet<MysqldActionName> = new Set([
  "drain",
  "arm",
  "barrier",
  "open",
  "quiesce",
  "mark",
  "setAcks",
  "exclude",
  "admit",
  "follow",
]);

/** `follow` and `stopReceiver` both control the receiver, so they share a queue. */
const getQueueName = (verb: MysqldActionName): MysqldActionName =>
  verb === "follow" ? "stopReceiver" : verb;

export class SimulatedMysqldPort {
  private readonly running = new Map<MysqldActionName, Job>();
  private readonly queued: Job[] = [];
  private dead = false;

  constructor(private readonly host: SimulatedMysqldPortHost) {}

  start(term: RaftTerm, verb: MysqldAction): void {
    const program = simulateMysqldAction(this.host, term, verb);
    const needsMysqld = !TERM_INDEPENDENT_ACTIONS.has(verb.verb);
    const job: Job = {
      term,
      verb,
      program,
      incarnation: needsMysqld ? this.host.mysqld.incarnation : undefined,
      ended: false,
      hangs: undefined,
      statements: 0,
    };
    if (verb.verb === "fence") this.cancelForFence();
    if (this.running.has(getQueueName(verb.verb))) this.queued.push(job);
    else this.begin(job);
  }

  /** Cancels the actions that could undo the fence. */
  private cancelForFence(): void {
    for (const job of [...this.running.values(), ...this.queued])
      if (CANCELLED_BY_FENCE.has(job.verb.verb)) this.fail(job, "fenced");
  }

  supersede(term: RaftTerm): void {
    for (const job of [...this.running.values(), ...this.queued])
      if (job.term < term && !TERM_INDEPENDENT_ACTIONS.has(job.verb.verb)) this.fail(job, "superseded");
  }

  /** While one of these actions runs, it handles mysqld's exit. */
  get ownsMysqld(): boolean {
    return (["startMysqld", "rewind", "recoverData", "clone"] as const).some((name) =>
      this.running.has(name),
    );
  }

  /** Fails the actions that were starting mysqld. */
  mysqldDied(): void {
    for (const name of ["startMysqld", "rewind", "recoverData"] as const) {
      const job = this.running.get(name);
      if (job !== undefined) this.fail(job, "mysqld died");
    }
  }

  kill(): void {
    this.dead = true;
  }

  private begin(job: Job): void {
    this.running.set(getQueueName(job.verb.verb), job);
    const { failsAfterMs, hangs } = this.host.chooseActionFault(job.verb.verb);
    job.hangs = hangs;
    if (failsAfterMs !== undefined) this.host.after(failsAfterMs, () => this.fail(job, "injected failure"));
    this.host.after(0, () => this.advance(job));
  }

  private advance(job: Job): void {
    if (job.ended || this.dead) return;
    const stall = this.host.stalledUntil() - this.host.now();
    if (stall > 0) return this.host.after(stall, () => this.advance(job));
    const { mysqld } = this.host;
    if (job.incarnation !== undefined && (!mysqld.up || mysqld.incarnation !== job.incarnation))
      return this.fail(job, "mysqld died");
    if (job.incarnation !== undefined && mysqld.stoppedUntil > this.host.now())
      return this.host.after(mysqld.stoppedUntil - this.host.now(), () => this.advance(job));
    this.next(job);
  }

  private next(job: Job): void {
    try {
      const { done, value } = job.program.next();
      if (done === true) this.end(job, value);
      else this.waitFor(job, value);
    } catch (error) {
      if (!(error instanceof SimulatedActionError)) throw error;
      this.fail(job, error.message, error instanceof SimulatedDataLossError && { dataLost: true });
    }
  }

  private waitFor(job: Job, wait: DelayOrCondition): void {
    if (typeof wait === "number") {
      const hangsMs = job.hangs?.at === job.statements++ ? job.hangs.ms : 0;
      return this.host.after(wait + hangsMs, () => this.advance(job));
    }
    if (wait()) return this.next(job);
    this.host.after(POLL_MS, () => this.poll(job, wait));
  }

  private poll(job: Job, wait: () => boolean): void {
    if (job.ended || this.dead) return;
    if (wait()) return this.advance(job);
    const { mysqld } = this.host;
    if (job.incarnation !== undefined && (!mysqld.up || mysqld.incarnation !== job.incarnation))
      return this.fail(job, "mysqld died");
    this.host.after(POLL_MS, () => this.poll(job, wait));
  }

  private end(job: Job, events: readonly RaftEvent[]): void {
    this.finish(job);
    for (const event of events) this.host.post(event);
    if (events.some(({ type }) => type === "mysqldReady") && !this.host.mysqld.up)
      this.host.post({ type: "mysqldExited" });
  }

  private fail(job: Job, reason: string, more: false | { readonly dataLost: true } = false): void {
    if (job.ended || this.dead) return;
    this.finish(job);
    this.host.post({ type: "failed", term: job.term, verb: job.verb.verb, reason, ...more });
  }

  private finish(job: Job): void {
    job.ended = true;
    const at = this.queued.indexOf(job);
    if (at >= 0) {
      this.queued.splice(at, 1);
      return;
    }
    const name = getQueueName(job.verb.verb);
    if (this.running.get(name) === job) this.running.delete(name);
    const following = this.queued.findIndex(({ verb }) => getQueueName(verb.verb) === name);
    if (following >= 0 && !this.running.has(name)) this.begin(this.queued.splice(following, 1)[0] as Job);
  }
}
