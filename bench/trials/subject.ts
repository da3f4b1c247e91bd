/** The interface that failover trials use to control a three-member cluster behind a Service. */
import type { DataCopy } from "../../testkit/clients/member";
import type { Leadership } from "../../testkit/faults/incident";
import type { InjectedFault } from "../../testkit/faults/names";
import type { Mark } from "./phases";
import type { SubjectName, TrialFault } from "./rows";

export interface Target {
  readonly host: string;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** The CA that signed the server certificates, in PEM format. */
  readonly ca: string;
}

/** Polling more often would take CPU from the member that is rejoining. */
export const BACK_LOOK_MS = 250;

/** Reports an election that no fault caused. It is counted, and the trial gets no outage time. */
export class UnexplainedElection extends Error {}

export interface Subject {
  readonly name: SubjectName;
  readonly target: Target;
  /**
   * Waits until all members are in the quorum and caught up, and the Service routes to the primary. Throws on
   * timeout.
   */
  awaitWhole(deadlineMs: number): Promise<Leadership>;
  /** Returns when an endpoint of the cluster's Services last changed, in epoch milliseconds. */
  changedAt(): number;
  /** Does the lookups for a fault in advance, and returns a function that injects it. */
  prepare(fault: TrialFault, primary: string): Promise<() => Promise<InjectedFault>>;
  /**
   * Throws on timeout, and throws UnexpectedElectionError if the new primary was elected before the fault.
   */
  awaitSuccessor(before: Leadership, faultAt: number, deadlineMs: number): Promise<Leadership>;
  /**
   * Waits until the former primary has rejoined, performing any manual steps that requires. Throws on
   * timeout.
   */
  awaitBack(instance: string, deadlineMs: number): Promise<void>;
  /** Returns the failover's phase boundaries after `since` (epoch milliseconds), in order. */
  marks(since: number, after: Leadership): Promise<readonly Mark[]>;
  /** Reads the data of a run from every member. */
  copies(run: string, options: { readonly checksums: boolean }): Promise<DataCopy[]>;
  /** Restores the cluster to health after a failed trial. */
  repair(): Promise<void>;
}
