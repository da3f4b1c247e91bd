/** The simulation state that the invariant checker may read. */
import type { DurableRaftState } from "../../agent/raft/core";
import type { SimulatedTransaction } from "./gtids";
import type { SimulatedMysqld } from "./mysqld";

export interface SimulationGroundTruth {
  now(): number;
  mysqld(member: string): SimulatedMysqld;
  durable(member: string): DurableRaftState;
  /** Returns the true time at which the member's lease expires, as reported to its supervisor. */
  leaseUntil(member: string): number;
  clusterId(): string;
  fenceMs: number;
  findMembersById(
    ids: readonly string[],
  ): readonly { readonly name: string; readonly durable: DurableRaftState }[];
  clocksJumped(): boolean;
  /** Returns each instance's zone, if the leader reports that its commits are stored in two zones. */
  getGuaranteedZones(member: string): Readonly<Record<string, string>> | undefined;
  /** Returns true if an event has reported the transaction as discarded. */
  isReportedDiscarded(tx: SimulatedTransaction): boolean;
  /** Returns true if no data has been lost to a wiped volume, a power loss or a quorum recovery. */
  isDataIntact(): boolean;
}
