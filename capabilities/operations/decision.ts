/** What an operation is decided by, and what a decision says; and what each type says of itself. */
import type { Cluster } from "../cluster/cluster";
import type { Context } from "../run/context";
import type { End, Operation, RecordStatus, StepNow } from "./record";
import type { ObservedInstance } from "../cluster/instance";
import type { Members } from "../cluster/members/members";

/** What is known at the moment, whatever the type. */
export interface Situation {
  readonly operation: Operation;
  readonly cluster: Cluster;
  readonly instances: readonly ObservedInstance[];
  readonly members: Members;
  /** A change of members that goes first. */
  readonly busy?: string;
  /** What was done last and is not seen yet. */
  readonly settling?: string;
  readonly now: Date;
}

export interface Decision<Effect = unknown> {
  readonly steps: readonly StepNow[];
  /** What it waits for; absent while it acts. */
  readonly waitsFor?: string;
  /** More of what was there before, on record before the effect. */
  readonly before?: Readonly<Record<string, string>>;
  /** What is done in the world, in the words of its type. */
  readonly effect?: Effect;
  /** After the effect. */
  readonly end?: End;
  /** Instances whose pods the rolling restart is to take. */
  readonly restart?: readonly string[];
  /** Agents of older releases are to be replaced now. */
  readonly needsCurrentAgents?: true;
  /** Leadership is on its way: nobody is restarted meanwhile. */
  readonly handsOver?: boolean;
  /** An instance is on its way out, and still seems to serve: no other is taken away meanwhile. */
  readonly settling?: string;
}

/**
 * What a type of operation says of itself, in one object; procedures.ts lists them. The record, the time
 * limit, whose turn it is and what is told meanwhile are the same for all (reconcile.ts, hold.ts).
 *
 * `Facts`: what it alone needs to know; `Effect`: what it alone does. All but `read` and `act` is pure.
 */
export interface Procedure<Facts extends object = object, Effect = unknown> {
  /** It is carried out with stopped clusters, too; all others end when theirs is stopped. */
  readonly alsoWhileStopped?: true;
  /** Its own facts, in each run. */
  read?(context: Context, situation: Situation): Promise<Facts>;
  /** Its steps and what is there before; or what it waits for before it may begin. */
  begin(situation: Situation & Facts): Beginning;
  /** The next step; asked anew in each run. */
  next(situation: Situation & Facts): Decision<Effect>;
  /** Asked to stop in the midst: where that leaves nothing half done it ends, else it goes on first. */
  cancel(situation: Situation & Facts): Decision<Effect>;
  /**
   * By its record alone, of a cluster that nothing is done with: nothing is half done, it may end where it
   * stands.
   */
  isWhole(record: RecordStatus): boolean;
  /** Its time is over. @param end how it ends then */
  giveUp?(situation: Situation & Facts, end: End): Partial<Decision<Effect>>;
  /**
   * Does what was decided. Each effect may be done twice without harm: a restarted controller cannot know.
   * @returns the decision that the outcome makes; undefined = the one before holds
   */
  act?(context: Context, situation: Situation & Facts, effect: Effect): Promise<Decision<Effect> | undefined>;
}

/** By the type that they carry out. */
export type Procedures = Readonly<Partial<Record<string, Procedure>>>;

export type Beginning =
  | { readonly waitsFor: string }
  | { readonly steps: readonly StepNow[]; readonly before: Readonly<Record<string, string>> };

export const failed = (result: string, why: End["why"] = "Error"): End => ({ phase: "Failed", why, result });
export const succeeded = (result: string): End => ({ phase: "Succeeded", result });
export const cancelled = (result: string): End => ({ phase: "Cancelled", why: "Cancelled", result });

/** What is on record of the world before the operation began. */
export function beforeOf({ operation }: Situation, key: string): string | undefined {
  return operation.status?.before?.[key];
}

/** A step of the record as it stands. */
export function recorded({ operation }: Situation, name: string) {
  return operation.status?.steps?.find((step) => step.name === name);
}

/** What the instance lacks to be counted on, with its name; undefined = nothing. */
export function lacks(
  instance: ObservedInstance,
  { members }: Pick<Situation, "members">,
): string | undefined {
  const why = members.lacks(instance);
  return why && `${instance.name}: ${why}`;
}
