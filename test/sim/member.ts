/** A simulated pod: its volume, mysqld, agent and supervisor. */
import { getInstanceName } from "../../api/kinds/names";
import { createDurableRaftState, STALL_TOLERANCE_MS } from "../../agent/raft/core";
import type {
  DurableRaftState,
  RaftEvent,
  RaftMessage,
  RaftState,
  RaftStepResult,
  RaftAnnouncement,
  ElectionTuning,
  MysqldActionName,
} from "../../agent/raft/core";
import { SimulatedAgent, type SimulatedAgentHost, type RaftCore } from "./agent";
import type { SimulatedTransaction } from "./gtids";
import type { InvariantChecker } from "./invariants";
import { SimulatedMysqld, SimulatedVolume, type PowerLossDamage } from "./mysqld";
import type { MysqldActionFault } from "./port";
import type { SimulatedReplicationHost } from "./replication";
import { SimulatedDataLossError } from "./actionHost";
import type { InjectedBugName } from "./injectedBugs";

export type RaftIntentEvent = Extract<RaftEvent, { type: "intent" }>;

export interface SimulatedMemberHost extends SimulatedReplicationHost {
  readonly core: RaftCore;
  readonly bugs: ReadonlySet<InjectedBugName>;
  /** The timing that an agent uses until it receives an intent. */
  readonly tuning: ElectionTuning;
  readonly checker: InvariantChecker;
  readonly controller: { readonly intent: RaftIntentEvent };
  readonly trace: ((line: string) => void) | undefined;
  /** The user-visible events. */
  readonly events: { readonly member: string; readonly at: number; readonly event: RaftAnnouncement }[];
  /** Transactions without a durability guarantee. */
  readonly nonDurableTransactions: SimulatedTransaction[];
  readonly onActionStarted: ((member: SimulatedMember, verb: MysqldActionName) => void) | undefined;
  send(from: string, to: string, message: RaftMessage): void;
  /** Returns the result of a TCP handshake and the time that it takes, or undefined if there is no response. */
  handshake(from: string, to: string): { readonly isListening: boolean; readonly ms: number } | undefined;
  publishPrimary(member: string, term: number): void;
  traceStep(member: SimulatedMember, event: RaftEvent, before: RaftState, step: RaftStepResult): void;
  assertLeases(): void;
}

/** The supervisor acts this long after the lease expires. The agent should act first. */
const WATCHDOG_GRACE_MS = 30;

const BACKLOG_POLL_MS = 20;

export class SimulatedMember {
  durable: DurableRaftState;
  readonly mysqld: SimulatedMysqld;
  agent: SimulatedAgent | undefined;
  stalledUntil = 0;
  /** Until this time, the supervisor and its watchdog are frozen with the rest of the machine. */
  frozenUntil = 0;
  slowDiskUntil = 0;
  /** The range of the time that one write takes while the disk is slow. */
  slowWriteMs: readonly [number, number] = [50, 600];
  actionsFailUntil = 0;
  actionsHangUntil = 0;
  /** The period during which the applier is busy with one long transaction. */
  applierBacklog = { from: 0, until: 0 };
  /** Actions that always fail on this member, regardless of the schedule. */
  readonly failingActions = new Set<MysqldActionName>();
  gateOpen = false;
  podUp = false;
  /** The member's pod has been deleted or not yet created. */
  isPodAbsent = false;
  /** Lets a scenario keep the pod after the member is removed from the spec. */
  keepsPod = false;
  diskFullUntil = 0;
  /** The intent that the agent keeps on disk. */
  storedIntent: RaftIntentEvent | undefined;
  isTerminating = false;
  leaseUntil = -Infinity;
  /** The agent that renewed the lease. The watchdog suspends mysqld only while that agent is alive. */
  private leaseHolder: SimulatedAgent | undefined;
  private isWatchdogArmed = false;
  private watchdogArmedAt = 0;
  private volumeGeneration = 1;
  private isApplying = false;
  /** mysqld returns OK without waiting for acknowledgements. */
  private hasLostSemiSync = false;
  private readonly clockRate: number;
  /** The time that the applier needs for a few transactions. */
  applyMs: number;

  constructor(
    readonly name: string,
    private readonly sim: SimulatedMemberHost,
    /** True for a witness, which runs no mysqld. */
    readonly isWitness = false,
  ) {
    const { random } = sim;
    this.clockRate = 1 + random.between(-0.004, 0.004);
    this.applyMs = random.chance(0.15) ? random.between(5, 30) : random.between(0.2, 2);
    this.durable = createDurableRaftState(`${name}.n1`);
    this.mysqld = new SimulatedMysqld(name, new SimulatedVolume(random.uuid()), {
      now: () => sim.clock.now,
      isDiskFull: () => this.diskFullUntil > sim.clock.now,
      prepareRecovery: () =>
        this.durable.recoverable === true && !sim.bugs.has("keepsLogsAfterPowerLoss")
          ? random.uuid()
          : undefined,
      onAcknowledged: (tx, ackers) => {
        if (!this.hasLostSemiSync) sim.checker.checkAcknowledgedCommit(name, tx, ackers);
      },
      onAppended: () => undefined,
    });
  }

  get memberId(): string {
    return this.durable.memberId;
  }

  // ------------------------------------------------------------ pod and processes

  startPod(): void {
    if (this.podUp || this.isPodAbsent) return;
    this.podUp = true;
    this.isTerminating = false;
    this.isWatchdogArmed = false;
    this.startAgent();
  }

  deletePodAndVolume(): void {
    if (this.isPodAbsent || this.keepsPod) return;
    this.sim.trace?.(`${this.name} is deleted`);
    this.killPod(1);
    this.isPodAbsent = true;
    this.wipeVolume();
  }

  ensurePod(): void {
    if (!this.isPodAbsent) return;
    this.isPodAbsent = false;
    this.startPod();
  }

  startAgent(): void {
    if (!this.podUp || this.agent !== undefined) return;
    this.onRestart();
    const { mysqld } = this;
    this.agent = new SimulatedAgent(this.createAgentHost(), this.durable);
    const writable =
      mysqld.isUp && (this.isWatchdogArmed || !mysqld.superReadOnly || !mysqld.readOnly || mysqld.semisync);
    this.sim.trace?.(
      `${this.name} agent starts (mysqld ${mysqld.isUp ? "running" : "down"}${writable ? ", writable" : ""})`,
    );
    this.agent.post({
      type: "started",
      mysqld: mysqld.isUp ? "running" : "down",
      writable,
      unsafeData: this.mysqld.volume.mayHaveLostWrites,
    });
    this.reportCorruption();
    if (this.storedIntent === undefined) this.postIntent();
    else this.agent?.post(this.storedIntent);
  }

  postIntent(): void {
    if (this.agent === undefined) return;
    this.storedIntent = this.sim.controller.intent;
    this.agent.post(this.storedIntent);
  }

  killAgent(restartMs: number): void {
    if (this.agent === undefined) return;
    this.sim.trace?.(`${this.name} agent dies`);
    this.agent.kill();
    this.agent = undefined;
    this.gateOpen = false;
    if (this.mysqld.isSuspended) this.killMysqld("watchdog");
    this.sim.clock.runAfter(restartMs, () => this.startAgent());
  }

  killMysqld(reason: string): void {
    if (!this.mysqld.isUp) {
      this.agent?.mysqldPort.onMysqldExit();
      return;
    }
    this.sim.trace?.(`${this.name} mysqld dies: ${reason} (${this.mysqld.waitingCommits} waiting)`);
    this.mysqld.kill();
    this.isWatchdogArmed = false; // Nothing is left to kill.
    const port = this.agent?.mysqldPort;
    if (port?.ownsMysqld === true) port.onMysqldExit();
    else this.agent?.post({ type: "mysqldExited" });
  }

  /**
   * Simulates an internal error on which mysqld disables semi-sync and returns OK to all waiting clients
   * (mysql.md, Waiting commits). The agent polls every 50 ms and kills it. Commits in between have no
   * durability guarantee (docs/failover.md).
   */
  loseSemiSync(): void {
    const { mysqld, sim } = this;
    const { incarnation } = mysqld;
    const guaranteedCount = mysqld.volume.committedCount;
    this.hasLostSemiSync = true;
    mysqld.disableSemiSync();
    const poll = (): void => {
      const isStillRunning = mysqld.isUp && mysqld.incarnation === incarnation;
      if (isStillRunning && (this.agent === undefined || this.stalledUntil > sim.clock.now))
        return sim.clock.runAfter(50, poll);
      for (const tx of mysqld.volume.binlog.slice(guaranteedCount)) {
        if (tx.kind === "flush") continue; // It stays harmless on the replica that logged it.
        tx.kind = "foreign";
        sim.nonDurableTransactions.push(tx);
      }
      if (isStillRunning) this.killMysqld("semi-sync is off");
      this.hasLostSemiSync = false;
    };
    sim.clock.runAfter(sim.random.between(1, 50), poll);
  }

  killPod(restartMs: number): void {
    if (!this.podUp) return;
    this.agent?.kill();
    this.agent = undefined;
    this.gateOpen = false;
    this.stopMysqld("the pod dies");
    this.podUp = false;
    this.stalledUntil = 0;
    this.sim.clock.runAfter(restartMs, () => this.startPod());
  }

  private stopMysqld(reason: string): void {
    if (this.mysqld.isUp)
      this.sim.trace?.(`${this.name} mysqld dies: ${reason} (${this.mysqld.waitingCommits} waiting)`);
    this.mysqld.kill();
    this.isWatchdogArmed = false;
  }

  /**
   * Simulates SIGTERM to the pod: the agent switches over and exits, and the kubelet kills whatever remains.
   */
  shutdown(restartMs: number): void {
    if (this.agent === undefined || this.isTerminating) return this.killPod(restartMs);
    this.isTerminating = true;
    this.restartMs = restartMs;
    this.agent.post({ type: "shutdown" });
    const { agent } = this;
    this.sim.clock.runAfter(12_000, () => this.agent === agent && this.killPod(restartMs));
  }

  private restartMs = 500;

  /**
   * mysqld takes a while to stop, and keeps receiving for part of that time. The agent responds throughout.
   */
  private onExit(clean: boolean): void {
    const { mysqld, agent } = this;
    const { clock, random } = this.sim;
    this.sim.trace?.(`${this.name} stops mysqld, clean=${clean}`);
    clock.runAfter(clean ? random.between(0, 200) : 0, () => {
      if (this.agent !== agent) return;
      if (clean && mysqld.isUp && mysqld.waitingCommits === 0 && mysqld.superReadOnly) mysqld.terminate();
      this.stopMysqld("the pod terminates");
      clock.runAfter(random.between(0, 1_500), () => this.agent === agent && this.killPod(this.restartMs));
    });
  }

  /** Replaces the volume, so that the pod comes back with a new member ID. */
  wipeVolume(): void {
    this.durable = createDurableRaftState(`${this.name}.n${++this.volumeGeneration}`);
    this.storedIntent = undefined;
    this.mysqld.volume = new SimulatedVolume(this.sim.random.uuid());
    this.mysqld.lockedAccounts.clear();
    this.mysqld.reloadFromVolume();
  }

  /** Deletes only the data directory, and keeps the agent's state. */
  emptyData(): void {
    this.mysqld.volume = new SimulatedVolume(this.sim.random.uuid());
    this.mysqld.volume.wasEmptied = true;
    this.mysqld.lockedAccounts.clear();
    this.mysqld.reloadFromVolume();
  }

  losePower(lost: number, damage?: PowerLossDamage): void {
    this.mysqld.losePower(lost, damage);
  }

  // ------------------------------------------------------------ supervisor

  private renewLease(until: number): void {
    // Like the supervisor, the model shortens only an unlimited lease.
    this.leaseUntil =
      this.isWatchdogArmed && this.leaseUntil < Infinity ? Math.max(this.leaseUntil, until) : until;
    this.leaseHolder = this.agent;
    if (until > this.sim.clock.now) this.mysqld.isSuspended = false;
    this.scheduleWatchdog();
  }

  private suspendMysqld(): void {
    if (this.mysqld.isSuspended || !this.mysqld.isUp) return;
    this.sim.trace?.(`${this.name} mysqld is suspended`);
    this.mysqld.isSuspended = !this.sim.bugs.has("skipsSuspension");
  }

  private setWatchdog(armed: boolean): void {
    if (!armed && this.mysqld.isSuspended) this.killMysqld("disarmed while suspended");
    this.isWatchdogArmed = armed && this.mysqld.isUp;
    this.watchdogArmedAt = this.sim.clock.now;
    this.scheduleWatchdog();
  }

  private scheduleWatchdog(): void {
    if (!this.isWatchdogArmed || this.leaseUntil === Infinity) return;
    const endsAt = (): number =>
      Math.max(this.leaseUntil, this.watchdogArmedAt + 50, this.frozenUntil) + WATCHDOG_GRACE_MS;
    this.sim.clock.runAt(endsAt(), () => {
      if (!this.isWatchdogArmed || endsAt() > this.sim.clock.now) return;
      if (this.leaseHolder?.isAlive !== true) return this.killMysqld("watchdog");
      this.suspendMysqld();
      const expiredAt = endsAt();
      this.sim.clock.runAfter(STALL_TOLERANCE_MS, () => {
        if (this.isWatchdogArmed && endsAt() === expiredAt) this.killMysqld("watchdog");
      });
    });
  }

  private probeVoters(...[voters, timeoutMs, done]: Parameters<SimulatedAgentHost["probeVoters"]>): void {
    const results = voters.map((id) => ({
      id,
      ms: Infinity,
      ...this.sim.handshake(this.name, getInstanceName(id)),
    }));
    const list = (isListening: boolean): string[] =>
      results.filter((one) => one.ms <= timeoutMs && one.isListening === isListening).map(({ id }) => id);
    const slowestMs = Math.max(0, ...results.map(({ ms }) => ms));
    this.sim.clock.runAfter(Math.min(slowestMs, timeoutMs), () => done(list(true), list(false)));
  }

  // ------------------------------------------------------------ applier

  /** Called when the applier starts or has new transactions. */
  wakeApplier(): void {
    if (this.isApplying) return;
    this.isApplying = true;
    const isStuck = this.hasBacklog || this.mysqld.hasApplierFailed;
    this.sim.clock.runAfter(isStuck ? BACKLOG_POLL_MS : this.applyMs, () => {
      this.isApplying = false;
      const { mysqld } = this;
      if (!mysqld.isUp || !mysqld.isApplierRunning || mysqld.volume.relayLog.length === 0) return;
      if (mysqld.stoppedUntil <= this.sim.clock.now && !mysqld.isDiskFull && !this.hasBacklog)
        mysqld.apply(4);
      this.wakeApplier();
    });
  }

  /** The applier finishes no transaction for `ms`, as with an ALTER TABLE or a table without a key. */
  startBacklog(ms: number): void {
    const { now } = this.sim.clock;
    this.applierBacklog = { from: now, until: now + ms };
  }

  private get hasBacklog(): boolean {
    return this.applierBacklog.until > this.sim.clock.now;
  }

  /** Root runs a statement such as FLUSH STATUS, which gets a GTID even on a read-only server. */
  flush(): void {
    const { mysqld } = this;
    if (mysqld.isUp && !mysqld.offline) this.sim.flushStatements.add(mysqld.write("flush"));
  }

  /** Suspends the agent and mysqld together, as the cgroup freezer does. The kernel keeps running. */
  freeze(ms: number): void {
    this.stalledUntil = this.mysqld.stoppedUntil = this.sim.clock.now + ms;
  }

  // ------------------------------------------------------------ agent inputs and outputs

  receive(message: RaftMessage): void {
    this.agent?.post({ type: "message", message });
  }

  setCorrupt(corrupt: boolean): void {
    this.mysqld.volume.corrupt = corrupt;
    this.reportCorruption();
  }

  private reportCorruption(): void {
    const isCorrupt = this.mysqld.volume.corrupt;
    if (isCorrupt !== (this.agent?.state.isCorrupt ?? false)) this.post({ type: "corruption", isCorrupt });
  }

  post(event: RaftEvent): void {
    this.agent?.post(event);
  }

  postObservation(): void {
    const { mysqld, agent } = this;
    if (agent === undefined || !mysqld.isUp || agent.mysqldPort.ownsMysqld) return;
    this.reportCorruption();
    const isApplierStopped = mysqld.hasApplierFailed || undefined;
    const serving = !mysqld.offline && mysqld.receiver !== undefined && !isApplierStopped;
    const { length } = mysqld.volume.relayLog;
    const lagMs = length > 0 && this.hasBacklog ? this.sim.clock.now - this.applierBacklog.from : length * 2;
    agent.post({
      type: "observed",
      received: mysqld.received.text(),
      executed: mysqld.executedText,
      health: { serving, lagMs, address: this.name, isApplierStopped },
    });
  }

  private createAgentHost(): SimulatedAgentHost {
    const { sim, name, clockRate, mysqld } = this;
    const { clock, random, core, checker } = sim;
    return {
      name,
      clock,
      random,
      core,
      clockRate,
      tuning: sim.tuning,
      isWitness: this.isWitness,
      exitIfDiskFull: () => {
        if (this.diskFullUntil <= clock.now) return false;
        this.killAgent(300); // An agent that cannot persist its state exits and is restarted.
        return true;
      },
      actionHost: {
        mysqld,
        random,
        replicationHost: sim,
        bugs: sim.bugs,
        now: () => clock.now,
        killMysqld: () => this.killMysqld("fence or clone"),
        getInstanceName,
        onReplicationStarted: (target) => checker.checkReplicationStart(name, target.name, target.term),
        onExcluded: (memberId, out) => checker.recordExclusion(name, memberId, out),
        emit: (event) => this.agent?.post(event),
        onWritable: (term) => checker.checkPrimaryOpening(name, term),
        assertData: () => this.assertData(),
        chooseActionFault: (verb) => this.chooseActionFault(verb),
      },
      stalledUntil: () => this.stalledUntil,
      diskDelayMs: () =>
        clock.now < this.slowDiskUntil ? random.between(...this.slowWriteMs) : random.between(0.1, 3),
      onPersisted: (durable) => this.storeDurableState(durable),
      send: (to, message) => sim.send(name, to, message),
      renewLease: (until) => this.renewLease(until),
      suspendMysqld: () => this.suspendMysqld(),
      probeVoters: (...request) => this.probeVoters(...request),
      setWatchdog: (armed) => this.setWatchdog(armed),
      publishPrimary: (term) => {
        checker.checkPublication(name, term);
        sim.publishPrimary(name, term);
      },
      setGate: (open) => (this.gateOpen = open),
      emitEvent: (event) => sim.events.push({ member: name, at: clock.now, event }),
      exit: (clean) => this.onExit(clean),
      onStep: (_agent, event, before, step) => {
        sim.traceStep(this, event, before, step);
        checker.checkStep(name, before, step[0]);
        const hasSteppedDown = before.role.role === "leader" && step[0].role.role !== "leader";
        if (hasSteppedDown && sim.bugs.has("resumesOnStepDown")) mysqld.isSuspended = false;
        sim.assertLeases();
      },
    };
  }

  /** Mirrors the check in agent/mysqld/lifecycle/boot.ts, which uses agent/store/record.ts. */
  private assertData(): void {
    const { config, cloning } = this.durable;
    if (this.mysqld.volume.wasEmptied && config !== undefined && !cloning)
      throw new SimulatedDataLossError("no data");
  }

  private chooseActionFault(verb: MysqldActionName): MysqldActionFault {
    const { clock, onActionStarted, random } = this.sim;
    onActionStarted?.(this, verb);
    if (this.failingActions.has(verb)) return { failsAfterMs: 0 };
    if (verb === "fence") return {}; // Fencing has its own timeout, after which it kills mysqld.
    if (clock.now < this.actionsHangUntil && random.chance(0.7))
      return { hangs: { statementIndex: random.int(2), durationMs: random.between(50, 3_000) } };
    const fails = clock.now < this.actionsFailUntil && random.chance(0.2);
    return fails ? { failsAfterMs: random.between(1, 50) } : {};
  }

  private storeDurableState(durable: DurableRaftState): void {
    const { bugs, checker } = this.sim;
    const kept = this.injectLostWrite(durable, bugs.has("votesNotPersisted"), bugs.has("termsNotPersisted"));
    checker.checkPersistedState(this.durable, kept);
    this.durable = kept;
  }

  /** For mutants: reports the write as successful, as a broken disk would, but loses it on restart. */
  private injectLostWrite(
    durable: DurableRaftState,
    losesVote: boolean,
    losesTerm: boolean,
  ): DurableRaftState {
    if (losesVote) this.onRestart = () => (this.durable = { ...this.durable, vote: undefined });
    if (losesTerm)
      this.onRestart = () =>
        (this.durable = { ...this.durable, term: Math.max(0, this.durable.term - 1), vote: undefined });
    return durable;
  }

  onRestart: () => void = () => undefined;
}
