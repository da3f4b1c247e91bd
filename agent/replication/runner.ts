/**
 * Runs mysqld actions. Those in the same lane run in order, and each ends exactly once with an event, never
 * with an exception.
 *
 * When the term advances, an action of an older term ends as `failed` and its statement is killed.
 * `startMysqld`, `rewind`, `clone` and `fence` are not bound to a term (agent/raft/types.ts, 3).
 */
import { errorText } from "../../api/kinds/errorText";
import type { Event, Term, Verb, VerbName } from "../raft/types";
import { classifyMysqldStartError, DataLost } from "../mysqld/boot";
import type { Monitor } from "./monitor";
import type { Server } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { handlers } from "./verbs";
import { Superseded, type Handler, type VerbContext } from "./verbs/context";

const UNBOUND: ReadonlySet<VerbName> = new Set<VerbName>(["startMysqld", "rewind", "clone", "fence"]);

/** Actions on the receiver keep their order, because a late STOP would undo a `follow`. */
const LANES: { readonly [Name in VerbName]?: string } = {
  stopReceiver: "receiver",
  follow: "receiver",
  exclude: "accounts",
  admit: "accounts",
};
const laneOf = (name: VerbName): string => LANES[name] ?? name;

/** For each action, the others that it cancels because they could undo its work. */
const ENDS: { readonly [Name in VerbName]?: readonly VerbName[] } = {
  fence: ["drain", "arm", "barrier", "open", "quiesce", "mark", "follow", "setAcks", "exclude", "admit"],
  stopReceiver: ["follow"],
  follow: ["closeAhead"],
};

interface Running {
  readonly name: VerbName;
  readonly term: Term;
  readonly abort: AbortController;
  ended: Promise<void>;
}

export class VerbRunner {
  private readonly running = new Set<Running>();
  private readonly lanes = new Map<string, Promise<void>>();
  private floor: Term = 0;

  constructor(
    private readonly server: Server,
    private readonly monitor: Monitor,
    private readonly emit: (event: Event) => void,
  ) {}

  start(term: Term, verb: Verb): void {
    // Cancel when the new action is requested, not when it starts, so that a cancelled one cannot start in
    // between.
    for (const other of this.running) if (ENDS[verb.verb]?.includes(other.name)) this.end(other);
    const lane = laneOf(verb.verb);
    const before = this.lanes.get(lane) ?? Promise.resolve();
    const running: Running = { name: verb.verb, term, abort: new AbortController(), ended: before };
    running.ended = before.then(() => this.run(running, verb));
    this.lanes.set(lane, running.ended);
    this.running.add(running);
  }

  /**
   * Queues other work on the receiver or applier behind the actions. Errors are logged with `failureMessage`.
   */
  aside(what: string, work: (session: Session) => Promise<void>): void {
    const before = this.lanes.get("receiver") ?? Promise.resolve();
    const done = before.then(() => work(this.server.session("aside")));
    const log = (error: unknown): void => this.server.options.log(what, { error: errorText(error) });
    this.lanes.set("receiver", done.catch(log));
  }

  supersede(term: Term): void {
    this.floor = Math.max(this.floor, term);
    for (const running of this.running)
      if (running.term < this.floor && !UNBOUND.has(running.name)) this.end(running);
  }

  /** Call this before stopping mysqld. Resolves when no `follow` action is running. */
  async endFollow(): Promise<void> {
    const following = [...this.running].filter(({ name }) => name === "follow");
    for (const running of following) this.end(running);
    await Promise.all(following.map(({ ended }) => ended));
  }

  /** The actions that are running or queued, for the status. */
  get names(): VerbName[] {
    return [...this.running].map(({ name }) => name);
  }

  private end(running: Running): void {
    if (running.abort.signal.aborted) return;
    const reason = new Superseded();
    running.abort.abort(reason);
    this.server.session(running.name).abort(reason);
  }

  /**
   * Waits until the actions that `current` cancelled are gone, on the server too. Later actions are ignored,
   * because they may be waiting for `current`.
   */
  private async othersEnded(of: Running): Promise<void> {
    const all = [...this.running];
    const earlier = all.slice(0, all.indexOf(of)).filter(({ name }) => ENDS[of.name]?.includes(name));
    await Promise.all(earlier.map(({ ended }) => ended));
    await this.server.settled();
  }

  private async run(running: Running, verb: Verb): Promise<void> {
    const { term, name } = running;
    let events: Event | readonly Event[];
    try {
      this.assertWanted(running);
      if (!UNBOUND.has(name)) await this.server.settled();
      this.assertWanted(running);
      // Each handler takes the action of the same name, but TypeScript cannot infer that through the index.
      events = await (handlers[name] as Handler<VerbName>)(this.context(running), verb);
    } catch (error) {
      // These actions read the keyring before they start mysqld.
      if (name === "rewind" || name === "clone")
        this.server.startErrorReason = classifyMysqldStartError(error);
      const lost = error instanceof DataLost && { dataLost: true as const };
      events = { type: "failed", term, verb: name, reason: errorText(error), ...lost };
    }
    // Remove the action before emitting its result. The next action would otherwise cancel it and close its
    // session.
    this.running.delete(running);
    const ends = [events].flat();
    for (const event of ends) this.emit(event);
    // An agent that was paused can receive the last response and mysqld's exit together. The core ignores an
    // exit that arrives before `mysqldReady`, so repeat it.
    if (ends.some(({ type }) => type === "mysqldReady") && this.server.runningPid === undefined)
      this.emit({ type: "mysqldExited" });
  }

  private assertWanted({ abort, term, name }: Running): void {
    if (abort.signal.aborted || (term < this.floor && !UNBOUND.has(name))) throw new Superseded();
  }

  private context(running: Running): VerbContext {
    const { server, monitor } = this;
    const session = server.session(running.name);
    return {
      server,
      monitor,
      term: running.term,
      session,
      check: () => this.assertWanted(running),
      query: async (sql) => {
        const rows = await session.query(sql);
        this.assertWanted(running);
        return rows;
      },
      batch: async (statements) => {
        const answers = await session.batch(statements);
        this.assertWanted(running);
        return answers;
      },
      emit: this.emit,
      othersEnded: () => this.othersEnded(running),
    };
  }
}
