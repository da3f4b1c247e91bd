/**
 * A deterministic simulation of pods, a network, an API server with one EndpointSlice, and clients. One seed
 * and one clock drive everything, and the invariant checker observes every step.
 */
import * as raft from "../../agent/raft/core";
import type {
  RaftAction,
  RaftEvent,
  RaftMessage,
  RaftState,
  RaftStepResult,
  ElectionTuning,
} from "../../agent/raft/core";
import type { RaftCore } from "./agent";
import { SimulatedClients } from "./clients";
import {
  SimulatedController,
  listDataMemberNames,
  SIMULATED_WITNESS_NAME,
  type SimulatedClusterShape,
} from "./controller";
import { SimulatedClock } from "./clock";
import { InvariantChecker, describeRaftPhase } from "./invariants";
import { SimulatedMember } from "./member";
import type { SimulatedMysqld } from "./mysqld";
import { eventReportsDiscarded, type SimulatedTransaction } from "./gtids";
import { SimulatedNetwork } from "./network";
import { SeededRandom } from "./random";
import type { SimulatedReplicationHost } from "./replication";
import type { InjectedBugName } from "./actionHost";

export interface ClusterSimulationOptions {
  readonly seed: number;
  /** The initial number of data voters, unless `shape` is given. */
  readonly members?: number;
  readonly shape?: SimulatedClusterShape;
  readonly core?: RaftCore;
  readonly bugs?: ReadonlySet<InjectedBugName>;
  /** Lets a mutant change the agents' timing. */
  readonly retune?: (tuning: ElectionTuning) => ElectionTuning;
  /** Receives a line per event. The simulation is faster without it. */
  readonly log?: (line: string) => void;
  /** Requires commits to be stored in two zones. */
  readonly zones?: raft.ZoneDurabilityPolicy;
  /** Selects asynchronous replication. */
  readonly lossy?: { readonly waitMs: number };
  /** The average pause between a writer's attempts. */
  readonly writeEveryMs?: number;
}

/** More steps than this indicate an infinite loop. */
const MAX_TICKS = 600_000;

export class ClusterSimulation implements SimulatedReplicationHost {
  readonly clock = new SimulatedClock();
  readonly random: SeededRandom;
  readonly network: SimulatedNetwork;
  readonly core: RaftCore;
  readonly bugs: ReadonlySet<InjectedBugName>;
  /** The timing that an agent uses until it receives an intent. */
  readonly tuning: ElectionTuning;
  /** The timing in the cluster's current spec. */
  wantedTuning: ElectionTuning;
  readonly tuningFor: (electionTimeoutMs: number) => ElectionTuning;
  readonly controller: SimulatedController;
  readonly names: readonly string[];
  readonly members: readonly SimulatedMember[];
  readonly judge: InvariantChecker;
  readonly clients: SimulatedClients;
  readonly trace: ((line: string) => void) | undefined;
  /** The primary's EndpointSlice. `version` is its resourceVersion. */
  slice = { member: "", term: 0, version: 0, clusterId: "" };
  apiDownUntil = 0;
  /** The user-visible events. */
  readonly events: { readonly member: string; readonly at: number; readonly event: raft.RaftAnnouncement }[] =
    [];
  ticks = 0;
  /** Counts wiped volumes, power losses and quorum recoveries. */
  losses = 0;
  /** After a clock jump, leases (I7) are no longer checked. All other invariants must still hold. */
  clocksJumped = false;
  /** Leases are checked after every step, not only when a client writes. */
  isWatched = true;
  /** The simulated administrator (faults.ts) has been started. */
  hasOperator = false;
  /**
   * Transactions without a durability guarantee: errant writes, and commits on a primary that lost semi-sync.
   */
  readonly foreign: SimulatedTransaction[] = [];
  /**
   * Lets a scenario set a message's delay in milliseconds. Infinity drops it, and undefined defers to the
   * network.
   */
  carry:
    | ((message: RaftMessage, from: SimulatedMember, to: SimulatedMember) => number | undefined)
    | undefined;
  /** Lets a scenario observe the start of each mysqld action. */
  began: ((member: SimulatedMember, verb: raft.MysqldActionName) => void) | undefined;

  constructor(options: ClusterSimulationOptions) {
    const { seed, members = 3, log } = options;
    const shape: SimulatedClusterShape = options.shape ?? { voters: members };
    this.random = new SeededRandom(seed);
    this.network = new SimulatedNetwork(this.random);
    this.core = options.core ?? raft;
    this.bugs = options.bugs ?? new Set();
    const heartbeatMs = Math.round(this.random.between(100, 150));
    const { retune = (same: ElectionTuning): ElectionTuning => same } = options;
    this.tuningFor = (electionTimeoutMs) =>
      retune(
        raft.computeElectionTuning({ heartbeatMs, electionTimeoutMs: Math.round(electionTimeoutMs) }, true),
      );
    this.tuning = this.wantedTuning = this.tuningFor(this.random.between(800, 1200));
    this.controller = new SimulatedController(this, shape, this.random.uuid());
    this.controller.zones = options.zones;
    this.controller.lossy = options.lossy;
    const witness = shape.witness === true || (shape.spares ?? 0) > 0;
    this.names = [...listDataMemberNames(shape), ...(witness ? [SIMULATED_WITNESS_NAME] : [])];
    this.trace =
      log === undefined ? undefined : (line) => log(`${this.clock.now.toFixed(1).padStart(9)} ${line}`);
    this.judge = new InvariantChecker({
      now: () => this.clock.now,
      mysqld: (name) => this.member(name).mysqld,
      durable: (name) => this.member(name).durable,
      leaseUntil: (name) => this.member(name).leaseUntil,
      clusterId: () => this.controller.clusterId,
      findMembersById: (ids) => this.members.filter(({ memberId }) => ids.includes(memberId)),
      clocksJumped: () => this.clocksJumped,
      intact: () => this.losses === 0,
      getGuaranteedZones: (name) => this.getGuaranteedZones(this.member(name)),
      isReportedDiscarded: (tx) => this.events.some(({ event }) => eventReportsDiscarded(event, tx)),
      fenceMs: 100,
    });
    this.members = this.names.map((name) => new SimulatedMember(name, this, name === SIMULATED_WITNESS_NAME));
    for (const member of this.members) this.byName.set(member.name, member);
    this.clients = new SimulatedClients(this, options.writeEveryMs ?? 70);
    for (const member of this.members) {
      if (this.controller.findDesiredMember(member.name) === undefined) member.parked = true;
      this.clock.after(this.random.between(0, 200), () => member.startPod());
      this.every(400, () => member.observe());
      this.every(1_000, () => member.postIntent());
    }
    this.every(300, () => this.controller.reconcile());
  }

  private readonly byName = new Map<string, SimulatedMember>();

  member(name: string): SimulatedMember {
    const found = this.byName.get(name);
    if (found === undefined) throw new Error(`no member ${name}`);
    return found;
  }

  get desiredMembers(): SimulatedMember[] {
    return this.members.filter(({ name }) => this.controller.findDesiredMember(name) !== undefined);
  }

  /** The newest configuration on any disk. */
  newestConfig(): raft.RaftConfiguration | undefined {
    const ours = this.members.filter(({ durable }) => durable.clusterId === this.controller.clusterId);
    const configs = ours.flatMap(({ durable: { config } }) => config ?? []);
    return configs.sort((a, b) => b.term - a.term || b.version - a.version)[0];
  }

  /** Returns true while a leader is changing the configuration. */
  isChangingMembership(): boolean {
    return this.members.some(({ agent }) => {
      const role = agent?.state.role;
      return (
        role?.role === "leader" && (role.change !== undefined || role.acks !== agent?.state.durable.config?.k)
      );
    });
  }

  /** Returns true if a writable leader has recently received a reply from every voter. */
  areAllVotersResponsive(): boolean {
    const leader = this.openLeader();
    const role = leader?.agent?.state.role;
    if (leader?.agent === undefined || role?.role !== "leader") return false;
    const { localNow } = leader.agent;
    const others = leader.durable.config?.voters.filter((id) => id !== leader.memberId) ?? [];
    return others.every(
      (id) => localNow - (role.peers[id]?.answeredAt ?? -Infinity) < 2 * this.tuning.heartbeatMs,
    );
  }

  /** Returns each instance's zone, if this leader reports that its commits are stored in two zones. */
  private getGuaranteedZones({ agent }: SimulatedMember): raft.ZoneDurabilityPolicy["of"] | undefined {
    const isKept = agent && raft.buildZoneDurabilityStatus(agent.state, agent.localNow)?.is === "kept";
    return isKept === true ? agent?.state.intent?.zones?.of : undefined;
  }

  inConfiguration({ durable }: SimulatedMember, { memberId }: SimulatedMember): boolean {
    return durable.config?.voters.includes(memberId) ?? false;
  }

  private every(ms: number, run: () => void): void {
    const again = (): void => {
      run();
      this.clock.after(ms, again);
    };
    this.clock.after(this.random.between(0, ms), again);
  }

  // ------------------------------------------------------------ running

  run(ms: number): void {
    this.runTo(this.clock.now + ms);
  }

  runTo(limit: number): void {
    while (this.clock.tick(limit)) this.countTick();
  }

  /** Throws if the condition does not hold within `limitMs` of simulated time. */
  runUntil(what: string, limitMs: number, holds: () => boolean): void {
    if (!this.tryRunUntil(limitMs, holds))
      throw new Error(`condition not met within ${limitMs} simulated ms: ${what}`);
  }

  tryRunUntil(limitMs: number, holds: () => boolean): boolean {
    const limit = this.clock.now + limitMs;
    while (this.clock.now < limit) {
      if (holds()) return true;
      this.runTo(Math.min(limit, this.clock.now + 25));
    }
    return holds();
  }

  private countTick(): void {
    if (++this.ticks > MAX_TICKS)
      throw new Error(
        "the simulation exceeded its step limit, probably in a loop that does not advance time",
      );
  }

  // ------------------------------------------------------------ environment of mysqld

  findMysqld(name: string): SimulatedMysqld | undefined {
    return this.byName.get(name)?.mysqld;
  }

  getMemberId(instance: string): string {
    return this.member(instance).durable.memberId;
  }

  beforeAck(source: string, memberId: string, upTo: number): void {
    this.judge.checkReplicaAcknowledgement(source, memberId, upTo);
  }

  beforeReceive(replica: string, term: number): void {
    this.judge.checkRelayLogWrite(replica, term);
  }

  wakeApplier(replica: string): void {
    this.member(replica).wakeApplier();
  }

  // ------------------------------------------------------------ messages and the API

  send(from: string, to: string, message: RaftMessage): void {
    const dot = to.indexOf(".");
    const name = dot < 0 ? to : to.slice(0, dot);
    const target = this.byName.get(name);
    this.judge.checkSentMessage(from, message, to);
    if (target === undefined) return;
    const override = this.carry?.(message, this.member(from), target);
    const delays =
      override === undefined
        ? this.network.drawDeliveryDelays(from, name)
        : override < Infinity
          ? [override]
          : [];
    for (const delay of delays)
      this.clock.after(delay, () => this.network.canReach(from, name) && target.receive(message));
  }

  /** The kernel completes the handshake even if the agent is stalled. */
  handshake(from: string, to: string): { readonly isListening: boolean; readonly ms: number } | undefined {
    const { network } = this;
    const target = this.byName.get(to);
    const [there] = network.drawDeliveryDelays(from, to);
    const [back] = network.drawDeliveryDelays(to, from);
    if (target?.podUp !== true || there === undefined || back === undefined) return undefined;
    return { isListening: target.agent !== undefined, ms: there + back };
  }

  /** Updates the slice with optimistic concurrency, unless it already has a higher term. */
  publish(member: string, term: number, as = this.member(member).durable): void {
    const { random, clock } = this;
    clock.after(random.between(1, 40), () => {
      if (clock.now < this.apiDownUntil) return this.publish(member, term, as);
      const { version } = this.slice;
      const { clusterId, former } = as;
      // Only a cluster that was recovered from the slice's cluster may overwrite it.
      const other = this.slice.clusterId !== "" && this.slice.clusterId !== clusterId;
      if (other ? !former.includes(this.slice.clusterId) : this.slice.term > term) return;
      clock.after(random.between(1, 60), () => {
        if (clock.now < this.apiDownUntil || this.slice.version !== version)
          return this.publish(member, term, as);
        this.slice = { member, term, version: version + 1, clusterId };
        this.trace?.(`api: the primary is ${member}, term ${term}`);
      });
    });
  }

  // ------------------------------------------------------------ inspection

  /** Returns the leader that accepts writes, if there is exactly one. */
  openLeader(): SimulatedMember | undefined {
    const open = this.members.filter(({ agent, mysqld, durable }) => {
      const role = agent?.state.role;
      const ours = durable.clusterId === this.controller.clusterId;
      return (
        ours &&
        role?.role === "leader" &&
        role.phase === "open" &&
        mysqld.openForWrites &&
        !mysqld.isSuspended
      );
    });
    return open.length === 1 ? open[0] : undefined;
  }

  /** Checks I7 for every member that would accept a client, even if no client connects. */
  assertLeases(): void {
    if (!this.isWatched) return;
    for (const { name, mysqld } of this.members)
      if (mysqld.openForWrites && mysqld.stoppedUntil <= this.clock.now) this.judge.checkServingPrimary(name);
  }

  /**
   * Returns undefined if all members replicate from a writable leader and no change is pending, or else the
   * reason.
   */
  whyUnsettled(): string | undefined {
    const leader = this.openLeader();
    if (leader === undefined) return `no writable primary (${this.describe()})`;
    const term = leader.durable.term;
    const mismatch = this.findConfigMismatch(leader);
    if (mismatch !== undefined) return `${mismatch} (${this.describe()})`;
    for (const member of this.desiredMembers) {
      const behind = this.findReplicationProblem(member, leader, term);
      if (behind !== undefined) return behind;
    }
    return this.slice.member === leader.name ? undefined : `the EndpointSlice points to ${this.slice.member}`;
  }

  private findReplicationProblem(
    member: SimulatedMember,
    leader: SimulatedMember,
    term: number,
  ): string | undefined {
    if (member === leader || member.dataless) return undefined;
    const { mysqld, durable } = member;
    if (durable.quarantined !== "") return `${member.name} is quarantined: ${durable.quarantined}`;
    if (this.foreign.some((tx) => mysqld.received.holds(tx) && !leader.mysqld.received.holds(tx)))
      return `the errant transaction on ${member.name} has not been detected`;
    if (durable.term !== term)
      return `${member.name} is in term ${durable.term}, not ${term} (${this.describe()})`;
    if (mysqld.receiver?.target.name !== leader.name || !mysqld.receiver.connected)
      return `${member.name} does not receive from ${leader.name} (${this.describe()})`;
    if (durable.abstain && durable.config?.voters.includes(durable.memberId))
      return `${member.name} abstains`;
    if (mysqld.offline) return `${member.name} serves no reads`;
    return mysqld.receiver.target.acknowledge === this.shouldAcknowledge(leader, member)
      ? undefined
      : `${member.name} has the wrong semi-sync acknowledgement setting`;
  }

  private shouldAcknowledge(leader: SimulatedMember, member: SimulatedMember): boolean {
    const role = leader.agent?.state.role;
    const isSilent = role?.role === "leader" && role.silence?.members.includes(member.memberId) === true;
    return this.inConfiguration(leader, member) && !isSilent;
  }

  /** Compares the leader's configuration with the desired members. */
  private findConfigMismatch({ durable, mysqld, agent }: SimulatedMember): string | undefined {
    const { config } = durable;
    const wanted = this.desiredMembers.filter(
      ({ name }) => this.controller.findDesiredMember(name)?.role !== "learner",
    );
    const absent = wanted.find(({ memberId }) => config?.voters.includes(memberId) !== true);
    if (absent !== undefined) return `${absent.name} should be a voter but is not`;
    if (config === undefined || config.voters.length !== wanted.length)
      return `there are too many voters: ${config?.voters.join(", ")}`;
    if (mysqld.k !== config.k || mysqld.semisync !== config.k > 0)
      return `k is ${mysqld.k}, but the configuration requires ${config.k}`;
    const role = agent?.state.role;
    return role?.role === "leader" && role.change !== undefined
      ? "a membership change is in progress"
      : undefined;
  }

  describe(): string {
    const one = ({ name, agent, mysqld, durable }: SimulatedMember): string => {
      const role = agent === undefined ? "dead" : `${describeRaftPhase(agent.state)}/${agent.state.mysqld}`;
      return `${name} ${role} t${durable.term} mysqld ${mysqld.up ? "up" : "down"} ${mysqld.waiting}w${mysqld.volume.relay.length}r`;
    };
    return this.members.map(one).join("; ");
  }

  // ------------------------------------------------------------ transcript

  traceStep(
    member: SimulatedMember,
    event: RaftEvent,
    before: RaftState,
    [after, actions]: RaftStepResult,
  ): void {
    if (this.trace === undefined) return;
    const quiet =
      actions.every(({ do: what }) => what === "lease" || what === "send") &&
      before.role.role === after.role.role;
    const isRoutine = ["timer", "observed", "intent"].includes(event.type) || isHeartbeatEvent(event);
    if (quiet && isRoutine && describeRaftPhase(before) === describeRaftPhase(after)) return;
    const traced = actions.filter(
      (action) => action.do !== "lease" && !(action.do === "send" && isHeartbeat(action.message)),
    );
    const state = `[${describeRaftPhase(after)} t${after.durable.term}${after.durable.vote === undefined ? "" : ` vote ${after.durable.vote}`} ${after.mysqld}${after.writable ? " writable" : ""}]`;
    this.trace(`${member.name} ${formatEvent(event)} -> ${state} ${traced.map(formatAction).join(", ")}`);
  }
}

const isHeartbeat = ({ type }: RaftMessage): boolean => type === "heartbeat" || type === "heartbeatReply";
const isHeartbeatEvent = (event: RaftEvent): boolean =>
  event.type === "message" && isHeartbeat(event.message);

/** A JSON replacer that omits bulky fields and shortens UUIDs to four digits. */
const abbreviate = (_key: string, value: unknown): unknown => {
  if (
    _key === "knownUuids" ||
    _key === "serverUuids" ||
    _key === "config" ||
    _key === "clusterId" ||
    _key === "health"
  )
    return undefined;
  return typeof value === "string"
    ? value.replace(/([0-9a-f]{4})[0-9a-f]{4}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, "$1")
    : value;
};

function formatEvent(event: RaftEvent): string {
  return event.type === "message"
    ? `<${event.message.type} ${JSON.stringify(event.message, abbreviate)}>`
    : JSON.stringify(event, abbreviate);
}

function formatAction(action: RaftAction): string {
  if (action.do === "persist") {
    const { term, vote, tail, uncut, abstain, cloning, quarantined } = action.durable;
    return `persist ${JSON.stringify({ term, vote, tail, uncut, abstain, cloning, quarantined }, abbreviate)}`;
  }
  if (action.do === "verb") return `VERB ${JSON.stringify(action.verb, abbreviate)}`;
  if (action.do === "send") return `send ${action.to} ${JSON.stringify(action.message, abbreviate)}`;
  return JSON.stringify(action, abbreviate);
}
