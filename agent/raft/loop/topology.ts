/**
 * The Raft topology, in which the members elect a single primary (protocol.md). It runs the core's event loop
 * and responds to queries from its state.
 */
import type { ClusterIntent } from "../../../api/wire/intent";
import type { InPlaceRebuildRequest } from "../../../api/wire/rebuild";
import { createCorruptionHandOver } from "../../member/health/corruptionHandOver";
import type { AgentLogger } from "../../runtime/log";
import type { PeerNetwork } from "../../peers";
import type { ClockPort } from "./ports";
import {
  listDataVoters,
  createInitialRaftState,
  isVoter,
  getNextTimerDeadline,
  step,
  computeElectionTuning,
} from "../core";
import type { RaftState } from "../core/types";
import type { ReplicationDelayControl } from "../../member/control";
import type { MysqldActionPort } from "../mysqld/port";
import { createRaftRunner, type RaftRunner } from "./runner";
import type { AgentStateStore } from "../../store/store";
import type { MemberHistory } from "../../topology/history";
import type { MemberSummary, TopologyStatusReport, ReadEndpointCandidate } from "../../topology/member";
import type {
  TopologyClientDrain,
  TopologyPublisher,
  TopologyMetricsRecorder,
} from "../../topology/dependencies";
import type {
  PeerMessageSender,
  DataSwapReadiness,
  QuorumLossRecovery,
  PeerMessageRejection,
  SwitchoverTargetResult,
  ReplicationTopology,
} from "../../topology/topology";
import { updateCatchUpThrottle, NO_CATCH_UP_THROTTLE } from "./catchUp";
import { getDataSwapReadiness } from "./swapReadiness";
import { listSuccessorCandidates, NodeDrainDelay, type DrainDelayDependencies } from "./drainDelay";
import { buildAnnouncementEvent } from "./eventTexts";
import { createPrimaryGate } from "./gate";
import { summariseRaftMember } from "./member";
import { getMessageCoalescingKey, parseRaftMessage } from "./messages";
import { listRaftReaders } from "./readers";
import { decideInPlaceRebuild } from "./rebuildRequest";
import { buildSurvivorState } from "./survivorState";
import { buildRaftStatusReport } from "./report";
import { isRaftMemberReady, isServingAsPrimary, type ServingStateInput } from "./serving";
import { selectRaftSwitchoverTarget } from "./switchoverTarget";
import { createRaftMetricsObserver } from "./traffic";

export interface RaftTopologyOptions extends Pick<
  DrainDelayDependencies,
  "deletionGraceMs" | "shutdownLeftMs" | "gtidsReader"
> {
  readonly instance: string;
  /** True for a witness, which has no mysqld and no data. */
  readonly dataless: boolean;
  readonly store: Pick<AgentStateStore, "durable" | "isRestored" | "save">;
  readonly mysql: MysqldActionPort & ReplicationDelayControl;
  readonly peers: Pick<PeerNetwork, "send" | "sendByName" | "probe" | "recordSender" | "learnAddresses">;
  readonly topologyPublisher: TopologyPublisher;
  readonly drainGraceMs: DrainDelayDependencies["getEvictionGraceMs"];
  readonly clientDrain?: TopologyClientDrain;
  readonly metricsRecorder: TopologyMetricsRecorder;
  readonly intent: () => ClusterIntent | undefined;
  readonly clock: ClockPort;
  readonly log: AgentLogger;
  /** Stops mysqld, then exits the process. */
  readonly exit: (clean: boolean) => Promise<void>;
  /** Logs an internal error and exits the process. */
  readonly onFatalError: (error: unknown) => void;
}

/** The defaults of `spec.failover`, which apply until the first intent arrives. */
const DEFAULT_TUNING = computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1_000 }, true);

const isReplaceablePrimary = ({ role, durable: { config } }: RaftState): boolean =>
  role.role === "leader" &&
  role.phase === "open" &&
  config !== undefined &&
  listDataVoters(config).length > 1;

export const createRaftTopology = (options: RaftTopologyOptions): ReplicationTopology =>
  new RaftTopology(options);

class RaftTopology implements ReplicationTopology {
  private readonly gate = createPrimaryGate();
  private readonly runner: RaftRunner;
  private readonly drainDelay: NodeDrainDelay;
  /** The pod began to terminate while this member was a replica. */
  private drainsBeforeExit = false;
  private catchUp = NO_CATCH_UP_THROTTLE;
  private isCorrupt = false;
  private readonly switchOverIfPossible = createCorruptionHandOver({
    topology: this,
    isAutomatic: () => this.options.intent()?.autoFailover === true,
    now: () => this.options.clock.now(),
  });

  constructor(private readonly options: RaftTopologyOptions) {
    const { store, dataless, instance, peers, topologyPublisher, metricsRecorder, clock, mysql } = options;
    this.drainDelay = new NodeDrainDelay({
      getEvictionGraceMs: options.drainGraceMs,
      getConfiguredDelayMs: () => options.intent()?.drainDelayMs,
      canSwitchOver: () => isReplaceablePrimary(this.runner.snapshot()),
      deletionGraceMs: options.deletionGraceMs,
      shutdownLeftMs: options.shutdownLeftMs,
      gtidsReader: options.gtidsReader,
      listCandidates: () => listSuccessorCandidates(this.runner.snapshot(), clock.now()),
      drainClients: (to) => this.drainTerminatingPrimary(to),
      shutDown: (to) => this.shutDown(to),
      clock,
      log: options.log,
    });
    const first = createInitialRaftState(store.durable, DEFAULT_TUNING, dataless);
    this.runner = createRaftRunner(store.isRestored ? { ...first, restored: true } : first, {
      ...options,
      core: { step, getNextTimerDeadline },
      gate: this.gate,
      // By now the core reports to the leader that this member no longer serves.
      exit: async (clean) => {
        if (clean && this.drainsBeforeExit) await options.clientDrain?.replica.beforeStop();
        await options.exit(clean);
      },
      peers: {
        send: (to, message) => peers.send(to, message, getMessageCoalescingKey(message)),
        sendByName: (to, message) => peers.sendByName(to, message, getMessageCoalescingKey(message)),
        probe: (member, timeoutMs) => peers.probe(member, timeoutMs),
      },
      publisher: {
        publishPrimary: (term) => topologyPublisher.publishPrimary(term),
        publishBeforeSwitchover: (term) => topologyPublisher.publishBeforeSwitchover(term),
        getProxyDelayMs: () => topologyPublisher.getProxyDelayMs(),
        onMemberChange: () => topologyPublisher.onMemberChange(),
        announce: (announcement) => {
          const event = buildAnnouncementEvent(announcement, instance, this.runner.history().lastFailover);
          if (event) topologyPublisher.announce(event);
        },
      },
      observer: createRaftMetricsObserver(metricsRecorder, clock.now),
      onState: (state) => {
        this.drainDelay.onStateChange();
        mysql.setDelay(this.getReplicationDelayMs(state));
        const configuredDelayMs = options.intent()?.catchUpDelayMs;
        this.catchUp = updateCatchUpThrottle(this.catchUp, state, { now: clock.now(), configuredDelayMs });
        mysql.throttleCommits(this.catchUp.activeThrottle?.delayMs);
      },
    });
  }

  async start(): Promise<void> {
    const { mysql } = this.options;
    mysql.listen((event) => {
      if (event.type === "shutdown") return this.onPodTerminating();
      this.checkCorruption();
      this.runner.post(event);
    });
    // This must be the core's first event. Until then the core assumes that mysqld is down, and a heartbeat
    // would make a previous leader truncate the binary log of a running mysqld.
    this.runner.post({ type: "started", ...(await mysql.inspect()) });
  }

  /** This precedes every event from mysqld, so the core knows of corruption before the member can stand. */
  private checkCorruption(): void {
    const isCorrupt = this.options.mysql.snapshot().corruption !== undefined;
    if (isCorrupt !== this.isCorrupt) this.runner.post({ type: "corruption", isCorrupt });
    this.isCorrupt = isCorrupt;
    if (isCorrupt) this.switchOverIfPossible();
  }

  private onPodTerminating(): void {
    const { mayWrite, knownLeaders } = this.member();
    this.drainsBeforeExit = !mayWrite && knownLeaders.length > 0;
    void this.drainDelay.onPodTerminating();
  }

  private async drainTerminatingPrimary(to: string | undefined): Promise<string | undefined> {
    const target = selectRaftSwitchoverTarget(this.runner.snapshot(), to, this.options.clock.now());
    return "reason" in target ? undefined : this.options.clientDrain?.switchover.beforeStop(target.to);
  }

  /** A shutdown alone might choose a member that still has readers, or has just begun a long transaction. */
  private shutDown(to: string | undefined): void {
    const { clock } = this.options;
    if (to !== undefined && "to" in selectRaftSwitchoverTarget(this.runner.snapshot(), to, clock.now()))
      this.runner.post({ type: "transfer", to, reason: "the pod is shutting down" });
    this.close();
  }

  member(): MemberSummary {
    return summariseRaftMember(this.runner.snapshot());
  }

  report(): TopologyStatusReport {
    const snapshot = this.options.mysql.snapshot();
    const report = buildRaftStatusReport({
      ...this.captureServingState(),
      wallClockMs: Date.now(),
      snapshot,
      writeThrottle: this.catchUp.activeThrottle,
      drainDelayMs: this.drainDelay.delayMs,
    });
    return { ...report, phase: report.phase + this.drainDelay.describeCatchUpWait() };
  }

  history(): MemberHistory {
    return this.runner.history();
  }

  isReady(): boolean {
    return isRaftMemberReady(this.captureServingState());
  }

  canCommit(): boolean {
    return isServingAsPrimary(this.captureServingState());
  }

  readers(): readonly ReadEndpointCandidate[] {
    return listRaftReaders(this.runner.snapshot(), this.options.clock.now());
  }

  applyIntent(intent: ClusterIntent): void {
    const { clusterId, formerClusterIds, members, initialised, timing, autoFailover } = intent;
    const { stopped, rebuildDiverged, restored, zones, lossy } = intent;
    const tuning = computeElectionTuning(timing, autoFailover);
    const isRebuilding = intent.rebuilding?.includes(this.options.instance);
    const isSwapPending = intent.pendingClusterId !== undefined;
    const policy = { isRebuilding, isSwapPending, stopped, rebuildDiverged, restored, zones, lossy, tuning };
    this.runner.post({ type: "intent", clusterId, formerClusterIds, members, initialised, ...policy });
  }

  receiveMessage(
    body: unknown,
    { address, membersPort }: PeerMessageSender,
  ): PeerMessageRejection | undefined {
    const { peers, mysql } = this.options;
    const { durable, intent } = this.runner.snapshot();
    const parsed = parseRaftMessage(body, durable.clusterId || (intent?.clusterId ?? ""));
    if ("reason" in parsed) return parsed;
    const { message } = parsed;
    peers.recordSender(message.from, address, membersPort);
    if (message.type === "heartbeat") {
      peers.learnAddresses(message.addresses);
      if (message.held !== undefined) mysql.setLeaderGtids(message.term, message.held);
      if (message.turn?.to === durable.memberId && message.turn.isDue !== true) mysql.expectReceivers();
    }
    this.runner.post({ type: "message", message });
    return undefined;
  }

  selectSwitchoverTarget(to?: string): SwitchoverTargetResult {
    if (this.options.clientDrain?.switchover.isRunning())
      return { reason: `${this.options.instance} is already switching over` };
    return selectRaftSwitchoverTarget(this.runner.snapshot(), to, this.options.clock.now());
  }

  startSwitchover({ to, reason }: { readonly to?: string; readonly reason: string }): void {
    const { clientDrain } = this.options;
    const begin = (): void => this.runner.post({ type: "transfer", to, reason });
    if (to === undefined || clientDrain === undefined) return begin();
    void clientDrain.switchover.run(to).then((isPrimary) => isPrimary && begin());
  }

  rebuildInPlace(request: InPlaceRebuildRequest): string | undefined {
    const decision = decideInPlaceRebuild(this.runner.snapshot(), request, this.options.clock.now());
    if (decision === "start") this.runner.post({ type: "rebuild", serverUuid: request.serverUuid });
    return typeof decision === "string" ? undefined : decision.refusal;
  }

  getSwapReadiness(): DataSwapReadiness {
    return getDataSwapReadiness(this.runner.snapshot());
  }

  close(): void {
    this.runner.post({ type: "shutdown" });
  }

  readonly recovery: QuorumLossRecovery = {
    getSurvivorState: () => buildSurvivorState(this.runner.snapshot(), this.options.clock.now()),
    startDeferredMysqld: () => this.runner.post({ type: "recoveryPlanned" }),
    becomeSoleMember: (clusterId) => this.runner.post({ type: "recover", clusterId }),
  };

  busySince(): number | undefined {
    return this.runner.busySince();
  }

  /** Captures all inputs at the same instant. */
  private captureServingState(): ServingStateInput {
    const { clock, mysql } = this.options;
    const state = this.runner.snapshot();
    return {
      state,
      now: clock.now(),
      gateOpen: this.gate.isOpen(),
      delayMs: this.getReplicationDelayMs(state),
      catchingUp: mysql.snapshot().caughtUp !== true,
    };
  }

  /**
   * Returns the member's replication delay. A voter is never delayed, even if the intent already requests it.
   */
  private getReplicationDelayMs(state: RaftState): number {
    const { intent, instance } = this.options;
    const wanted = intent()?.members.find(({ name }) => name === instance);
    return isVoter(state) ? 0 : (wanted?.delayMs ?? 0);
  }
}
