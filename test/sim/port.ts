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
  readonly hangs?: { readonly statementIndex: number; readonly durationMs: number };
}

interface ActionJob {
  readonly term: RaftTerm;
  readonly action: MysqldAction;
  readonly steps: SimulatedActionSteps;
  /** The mysqld process on which the action started. Undefined for actions that start mysqld. */
  readonly incarnation: number | undefined;
  hasEnded: boolean;
  hangs: MysqldActionFault["hangs"];
  statementCount: number;
}

export interface SimulatedMysqldPortHost extends SimulatedActionHost {
  runAfter(ms: number, run: () => void): void;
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
  "commitEmpty",
  "setAcks",
  "exclude",
  "admit",
  "follow",
]);

/** `follow` and `stopReceiver` both control the receiver, so they share a queue. */
const getQueueName = (verb: MysqldActionName): MysqldActionName =>
  verb === "follow" ? "stopReceiver" : verb;

export class SimulatedMysqldPort {
  private readonly runningJobs = new Map<MysqldActionName, ActionJob>();
  private readonly queuedJobs: ActionJob[] = [];
  private isKilled = false;

  constructor(private readonly host: SimulatedMysqldPortHost) {}

  start(term: RaftTerm, action: MysqldAction): void {
    const steps = simulateMysqldAction(this.host, term, action);
    const needsMysqld = !TERM_INDEPENDENT_ACTIONS.has(action.name);
    const job: ActionJob = {
      term,
      action,
      steps,
      incarnation: needsMysqld ? this.host.mysqld.incarnation : undefined,
      hasEnded: false,
      hangs: undefined,
      statementCount: 0,
    };
    if (action.name === "fence") this.cancelForFence();
    if (this.runningJobs.has(getQueueName(action.name))) this.queuedJobs.push(job);
    else this.begin(job);
  }

  /** Cancels the actions that could undo the fence. */
  private cancelForFence(): void {
    for (const job of [...this.runningJobs.values(), ...this.queuedJobs])
      if (CANCELLED_BY_FENCE.has(job.action.name)) this.fail(job, "fenced");
  }

  cancelOlderTerms(term: RaftTerm): void {
    for (const job of [...this.runningJobs.values(), ...this.queuedJobs])
      if (job.term < term && !TERM_INDEPENDENT_ACTIONS.has(job.action.name)) this.fail(job, "superseded");
  }

  /** While one of these actions runs, it handles mysqld's exit. */
  get ownsMysqld(): boolean {
    return (["startMysqld", "rewind", "recoverData", "clone"] as const).some((name) =>
      this.runningJobs.has(name),
    );
  }

  /** Fails the actions that were starting mysqld. */
  onMysqldExit(): void {
    for (const name of ["startMysqld", "rewind", "recoverData"] as const) {
      const job = this.runningJobs.get(name);
      if (job !== undefined) this.fail(job, "mysqld died");
    }
  }

  kill(): void {
    this.isKilled = true;
  }

  private begin(job: ActionJob): void {
    this.runningJobs.set(getQueueName(job.action.name), job);
    const { failsAfterMs, hangs } = this.host.chooseActionFault(job.action.name);
    job.hangs = hangs;
    if (failsAfterMs !== undefined)
      this.host.runAfter(failsAfterMs, () => this.fail(job, "injected failure"));
    this.host.runAfter(0, () => this.advance(job));
  }

  private advance(job: ActionJob): void {
    if (job.hasEnded || this.isKilled) return;
    const stall = this.host.stalledUntil() - this.host.now();
    if (stall > 0) return this.host.runAfter(stall, () => this.advance(job));
    const { mysqld } = this.host;
    if (job.incarnation !== undefined && (!mysqld.isUp || mysqld.incarnation !== job.incarnation))
      return this.fail(job, "mysqld died");
    if (job.incarnation !== undefined && mysqld.stoppedUntil > this.host.now())
      return this.host.runAfter(mysqld.stoppedUntil - this.host.now(), () => this.advance(job));
    this.runNextStep(job);
  }

  private runNextStep(job: ActionJob): void {
    try {
      const { done, value } = job.steps.next();
      if (done === true) this.end(job, value);
      else this.waitFor(job, value);
    } catch (error) {
      if (!(error instanceof SimulatedActionError)) throw error;
      this.fail(job, error.message, error instanceof SimulatedDataLossError && { dataLost: true });
    }
  }

  private waitFor(job: ActionJob, wait: DelayOrCondition): void {
    if (typeof wait === "number") {
      const hangsMs = job.hangs?.statementIndex === job.statementCount++ ? job.hangs.durationMs : 0;
      return this.host.runAfter(wait + hangsMs, () => this.advance(job));
    }
    if (wait()) return this.runNextStep(job);
    this.host.runAfter(POLL_MS, () => this.poll(job, wait));
  }

  private poll(job: ActionJob, wait: () => boolean): void {
    if (job.hasEnded || this.isKilled) return;
    if (wait()) return this.advance(job);
    const { mysqld } = this.host;
    if (job.incarnation !== undefined && (!mysqld.isUp || mysqld.incarnation !== job.incarnation))
      return this.fail(job, "mysqld died");
    this.host.runAfter(POLL_MS, () => this.poll(job, wait));
  }

  private end(job: ActionJob, events: readonly RaftEvent[]): void {
    this.finish(job);
    for (const event of events) this.host.post(event);
    if (events.some(({ type }) => type === "mysqldReady") && !this.host.mysqld.isUp)
      this.host.post({ type: "mysqldExited" });
  }

  private fail(job: ActionJob, reason: string, more: false | { readonly dataLost: true } = false): void {
    if (job.hasEnded || this.isKilled) return;
    this.finish(job);
    this.host.post({ type: "failed", term: job.term, actionName: job.action.name, reason, ...more });
  }

  private finish(job: ActionJob): void {
    job.hasEnded = true;
    const at = this.queuedJobs.indexOf(job);
    if (at >= 0) {
      this.queuedJobs.splice(at, 1);
      return;
    }
    const name = getQueueName(job.action.name);
    if (this.runningJobs.get(name) === job) this.runningJobs.delete(name);
    const following = this.queuedJobs.findIndex(({ action }) => getQueueName(action.name) === name);
    if (following >= 0 && !this.runningJobs.has(name))
      this.begin(this.queuedJobs.splice(following, 1)[0] as ActionJob);
  }
}
