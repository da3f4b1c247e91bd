/**
 * Runs mysqld actions. Those in the same lane run in order, and each ends exactly once with an event, never
 * with an exception.
 *
 * When the term advances, an action of an older term ends as `failed` and its statement is killed.
 * `startMysqld`, `rewind`, `recoverData`, `clone` and `fence` are not bound to a term (agent/raft/core/types.ts, 3).
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import type { RaftEvent, RaftTerm, MysqldAction, MysqldActionName } from "../core/types";
import { classifyMysqldStartError, DataDirectoryLostError } from "../../mysqld/lifecycle/boot";
import type { PrimaryHealthMonitor } from "./monitor";
import type { MysqldServer } from "../../mysqld/server";
import type { MysqlSession } from "../../mysqld/connections/session";
import { mysqldActionHandlers } from "./actions";
import { ActionSupersededError, type MysqldActionHandler, type MysqldActionContext } from "./actions/context";

const TERM_INDEPENDENT_ACTIONS: ReadonlySet<MysqldActionName> = new Set<MysqldActionName>([
  "startMysqld",
  "rewind",
  "recoverData",
  "clone",
  "fence",
]);

/** Actions on the receiver keep their order, because a late STOP would undo a `follow`. */
const LANES: { readonly [Name in MysqldActionName]?: string } = {
  stopReceiver: "receiver",
  follow: "receiver",
  exclude: "accounts",
  admit: "accounts",
};
const getLane = (name: MysqldActionName): string => LANES[name] ?? name;

/** For each action, the others that it cancels because they could undo its work. */
const CANCELS: { readonly [Name in MysqldActionName]?: readonly MysqldActionName[] } = {
  fence: [
    "drain",
    "arm",
    "barrier",
    "open",
    "quiesce",
    "mark",
    "commitEmpty",
    "follow",
    "setAcks",
    "exclude",
    "admit",
  ],
  quiesce: ["commitEmpty"],
  stopReceiver: ["follow"],
  clone: ["follow"],
  follow: ["closeAhead"],
};

interface RunningAction {
  readonly name: MysqldActionName;
  readonly term: RaftTerm;
  readonly abort: AbortController;
  completion: Promise<void>;
}

export class MysqldActionRunner {
  private readonly running = new Set<RunningAction>();
  private readonly lanes = new Map<string, Promise<void>>();
  private minimumTerm: RaftTerm = 0;

  constructor(
    private readonly server: MysqldServer,
    private readonly monitor: PrimaryHealthMonitor,
    private readonly emit: (event: RaftEvent) => void,
  ) {}

  start(term: RaftTerm, action: MysqldAction): void {
    // Cancel when the new action is requested, not when it starts, so that a cancelled one cannot start in
    // between.
    for (const other of this.running) if (CANCELS[action.name]?.includes(other.name)) this.cancel(other);
    const lane = getLane(action.name);
    const before = this.lanes.get(lane) ?? Promise.resolve();
    const running: RunningAction = {
      name: action.name,
      term,
      abort: new AbortController(),
      completion: before,
    };
    running.completion = before.then(() => this.run(running, action));
    this.lanes.set(lane, running.completion);
    this.running.add(running);
  }

  /**
   * Queues other work on the receiver or applier behind the actions. It also waits for the statements of a cancelled
   * action, with which it could deadlock mysqld (mysql.md, Starting replication). Errors are logged with `failureMessage`.
   */
  runInReceiverLane(failureMessage: string, work: (session: MysqlSession) => Promise<void>): void {
    const before = this.lanes.get("receiver") ?? Promise.resolve();
    const done = before
      .then(() => this.server.waitForKilledStatements().catch(() => undefined)) // The work is never dropped.
      .then(() => work(this.server.session("aside")));
    const log = (error: unknown): void =>
      this.server.options.log(failureMessage, { error: getErrorMessage(error) });
    this.lanes.set("receiver", done.catch(log));
  }

  supersede(term: RaftTerm): void {
    this.minimumTerm = Math.max(this.minimumTerm, term);
    for (const running of this.running)
      if (running.term < this.minimumTerm && !TERM_INDEPENDENT_ACTIONS.has(running.name))
        this.cancel(running);
  }

  /** Call this before stopping mysqld. Resolves when no `follow` action is running. */
  async cancelFollow(): Promise<void> {
    const following = [...this.running].filter(({ name }) => name === "follow");
    for (const running of following) this.cancel(running);
    await Promise.all(following.map(({ completion }) => completion));
  }

  /** The actions that are running or queued, for the status. */
  get names(): MysqldActionName[] {
    return [...this.running].map(({ name }) => name);
  }

  private cancel(running: RunningAction): void {
    if (running.abort.signal.aborted) return;
    const reason = new ActionSupersededError();
    running.abort.abort(reason);
    this.server.session(running.name).abort(reason);
  }

  /**
   * Waits until the actions that `current` cancelled are gone, on the server too. Later actions are ignored,
   * because they may be waiting for `current`.
   */
  private async waitForCancelledActions(current: RunningAction): Promise<void> {
    const all = [...this.running];
    const earlier = all
      .slice(0, all.indexOf(current))
      .filter(({ name }) => CANCELS[current.name]?.includes(name));
    await Promise.all(earlier.map(({ completion }) => completion));
    await this.server.waitForKilledStatements();
  }

  private async run(running: RunningAction, action: MysqldAction): Promise<void> {
    const { term, name } = running;
    let events: RaftEvent | readonly RaftEvent[];
    try {
      this.throwIfSuperseded(running);
      if (!TERM_INDEPENDENT_ACTIONS.has(name)) await this.server.waitForKilledStatements();
      this.throwIfSuperseded(running);
      // Each handler takes the action of the same name, but TypeScript cannot infer that through the index.
      events = await (mysqldActionHandlers[name] as MysqldActionHandler<MysqldActionName>)(
        this.createContext(running),
        action,
      );
    } catch (error) {
      // These actions read the keyring before they start mysqld.
      if (name === "rewind" || name === "recoverData" || name === "clone")
        this.server.startErrorReason = classifyMysqldStartError(error);
      const lost = error instanceof DataDirectoryLostError && { dataLost: true as const };
      events = { type: "failed", term, actionName: name, reason: getErrorMessage(error), ...lost };
    }
    // Remove the action before emitting its result. The next action would otherwise cancel it and close its
    // session.
    this.running.delete(running);
    const results = [events].flat();
    for (const event of results) this.emit(event);
    // An agent that was paused can receive the last response and mysqld's exit together. The core ignores an
    // exit that arrives before `mysqldReady`, so repeat it.
    if (results.some(({ type }) => type === "mysqldReady") && this.server.runningPid === undefined)
      this.emit({ type: "mysqldExited" });
  }

  private throwIfSuperseded({ abort, term, name }: RunningAction): void {
    if (abort.signal.aborted || (term < this.minimumTerm && !TERM_INDEPENDENT_ACTIONS.has(name)))
      throw new ActionSupersededError();
  }

  private createContext(running: RunningAction): MysqldActionContext {
    const { server, monitor } = this;
    const session = server.session(running.name);
    return {
      server,
      monitor,
      term: running.term,
      session,
      throwIfSuperseded: () => this.throwIfSuperseded(running),
      query: async (sql) => {
        const rows = await session.query(sql);
        this.throwIfSuperseded(running);
        return rows;
      },
      batch: async (statements) => {
        const results = await session.batch(statements);
        this.throwIfSuperseded(running);
        return results;
      },
      emit: this.emit,
      waitForCancelledActions: () => this.waitForCancelledActions(running),
    };
  }
}
