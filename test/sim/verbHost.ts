/** What the verbs on the model of mysqld work with, and how they end. */
import type { Event, Term, VerbEvent } from "../../agent/raft";
import type { Mysqld } from "./mysqld";
import type { Random } from "./random";
import type { Environment } from "./replication";

/** Ways to break what the port or the runner promises; mutants.ts proves that each is noticed. */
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
  /** Told before the verb's end is known to the agent. */
  onFollowed(target: { readonly name: string; readonly term: Term }): void;
  onOpened(term: Term): void;
  onExcluded(member: string, out: boolean): void;
  /** @throws DataLost */
  assertData(): void;
}

/** `receiverLost`: how `follow` ends where only a clone helps. */
export type Ended = VerbEvent | Extract<Event, { type: "receiverLost" }>;
export type Wait = number | (() => boolean);
export type Program = Generator<Wait, readonly Ended[], void>;

export class VerbFailure extends Error {}
export class DataLost extends VerbFailure {}
