/** The dependencies and results of actions on the mysqld model. */
import type { Event, Term, VerbEvent } from "../../agent/raft";
import type { Mysqld } from "./mysqld";
import type { Random } from "./random";
import type { Environment } from "./replication";

/** Ways to break a guarantee of the mysqld port or the runner. mutants.ts checks that each is detected. */
export type Bug =
  | "readsBeforeStop"
  | "skipsBarrier"
  | "skipsFence"
  | "armsWithoutSemisync"
  | "followsWithoutComparing"
  | "repointsAtRest"
  | "turnsWithMore"
  | "cutsNothing"
  | "keepsServerUuid"
  | "votesNotPersisted"
  | "termsNotPersisted"
  | "terminatesOnFence"
  | "learnersAcknowledge"
  | "drainSkipped"
  | "excludesNobody"
  | "setAcksIgnored"
  | "finiteTimeout"
  | "waitsForNoReplica";

export interface VerbHost {
  readonly mysqld: Mysqld;
  readonly random: Random;
  readonly env: Environment;
  readonly bugs: ReadonlySet<Bug>;
  readonly now: () => number;
  /** SIGKILL mysqld, as the fence does. */
  kill(): void;
  instanceOf(memberId: string): string;
  /** Called before the agent learns that the action has finished. */
  onFollowed(target: { readonly name: string; readonly term: Term }): void;
  onOpened(term: Term): void;
  onExcluded(member: string, out: boolean): void;
  /** @throws SimulatedDataLossError */
  assertData(): void;
}

/** `follow` finishes with `receiverLost` if the member needs a clone. */
export type Ended = VerbEvent | Extract<Event, { type: "receiverLost" }>;
export type Wait = number | (() => boolean);
export type Program = Generator<Wait, readonly Ended[], void>;

export class VerbFailure extends Error {}
export class DataLost extends VerbFailure {}
