/**
 * The event loop around the pure Raft core. It handles one event at a time and executes its actions in order.
 *
 * It fulfils the caller's contract in agent/raft/core/types.ts: `persist` is on disk before any later action runs
 * (1), mysqld actions are started but not awaited (2), statements from a lost term are killed before anything
 * else (3), one timer is set to the core's next deadline (4), and time is monotonic (6). An exception here is
 * a bug: the process exits and the supervisor's watchdog fences mysqld.
 */
import { getErrorMessage } from "../../../utils/errorMessage";
import type { MysqldActionPort } from "../mysqld/port";
import type {
  ClockPort,
  RaftCorePort,
  PrimaryGatePort,
  PeerMessagingPort,
  RaftPublisherPort,
  StateStorePort,
} from "./ports";
import { getKnownLeader, SAVE_POLL_MS, stepWhileSaving } from "../core";
import type {
  RaftAction,
  RaftAnnouncement,
  DurableRaftState,
  RaftEvent,
  RaftState,
  RaftTerm,
  MysqldAction,
} from "../core/types";
import { summariseRaftMember, getElectionStage } from "./member";
import {
  EMPTY_MEMBER_HISTORY,
  recordDiscardedTransactions,
  recordLeadershipTransition,
  type MemberHistory,
} from "../../topology/history";
import type { AgentLogger } from "../../runtime/log";

export interface RaftRunnerPorts {
  readonly core: RaftCorePort;
  readonly store: StateStorePort;
  readonly mysql: Pick<
    MysqldActionPort,
    "start" | "supersede" | "renewLease" | "suspend" | "setWatchdogArmed"
  >;
  readonly peers: PeerMessagingPort;
  readonly publisher: RaftPublisherPort;
  readonly gate: PrimaryGatePort;
  readonly clock: ClockPort;
  readonly log: AgentLogger;
  /** Stops mysqld, then exits the process. */
  readonly exit: (clean: boolean) => Promise<void>;
  /** Logs an internal error and exits the process. */
  readonly onFatalError: (error: unknown) => void;
  /** Observes every event and action, for metrics. */
  readonly observer?: RaftRunnerObserver;
  /** Called after each step that changed the state, so it must be cheap. */
  readonly onState?: (state: RaftState) => void;
}

export interface RaftRunnerObserver {
  onEvent(event: RaftEvent): void;
  onAction(action: RaftAction): void;
}

export interface RaftRunner {
  /**
   * Queues an event and returns immediately. A switchover is queued only once the Services can be updated
   * without delay.
   */
  post(event: RaftEvent): void;
  snapshot(): RaftState;
  history(): MemberHistory;
  /** Returns the monotonic time at which the current event started, or undefined if the loop is idle. */
  busySince(): number | undefined;
  /** Cancels the timer and drops all queued events. */
  stop(): void;
}

/** Nothing happens until the first `post`. */
export function createRaftRunner(initial: RaftState, ports: RaftRunnerPorts): RaftRunner {
  return new RaftEventLoop(initial, ports);
}

/** A fifth of the shortest useful lease. */
const SLOW_DISK_MS = 100;

/**
 * A switchover can wait while this member keeps serving. If a restarted replica has just rejoined its
 * Service, the new primary would be published within the same second, and clients would wait for the rest of
 * that second. A shutdown is never deferred, because the pod may have only two seconds left.
 */
const isDeferrable = ({ type }: RaftEvent): boolean => type === "transfer";

class RaftEventLoop implements RaftRunner {
  private readonly queue: RaftEvent[] = [];
  private electionHistory: MemberHistory = EMPTY_MEMBER_HISTORY;
  private running = false;
  private stopped = false;
  private workingSince: number | undefined;
  private timer: { readonly at: number; readonly cancel: () => void } | undefined;

  constructor(
    private state: RaftState,
    private readonly ports: RaftRunnerPorts,
  ) {}

  post(event: RaftEvent): void {
    const waitMs = isDeferrable(event) ? this.ports.publisher.getProxyDelayMs() : 0;
    if (waitMs > 0) this.ports.clock.runAfter(waitMs, () => this.enqueue(event));
    else this.enqueue(event);
  }

  private enqueue(event: RaftEvent): void {
    if (this.stopped) return;
    this.queue.push(event);
    if (this.running) return;
    this.running = true;
    this.drain().catch((error: unknown) => this.fail(error));
  }

  private fail(error: unknown): void {
    this.stop();
    this.ports.onFatalError(error);
  }

  snapshot(): RaftState {
    return this.state;
  }

  history(): MemberHistory {
    return this.electionHistory;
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

  private async handle(event: RaftEvent): Promise<void> {
    const { core, clock, mysql, observer, publisher } = this.ports;
    const now = clock.now();
    this.workingSince = now;
    observer?.onEvent(event);
    const before = this.state;
    const input = { now, random: clock.random(), isCpuStarved: clock.isCpuStarved?.(now) === true };
    const [after, actions] = core.step(before, event, input);
    this.state = after;
    if (after.durable.term > before.durable.term) mysql.supersede(after.durable.term);
    this.recordTransition(before, after, now);
    for (const action of actions) {
      if (this.stopped) return;
      observer?.onAction(action);
      const pending = this.execute(action, before.durable);
      if (pending) await pending; // Yield only for actions that must complete first.
    }
    if (before !== after) {
      publisher.onMemberChange();
      this.ports.onState?.(after);
    }
    this.scheduleTimer();
    this.workingSince = undefined;
  }

  /** Waits for a write of the state. Only keep-alive messages are exchanged in the meantime. */
  private async save(saved: Promise<void>, previousState: DurableRaftState): Promise<void> {
    const { clock, log } = this.ports;
    const startedAt = clock.now();
    let readEventCount = 0;
    const keepAlive = (): void => {
      if (this.stopped) return;
      const save = { previousState, startedAt, queue: this.queue, readEventCount };
      const [state, actions] = stepWhileSaving(this.state, save, {
        now: clock.now(),
        random: clock.random(),
      });
      this.state = state;
      readEventCount = this.queue.length;
      for (const action of actions) void this.execute(action, previousState);
      cancelPoll = clock.runAfter(SAVE_POLL_MS, keepAlive);
    };
    let cancelPoll = clock.runAfter(SAVE_POLL_MS, keepAlive);
    await saved.finally(() => cancelPoll());
    const ms = Math.round(clock.now() - startedAt);
    if (ms > SLOW_DISK_MS)
      log.warn({ ms }, "writing state.json took a long time; the disk is slow or was full");
  }

  /** Starts the action. Returns a promise if later actions must wait for it. */
  private execute(action: RaftAction, stored: DurableRaftState): Promise<void> | undefined {
    const { store, peers, mysql, gate, publisher } = this.ports;
    switch (action.do) {
      case "persist":
        return this.save(store.save(action.durable), stored); // I3, I4: persisted before any response is sent.
      case "send":
        return void peers.send(action.to, action.message);
      case "sendByName":
        return void peers.sendByName(action.to, action.message);
      case "mysqld":
        return this.startMysqldAction(action.term, action.mysqldAction);
      case "lease":
        return void mysql.renewLease(action.until);
      case "suspend":
        return this.suspendMysqld();
      case "probeVoters":
        return void this.probeVoters(action);
      case "watchdog":
        return this.setWatchdog(action.armed);
      case "publish":
        gate.open(action.term);
        return void publisher.publishPrimary(action.term);
      case "publishAhead":
        return void publisher.publishBeforeSwitchover(action.term);
      case "closeGate":
        return void gate.close();
      case "announce":
        return this.announce(action);
      case "exit":
        return this.exit(action.clean);
    }
  }

  private suspendMysqld(): undefined {
    this.ports.log.warn({}, "the lease has expired; suspending mysqld until a majority of voters responds");
    this.ports.mysql.suspend();
    return undefined;
  }

  private async probeVoters(action: Extract<RaftAction, { do: "probeVoters" }>): Promise<void> {
    const { voters, timeoutMs, silentSince } = action;
    const results = await Promise.all(voters.map((id) => this.ports.peers.probe(id, timeoutMs)));
    const listening = voters.filter((_, index) => results[index] === "listening");
    const refusing = voters.filter((_, index) => results[index] === "refusing");
    this.ports.log.info({ listening, refusing }, "probed the voters because a heartbeat was late");
    this.post({ type: "votersProbed", silentSince, listeningVoters: listening, refusingVoters: refusing });
  }

  /** The loop keeps running so that the member responds to its leader while mysqld stops. */
  private exit(clean: boolean): undefined {
    this.ports.exit(clean).catch((error: unknown) => this.fail(error));
    return undefined;
  }

  private startMysqldAction(term: RaftTerm, mysqldAction: MysqldAction): undefined {
    this.ports.log.info({ verb: mysqldAction.name, term }, "starting a mysqld action");
    this.ports.mysql.start(term, mysqldAction);
    return undefined;
  }

  /** Arming is awaited because mysqld may open only while the watchdog is active (I7). */
  private setWatchdog(armed: boolean): Promise<void> | undefined {
    const done = this.ports.mysql.setWatchdogArmed(armed);
    if (armed) return done;
    done.catch((error: unknown) =>
      this.ports.log.warn({ error: getErrorMessage(error) }, "failed to disarm the watchdog"),
    );
    return undefined;
  }

  private announce(action: Extract<RaftAction, { do: "announce" }>): undefined {
    const { log, publisher } = this.ports;
    log.info({ event: action.event }, `event ${action.event.type}`);
    this.electionHistory = withDiscarded(this.electionHistory, action.event);
    publisher.announce(action.event);
    return undefined;
  }

  private recordTransition(before: RaftState, after: RaftState, now: number): void {
    if (before.role !== after.role) {
      const transition = { before: summariseRaftMember(before), after: summariseRaftMember(after), now };
      const wallClockTime = new Date().toISOString();
      this.electionHistory = recordLeadershipTransition(this.electionHistory, {
        ...transition,
        wallClockTime,
      });
    }
    const term = after.durable.term;
    const [from, to] = [getElectionStage(before), getElectionStage(after)];
    if (from !== to || term !== before.durable.term)
      this.ports.log.info({ from, to, term, vote: after.durable.vote }, `${from} -> ${to}`);
    if (before.mysqld !== after.mysqld)
      this.ports.log.info({ term }, `mysqld ${before.mysqld} -> ${after.mysqld}`);
    const leader = getKnownLeader(after);
    if (after.role.role === "follower" && leader !== undefined && leader !== getKnownLeader(before))
      this.ports.log.info({ term, leader }, "discovered the primary");
  }

  private scheduleTimer(): void {
    const { core, clock } = this.ports;
    if (this.stopped) return;
    const at = core.getNextTimerDeadline(this.state);
    if (at === this.timer?.at) return;
    this.timer?.cancel();
    this.timer = undefined;
    if (at === undefined) return;
    const fire = (): void => {
      this.timer = undefined;
      this.post({ type: "timer" });
    };
    this.timer = { at, cancel: clock.runAfter(Math.max(0, at - clock.now()), fire) };
  }
}

/** Records the transactions that a rewind or clone discarded. */
function withDiscarded(history: MemberHistory, announcement: RaftAnnouncement): MemberHistory {
  if (announcement.type !== "Rewound" && announcement.type !== "TransactionsDiscarded") return history;
  const how = announcement.type === "Rewound" ? "rewind" : "clone";
  const at = new Date().toISOString();
  return recordDiscardedTransactions(history, { at, gtids: announcement.gtids, how });
}
