/**
 * The controller from the agents' point of view: it creates and deletes pods, and its intent reaches each
 * agent at a different time. It deletes a removed member's pod only after the member has left the leader's
 * configuration, and it adopts the ID of a recovered cluster.
 */
import type { IntendedMember, ElectionTuning, ZoneDurabilityPolicy } from "../../agent/raft/core";
import type { InvariantChecker } from "./invariants";
import type { RaftIntentEvent, SimulatedMember } from "./member";

/** A cluster's initial members, and the number of spare pods that may join later. */
export interface SimulatedClusterShape {
  readonly voters: number;
  readonly witness?: boolean;
  readonly learners?: number;
  readonly spares?: number;
}

export interface SimulatedControllerHost {
  readonly checker: Pick<InvariantChecker, "writableTerms">;
  readonly desiredTuning: ElectionTuning;
  readonly trace: ((line: string) => void) | undefined;
  readonly dataLossCount: number;
  readonly members: readonly SimulatedMember[];
  writableLeader(): SimulatedMember | undefined;
  inConfiguration(leader: SimulatedMember, member: SimulatedMember): boolean;
}

export const SIMULATED_WITNESS_NAME = "w-0";
/** `spec.instances` is at most 9; more than 6 only makes simulations slow. */
const MAX_VOTERS = 6;

export const listDataMemberNames = ({ voters, learners = 0, spares = 0 }: SimulatedClusterShape): string[] =>
  Array.from({ length: voters + learners + spares }, (_, i) => `m-${i}`);

export class SimulatedController {
  formerClusterIds: readonly string[] = [];
  desiredMembers: readonly IntendedMember[];
  /** `spec.failover.onDivergence: rebuild` */
  rebuildDiverged = false;
  /** `spec.failover.zones` */
  zones: ZoneDurabilityPolicy | undefined;
  /** `topology: async` */
  lossy: RaftIntentEvent["lossy"];

  constructor(
    private readonly sim: SimulatedControllerHost,
    shape: SimulatedClusterShape,
    public clusterId: string,
  ) {
    const role = (i: number): IntendedMember["role"] => (i < shape.voters ? "voter" : "learner");
    this.desiredMembers = [
      ...listDataMemberNames({ ...shape, spares: 0 }).map((name, i) => ({ name, role: role(i) })),
      ...(shape.witness === true ? [{ name: SIMULATED_WITNESS_NAME, role: "witness" as const }] : []),
    ];
  }

  /** The intent for every agent. `initialised` is true once a primary has accepted writes. */
  get intent(): RaftIntentEvent {
    const { clusterId, formerClusterIds, desiredMembers: members, rebuildDiverged, sim } = this;
    const initialised = sim.checker.writableTerms.size > 0;
    const tuning = sim.desiredTuning;
    const zones = { ...(this.zones && { zones: this.zones }), ...(this.lossy && { lossy: this.lossy }) };
    return {
      type: "intent",
      clusterId,
      formerClusterIds,
      members,
      initialised,
      rebuildDiverged,
      tuning,
      ...zones,
    };
  }

  findDesiredMember = (name: string): IntendedMember | undefined =>
    this.desiredMembers.find((one) => one.name === name);

  listNames(...roles: readonly IntendedMember["role"][]): string[] {
    return this.desiredMembers.filter(({ role }) => roles.includes(role)).map(({ name }) => name);
  }

  /** Scales out by a spare pod, or makes a learner a voter. */
  addMember(role: IntendedMember["role"], name: string | undefined): void {
    const voters = this.listNames("voter").length;
    if (name === undefined || (role === "voter" && voters >= MAX_VOTERS)) return;
    this.desiredMembers = [...this.desiredMembers.filter((one) => one.name !== name), { name, role }];
    this.sim.trace?.(`wanted: ${JSON.stringify(this.desiredMembers)}`);
  }

  removeMember(name: string | undefined): void {
    const rest = this.desiredMembers.filter((one) => one.name !== name);
    if (!rest.some(({ role }) => role === "voter")) return;
    // Two voters cannot change their configuration after losing one. That needs quorum recovery.
    if (this.sim.dataLossCount > 0 && rest.filter(({ role }) => role !== "learner").length < 3) return;
    this.desiredMembers = rest;
    this.sim.trace?.(`wanted: ${JSON.stringify(this.desiredMembers)}`);
  }

  reconcile(): void {
    const { sim } = this;
    const leader = sim.writableLeader();
    for (const member of sim.members) {
      const { clusterId, formerClusterIds, config } = member.durable;
      if (formerClusterIds.includes(this.clusterId) && config !== undefined) {
        this.formerClusterIds = formerClusterIds;
        this.clusterId = clusterId;
        sim.trace?.(`the controller adopts cluster ${clusterId}`);
      }
      if (this.findDesiredMember(member.name) !== undefined) member.ensurePod();
      else if (leader !== undefined && this.hasRemoved(leader, member)) member.deletePodAndVolume();
    }
  }

  /** Mirrors `findMemberRemovalBlocker`, which also waits for the end of the change. */
  private hasRemoved(leader: SimulatedMember, member: SimulatedMember): boolean {
    const role = leader.agent?.state.role;
    const isPending = role?.role === "leader" && role.change?.member === member.memberId;
    return this.hasCurrentIntent(leader) && !this.sim.inConfiguration(leader, member) && !isPending;
  }

  /** A member with an outdated intent may still add or remove a voter. */
  hasCurrentIntent({ agent, storedIntent }: SimulatedMember): boolean {
    const received = (agent === undefined ? storedIntent : agent.state.intent)?.members;
    return (
      received === this.desiredMembers || JSON.stringify(received) === JSON.stringify(this.desiredMembers)
    );
  }
}
