/**
 * The event loop around the pure Raft core. It handles one event at a time and executes its actions in order.
 *
 * It fulfils the caller's contract in agent/raft/types.ts: `persist` is on disk before any later action runs
 * (1), mysqld actions are started but not awaited (2), statements from a lost term are killed before anything
 * else (3), one timer is set to the core's next deadline (4), and time is monotonic (6). An exception here is
 * a bug: the process exits and the supervisor's watchdog fences mysqld.
 */
import { errorText } from "../api/kinds/errorText";
import type { MysqlPort } from "./replication/port";
import type { ClockPort, CorePort, GatePort, PeersPort, PublisherPort, StorePort } from "./ports";
import { leaderOf, SAVE_POLL_MS, stepWhileSaving } from "./raft";
import type { Action, Announcement, Durable, Event, State, Term, Verb } from "./raft/types";
import { memberOf, stageOf } from "./raftTopology/member";
import { emptyHistory, onDiscarded, onTransition, type History } from "./topology/history";
import type { Log } from "./log";

export interface RunnerPorts {
  readonly core: CorePort;
  readonly store: StorePort;
  readonly mysql: MysqlPort;
  readonly peers: PeersPort;
  readonly publisher: PublisherPort;
  readonly gate: GatePort;
  readonly clock: ClockPort;
  readonly log: Log;
  /** Stops mysqld, then exits the process. */
  readonly exit: (clean: boolean) => Promise<void>;
  /** Logs an internal error and exits the process. */
  readonly fatal: (error: unknown) => void;
  /** Observes every event and action, for metrics. */
  readonly watch?: RunnerWatch;
  /** Called after each step that changed the state, so it must be cheap. */
  readonly onState?: (state: State) => void;
}

export interface RunnerWatch {
  event(event: Event): void;
  action(action: Action): void;
}

export interface Runner {
  /**
   * Queues an event and returns immediately. A switchover is queued only once the Services can be updated
   * without delay.
   */
  post(event: Event): void;
  snapshot(): State;
  history(): History;
  /** Returns the monotonic time at which the current event started, or undefined if the loop is idle. */
  busySince(): number | undefined;
  /** Cancels the timer and drops all queued events. */
  stop(): void;
}

/** Creates the loop with the state `initial`. Nothing happens until the first `post`. */
export function createRunner(initial: State, ports: RunnerPorts): Runner {
  return new Loop(initial, ports);
}

/** A fifth of the shortest useful lease. */
const SLOW_DISK_MS = 100;

/**
 * A switchover can wait while this member keeps serving. If a restarted replica has just rejoined its
 * Service, the new primary would be published within the same second, and clients would wait for the rest of
 * that second. A shutdown is never deferred, because the pod may have only two seconds left.
 */
const isPatient = ({ type }: Event): boolean => type === "transfer";

class Loop implements Runner {
  private readonly queue: Event[] = [];
  private past: History = emptyHistory;
  private running = false;
  private stopped = false;
  private workingSince: number | undefined;
  private timer: { readonly at: number; readonly cancel: () => void } | undefined;

  constructor(
    private state: State,
    private readonly ports: RunnerPorts,
  ) {}

  post(event: Event): void {
    const waitMs = isPatient(event) ? this.ports.publisher.busyMs() : 0;
    if (waitMs > 0) this.ports.clock.after(waitMs, () => this.take(event));
    else this.take(event);
  }

  private take(event: Event): void {
    if (this.stopped) return;
    this.queue.push(event);
    if (this.running) return;
    this.running = true;
    this.drain().catch((error: unknown) => {
      this.stop();
      this.ports.fatal(error);
    });
  }

  snapshot(): State {
    return this.state;
  }

  history(): History {
    return this.past;
  }

  busySince(): number | undefined {
    return this.workingSince;
  }

  stop(): void {
    this.stopped = true;
    this.queue.length = 0;
    this.timer?.cancel();
    this.timer = undefined;
  }

  private async drain(): Promise<void> {
    for (let event = this.queue.shift(); event !== undefined; event = this.queue.shift()) {
      await this.handle(event);
    }
    this.running = false;
  }

  private async handle(event: Event): Promise<void> {
    const { core, clock, mysql, watch, publisher } = this.ports;
    const now = clock.now();
    this.workingSince = now;
    watch?.event(event);
    const before = this.state;
    const [after, actions] = core.step(before, event, { now, chance: clock.chance() });
    this.state = after;
    if (after.durable.term > before.durable.term) mysql.supersede(after.durable.term);
    this.note(before, after, now);
    for (const action of actions) {
      if (this.stopped) return;
      watch?.action(action);
      const pending = this.carryOut(action, before.durable);
      if (pending) await pending; // Yield only for actions that must complete first.
    }
    if (before !== after) {
      publisher.follow();
      this.ports.onState?.(after);
    }
    this.arm();
    this.workingSince = undefined;
  }

  /** Waits for a write of the state. Only keep-alive messages are exchanged in the meantime. */
  private async save(saved: Promise<void>, stored: Durable): Promise<void> {
    const { clock, log } = this.ports;
    const startedAt = clock.now();
    let readCount = 0;
    const keepAlive = (): void => {
      if (this.stopped) return;
      const save = { stored, startedAt, queue: this.queue, readCount };
      const [state, actions] = stepWhileSaving(this.state, save, {
        now: clock.now(),
        chance: clock.chance(),
      });
      this.state = state;
      readCount = this.queue.length;
      for (const action of actions) void this.carryOut(action, stored);
      cancelPoll = clock.after(SAVE_POLL_MS, keepAlive);
    };
    let cancelPoll = clock.after(SAVE_POLL_MS, keepAlive);
    await saved.finally(() => cancelPoll());
    const ms = Math.round(clock.now() - startedAt);
    if (ms > SLOW_DISK_MS)
      log.warn({ ms }, "writing state.json took a long time; the disk is slow or was full");
  }

  /** Starts the action. Returns a promise if later actions must wait for it. */
  private carryOut(action: Action, stored: Durable): Promise<void> | undefined {
    const { store, peers, mysql, gate, publisher } = this.ports;
    switch (action.do) {
      case "persist":
        return this.save(store.save(action.durable), stored); // I3, I4: persisted before any response is sent.
      case "send":
        return void peers.send(action.to, action.message);
      case "sendByName":
        return void peers.sendByName(action.to, action.message);
      case "verb":
        return this.startVerb(action.term, action.verb);
      case "lease":
        return void mysql.beat(action.until);
      case "watchdog":
        return this.setWatchdog(action.armed);
      case "publish":
        gate.open(action.term);
        return void publisher.publishPrimary(action.term);
      case "publishAhead":
        return void publisher.publishAhead(action.term);
      case "closeGate":
        return void gate.close();
      case "announce":
        return this.announce(action);
      case "exit":
        return this.exit(action.clean);
    }
  }

  /** The loop keeps running so that the member responds to its leader while mysqld stops. */
  private exit(clean: boolean): undefined {
    this.ports.exit(clean).catch((error: unknown) => {
      this.stop();
      this.ports.fatal(error);
    });
    return undefined;
  }

  private startVerb(term: Term, verb: Verb): undefined {
    this.ports.log.info({ verb: verb.verb, term }, "starting a mysqld action");
    this.ports.mysql.start(term, verb);
    return undefined;
  }

  /** Arming is awaited because mysqld may open only while the watchdog is active (I7). */
  private setWatchdog(armed: boolean): Promise<void> | undefined {
    const done = this.ports.mysql.watchdog(armed);
    if (armed) return done;
    done.catch((error: unknown) =>
      this.ports.log.warn({ error: errorText(error) }, "failed to disarm the watchdog"),
    );
    return undefined;
  }

  private announce(action: Extract<Action, { do: "announce" }>): undefined {
    const { log, publisher } = this.ports;
    log.info({ event: action.event }, `event ${action.event.what}`);
    this.past = withDiscarded(this.past, action.event);
    publisher.announce(action.event);
    return undefined;
  }

  private note(before: State, after: State, now: number): void {
    if (before.role !== after.role) {
      const stood = { before: memberOf(before), after: memberOf(after) };
      this.past = onTransition(this.past, { ...stood, now, wall: new Date().toISOString() });
    }
    const term = after.durable.term;
    const [from, to] = [stageOf(before), stageOf(after)];
    if (from !== to || term !== before.durable.term)
      this.ports.log.info({ from, to, term, vote: after.durable.vote }, `${from} -> ${to}`);
    if (before.mysqld !== after.mysqld)
      this.ports.log.info({ term }, `mysqld ${before.mysqld} -> ${after.mysqld}`);
    const leader = leaderOf(after);
    if (after.role.role === "follower" && leader !== undefined && leader !== leaderOf(before))
      this.ports.log.info({ term, leader }, "discovered the primary");
  }

  private arm(): void {
    const { core, clock } = this.ports;
    if (this.stopped) return;
    const at = core.nextDeadline(this.state);
    if (at === this.timer?.at) return;
    this.timer?.cancel();
    this.timer = undefined;
    if (at === undefined) return;
    const fire = (): void => {
      this.timer = undefined;
      this.post({ type: "timer" });
    };
    this.timer = { at, cancel: clock.after(Math.max(0, at - clock.now()), fire) };
  }
}

/** Records the transactions that a rewind or clone discarded. */
function withDiscarded(history: History, told: Announcement): History {
  if (told.what !== "Rewound" && told.what !== "TransactionsDiscarded") return history;
  const how = told.what === "Rewound" ? "rewind" : "clone";
  return onDiscarded(history, { at: new Date().toISOString(), gtids: told.gtids, how });
}
