/** The dependencies and results of actions on the mysqld model. */
import type { RaftEvent, RaftTerm, MysqldActionEvent } from "../../agent/raft/core";
import type { InjectedBugName } from "./injectedBugs";
import type { SimulatedMysqld } from "./mysqld";
import type { SeededRandom } from "./random";
import type { SimulatedReplicationHost } from "./replication";

export interface SimulatedActionHost {
  readonly mysqld: SimulatedMysqld;
  readonly random: SeededRandom;
  readonly replicationHost: SimulatedReplicationHost;
  readonly bugs: ReadonlySet<InjectedBugName>;
  readonly now: () => number;
  /** SIGKILL mysqld, as the fence does. */
  killMysqld(): void;
  getInstanceName(memberId: string): string;
  /** Called before the agent learns that the action has finished. */
  onReplicationStarted(target: { readonly name: string; readonly term: RaftTerm }): void;
  /** Reports a step of an action that continues. */
  emit(event: MysqldActionEvent): void;
  onWritable(term: RaftTerm): void;
  onExcluded(member: string, out: boolean): void;
  /** @throws SimulatedDataLossError */
  assertData(): void;
}

/** `follow` finishes with `receiverLost` if the member needs a clone. */
export type ActionResultEvent = MysqldActionEvent | Extract<RaftEvent, { type: "receiverLost" }>;
export type DelayOrCondition = number | (() => boolean);
export type SimulatedActionSteps = Generator<DelayOrCondition, readonly ActionResultEvent[], void>;

export class SimulatedActionError extends Error {}
export class SimulatedDataLossError extends SimulatedActionError {}
