/** The simulation state that the invariant checker may read. */
import type { Durable } from "../../agent/raft";
import type { Tx } from "./gtids";
import type { Mysqld } from "./mysqld";

export interface Truth {
  now(): number;
  mysqld(member: string): Mysqld;
  durable(member: string): Durable;
  /** Returns the true time at which the member's lease expires, as reported to its supervisor. */
  leaseUntil(member: string): number;
  /** Returns the cluster ID that the controller knows. */
  clusterId(): string;
  fenceMs: number;
  inConfiguration(ids: readonly string[]): readonly { readonly name: string; readonly durable: Durable }[];
  clocksJumped(): boolean;
  /** Returns each instance's zone, if the leader reports that its commits are stored in two zones. */
  zonesKeptBy(member: string): Readonly<Record<string, string>> | undefined;
  /** Returns true if an event has reported the transaction as discarded. */
  isNamed(tx: Tx): boolean;
  /** Returns true if no data has been lost to a wiped volume, a power loss or a quorum recovery. */
  intact(): boolean;
}
