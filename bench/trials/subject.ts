/** What is measured: a cluster of three behind one Service. */
import type { DataCopy } from "../../testkit/clients/member";
import type { Leadership } from "../../testkit/faults/incident";
import type { InjectedFault } from "../../testkit/faults/names";
import type { Mark } from "./phases";
import type { SubjectName, TrialFault } from "./rows";

/** What the clients need to reach it. */
export interface Target {
  readonly host: string;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** PEM; the servers' certificates are signed by it. */
  readonly ca: string;
}

/** How often is asked whether a member is back: more often would take the CPU that it needs for that. */
export const BACK_LOOK_MS = 250;

/** An election that no fault explains: it is counted, and the trial has no figure. */
export class UnexplainedElection extends Error {}

export interface Subject {
  readonly name: SubjectName;
  readonly target: Target;
  /** Three members in quorum and caught up, the Service leads to the primary. @throws Overdue. */
  awaitWhole(deadlineMs: number): Promise<Leadership>;
  /** When an endpoint of its Services changed last (epoch, ms). */
  changedAt(): number;
  /** Looks up all that the fault needs; the returned function injects it. */
  prepare(fault: TrialFault, primary: string): Promise<() => Promise<InjectedFault>>;
  /** Waits for a later primary. @throws Overdue; UnexplainedElection when it took over before the fault. */
  awaitSuccessor(before: Leadership, faultAt: number, deadlineMs: number): Promise<Leadership>;
  /**
   * The former primary is in quorum again; does what the subject leaves to its administrator. @throws
   * Overdue.
   */
  awaitBack(instance: string, deadlineMs: number): Promise<void>;
  /** The phases of the succession since `since` (epoch, ms), in order. */
  marks(since: number, after: Leadership): Promise<readonly Mark[]>;
  /** Every member's copy of the data of a run. */
  copies(run: string, options: { readonly checksums: boolean }): Promise<DataCopy[]>;
  /** Makes the cluster whole after a trial that failed. */
  repair(): Promise<void>;
}
