/**
 * The Raft topology, in which the members elect a single primary (protocol.md). It runs the core's event loop
 * and responds to queries from its state.
 */
import type { Intent } from "../../api/wire/intent";
import type { Log } from "../log";
import type { Peers } from "../peers";
import type { ClockPort } from "../ports";
import { dataVoters, initialState, isVoter, nextDeadline, step, tuningOf } from "../raft";
import type { State } from "../raft/types";
import type { DelayControl } from "../replication/control";
import type { MysqlPort } from "../replication/port";
import { createRunner, type Runner } from "../runner";
import type { Store } from "../store/store";
import type { History } from "../topology/history";
import type { Member, MemberReport, Reader } from "../topology/member";
import type { Publications, Traffic } from "../topology/surroundings";
import type { Caller, Closure, LoneRecovery, Refusal, Successor, Topology } from "../topology/topology";
import { catchUpAfter, NO_CATCH_UP } from "./catchUp";
import { closureOf } from "./closure";
import { DrainDelay, type DrainPorts } from "./drainDelay";
import { eventTextOf } from "./eventTexts";
import { createGate } from "./gate";
import { memberOf } from "./member";
import { kindOf, parseMessage } from "./messages";
import { readersOf } from "./readers";
import { remainsOf } from "./remains";
import { reportOf } from "./report";
import { isReady, servesPrimary, type ServingInput } from "./serving";
import { successorOf } from "./successor";
import { watchTraffic } from "./traffic";

export interface RaftOptions {
  readonly instance: string;
  /** True for a witness, which has no mysqld and no data. */
  readonly dataless: boolean;
  readonly store: Pick<Store, "durable" | "restored" | "save">;
  readonly mysql: MysqlPort & DelayControl;
  readonly peers: Pick<Peers, "send" | "sendByName" | "seen" | "learnAddresses">;
  readonly publications: Publications;
  readonly drainGraceMs: DrainPorts["graceMs"];
  readonly traffic: Traffic;
  /** Returns the latest intent from the controller. */
  readonly intent: () => Intent | undefined;
  readonly clock: ClockPort;
  readonly log: Log;
  /** Stops mysqld, then exits the process. */
  readonly exit: (clean: boolean) => Promise<void>;
  /** Logs an internal error and exits the process. */
  readonly fatal: (error: unknown) => void;
}

/** The defaults of `spec.failover`, which apply until the first intent arrives. */
const FIRST_TUNING = tuningOf({ heartbeatMs: 150, electionTimeoutMs: 1_000 }, true);

const canBeSucceeded = ({ role, durable: { config } }: State): boolean =>
  role.role === "leader" && role.phase === "open" && config !== undefined && dataVoters(config).length > 1;

export const createRaftTopology = (options: RaftOptions): Topology => new RaftTopology(options);

class RaftTopology implements Topology {
  private readonly gate = createGate();
  private readonly runner: Runner;
  private readonly drainDelay: DrainDelay;
  private catchUp = NO_CATCH_UP;

  constructor(private readonly options: RaftOptions) {
    const { store, dataless, instance, peers, publications, traffic, clock, mysql } = options;
    this.drainDelay = new DrainDelay({
      graceMs: options.drainGraceMs,
      askedMs: () => options.intent()?.drainDelayMs,
      isWorthIt: () => canBeSucceeded(this.runner.snapshot()),
      end: () => this.close(),
      clock,
      log: options.log,
    });
    const first = initialState(store.durable, FIRST_TUNING, dataless);
    this.runner = createRunner(store.restored ? { ...first, restored: true } : first, {
      ...options,
      core: { step, nextDeadline },
      gate: this.gate,
      peers: {
        send: (to, message) => peers.send(to, message, kindOf(message)),
        sendByName: (to, message) => peers.sendByName(to, message, kindOf(message)),
      },
      publisher: {
        publishPrimary: (term) => publications.publishPrimary(term),
        publishAhead: (term) => publications.publishAhead(term),
        busyMs: () => publications.busyMs(),
        follow: () => publications.follow(),
        announce(announcement) {
          const event = eventTextOf(announcement, instance);
          if (event) publications.announce(event);
        },
      },
      watch: watchTraffic(traffic, clock.now),
      onState: (state) => {
        this.drainDelay.follow();
        mysql.setDelay(this.delayOf(state));
        const askedMs = options.intent()?.catchUpDelayMs;
        this.catchUp = catchUpAfter(this.catchUp, state, { now: clock.now(), askedMs });
        mysql.slowCommits(this.catchUp.slowed?.delayMs);
      },
    });
  }

  async start(): Promise<void> {
    const { mysql } = this.options;
    mysql.listen((event) =>
      event.type === "shutdown" ? void this.drainDelay.begin() : this.runner.post(event),
    );
    // This must be the core's first event. Until then the core assumes that mysqld is down, and a heartbeat
    // would make a previous leader truncate the binary log of a running mysqld.
    this.runner.post({ type: "started", ...(await mysql.inspect()) });
  }

  member(): Member {
    return memberOf(this.runner.snapshot());
  }

  report(): MemberReport {
    const snapshot = this.options.mysql.snapshot();
    return reportOf({
      ...this.serving(),
      wall: Date.now(),
      snapshot,
      catchUp: this.catchUp.slowed,
      drainDelayMs: this.drainDelay.ms,
    });
  }

  history(): History {
    return this.runner.history();
  }

  isReady(): boolean {
    return isReady(this.serving());
  }

  canCommit(): boolean {
    return servesPrimary(this.serving());
  }

  readers(): readonly Reader[] {
    return readersOf(this.runner.snapshot(), this.options.clock.now());
  }

  take(intent: Intent): void {
    const { clusterId, formerClusterIds: former, members, initialised, timing, autoFailover } = intent;
    const { stopped, rebuildDiverged, restored, zones, lossy } = intent;
    const tuning = tuningOf(timing, autoFailover);
    const policy = { stopped, rebuildDiverged, restored, zones, lossy, tuning };
    this.runner.post({ type: "intent", clusterId, former, members, initialised, ...policy });
  }

  hear(body: unknown, { address, membersPort }: Caller): Refusal | undefined {
    const { peers, mysql } = this.options;
    const { durable, intent } = this.runner.snapshot();
    const parsed = parseMessage(body, durable.clusterId || (intent?.clusterId ?? ""));
    if ("refused" in parsed) return parsed;
    const { message } = parsed;
    peers.seen(message.from, address, membersPort);
    if (message.type === "heartbeat") {
      peers.learnAddresses(message.addresses);
      if (message.held !== undefined) mysql.setLeaderHolds(message.term, message.held);
      if (message.turn?.to === durable.memberId && message.turn.isDue !== true) mysql.expectReceivers();
    }
    this.runner.post({ type: "message", message });
    return undefined;
  }

  successor(to?: string): Successor {
    return successorOf(this.runner.snapshot(), to, this.options.clock.now());
  }

  transfer({ to, reason }: { readonly to?: string; readonly reason: string }): void {
    this.runner.post({ type: "transfer", to, reason });
  }

  closure(): Closure {
    return closureOf(this.runner.snapshot());
  }

  close(): void {
    this.runner.post({ type: "shutdown" });
  }

  readonly recovery: LoneRecovery = {
    remains: () => remainsOf(this.runner.snapshot(), this.options.clock.now()),
    begin: () => this.runner.post({ type: "recoveryPlanned" }),
    continueAs: (clusterId) => this.runner.post({ type: "recover", clusterId }),
  };

  busySince(): number | undefined {
    return this.runner.busySince();
  }

  /** Captures all inputs at the same instant. */
  private serving(): ServingInput {
    const { clock, mysql } = this.options;
    const state = this.runner.snapshot();
    return {
      state,
      now: clock.now(),
      gateOpen: this.gate.isOpen(),
      delayMs: this.delayOf(state),
      catchingUp: mysql.snapshot().caughtUp !== true,
    };
  }

  /**
   * Returns the member's replication delay. A voter is never delayed, even if the intent already requests it.
   */
  private delayOf(state: State): number {
    const { intent, instance } = this.options;
    const wanted = intent()?.members.find(({ name }) => name === instance);
    return isVoter(state) ? 0 : (wanted?.delayMs ?? 0);
  }
}
