/** The interface that failover trials use to control a three-member cluster behind a Service. */
import type { InstanceDataSnapshot, ApplicationCredentials } from "../../kit/clients/member";
import type { PrimaryAndTerm } from "../../kit/faults/incident";
import type { InjectedFault } from "../../kit/faults/names";
import type { OutagePhaseBoundary } from "./phases";
import type { TrialClusterName, FailoverTrialFault } from "./scenarios";

export interface ClientConnectionOptions extends ApplicationCredentials {
  readonly host: string;
}

/** Polling more often would take CPU from the member that is rejoining. */
export const REJOIN_POLL_INTERVAL_MS = 250;

/** Reports an election that no fault caused. It is counted, and the trial gets no outage time. */
export class UnexpectedElectionError extends Error {}

export interface FailoverTrialCluster {
  readonly name: TrialClusterName;
  readonly target: ClientConnectionOptions;
  /**
   * Waits until all members are in the quorum and caught up, and the Service routes to the primary. Throws on
   * timeout.
   */
  waitUntilHealthy(deadlineMs: number): Promise<PrimaryAndTerm>;
  /** Returns when an endpoint of the cluster's Services last changed, in epoch milliseconds. */
  getLastEndpointChange(): number;
  readAddress(instance: string): Promise<string>;
  /** Does the lookups for a fault in advance, and returns a function that injects it. */
  prepareFault(fault: FailoverTrialFault, primary: string): Promise<() => Promise<InjectedFault>>;
  /**
   * Throws on timeout, and throws UnexpectedElectionError if the new primary was elected before the fault.
   */
  waitForNewPrimary(before: PrimaryAndTerm, faultAt: number, deadlineMs: number): Promise<PrimaryAndTerm>;
  /**
   * Waits until the former primary has rejoined, performing any manual steps that requires. Throws on
   * timeout.
   */
  waitForRejoin(instance: string, deadlineMs: number): Promise<void>;
  /** Returns the failover's phase boundaries after `since` (epoch milliseconds), in order. */
  readPhaseBoundaries(since: number, after: PrimaryAndTerm): Promise<readonly OutagePhaseBoundary[]>;
  /** Reads the data of a run from every member. */
  readMemberData(run: string, options: { readonly checksums: boolean }): Promise<InstanceDataSnapshot[]>;
  /** Restores the cluster to health after a failed trial. */
  repair(): Promise<void>;
}
