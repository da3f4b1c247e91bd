/**
 * Runs verbs: those of one lane one after the other. Each ends exactly once with an event, never with an
 * exception.
 *
 * A verb that is bound to a term ends as `failed` when the term has moved on, and its statement is killed;
 * `startMysqld`, `rewind`, `clone` and `fence` are bound to none (agent/raft/types.ts, 3).
 */
import { errorText } from "../../api/kinds/errorText";
import type { Event, Term, Verb, VerbName } from "../raft/types";
import { DataLost } from "../mysqld/boot";
import type { Monitor } from "./monitor";
import type { Server } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { handlers } from "./verbs";
import { Superseded, type Handler, type VerbContext } from "./verbs/context";

const UNBOUND: ReadonlySet<VerbName> = new Set<VerbName>(["startMysqld", "rewind", "clone", "fence"]);

/** Verbs that work on the receiver keep the order they were given in: a late STOP would undo a `follow`. */
const LANES: { readonly [Name in VerbName]?: string } = {
  stopReceiver: "receiver",
  follow: "receiver",
  exclude: "accounts",
  admit: "accounts",
};
const laneOf = (name: VerbName): string => LANES[name] ?? name;

/** Verbs that end others, which could undo their work. */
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
    // Ended when the new verb is asked for, not when it begins: a verb that must stop must not begin in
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
   * Other work on the receiver or applier, in the same queue as the verbs. Never rejects; `what` is for the
   * log.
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

  /** mysqld will end: resolves when no `follow` is at work there. */
  async endFollow(): Promise<void> {
    const following = [...this.running].filter(({ name }) => name === "follow");
    for (const running of following) this.end(running);
    await Promise.all(following.map(({ ended }) => ended));
  }

  /** What runs now, for status pages. */
  get names(): VerbName[] {
    return [...this.running].map(({ name }) => name);
  }

  private end(running: Running): void {
    if (running.abort.signal.aborted) return;
    const reason = new Superseded();
    running.abort.abort(reason);
    this.server.session(running.name).abort(reason);
  }

  /** Resolves when those that `of` ended are gone, on the server too. Later ones may wait for `of` itself. */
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
      // The handler of a name takes the verb of that name; TypeScript cannot follow the index.
      events = await (handlers[name] as Handler<VerbName>)(this.context(running), verb);
    } catch (error) {
      const lost = error instanceof DataLost && { dataLost: true as const };
      events = { type: "failed", term, verb: name, reason: errorText(error), ...lost };
    }
    // Before its end is heard: the next verb would end it, and with it a session that is idle.
    this.running.delete(running);
    const ends = [events].flat();
    for (const event of ends) this.emit(event);
    // An agent that was paused reads the last answer and mysqld's end at once: the core would ignore an end
    // before `mysqldReady`.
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
