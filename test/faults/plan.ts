/** Which faults a run injects, into which members, and when: all drawn from its seed. Pure. */
import { random as seeded, type Random } from "../../testkit/random";
import { FAULTS, NEEDS_DATA, NEEDS_PEERS, ONLY_BY_NAME, type FaultName } from "./faults";
import { LOADS, type LoadName } from "./loads";

/** Of the member, at the moment of the fault. */
export type Role = "leader" | "follower";

/** What the second fault of an incident waits for; after a time limit it is injected in any case. */
export type Moment = "at once" | "election" | "drain" | "rewind" | "clone";

export interface PlannedFault {
  readonly fault: FaultName;
  readonly on: Role;
  /** From the moment it waits for, ms. */
  readonly delayMs: number;
  /** Until it is undone, ms. */
  readonly lastsMs: number;
  /** It lasts until a newer term has a primary, however slow the machine; that none comes is a failure. */
  readonly deposes?: boolean;
  /** Picks the member among those of the role, and all that the fault itself leaves open. */
  readonly seed: number;
}

export interface SecondFault extends PlannedFault {
  readonly moment: Moment;
}

export interface IncidentPlan {
  readonly number: number;
  /** Of the clients' choices. */
  readonly seed: number;
  readonly load: LoadName;
  readonly first: PlannedFault;
  readonly second?: SecondFault;
}

export interface PlanOptions {
  readonly seed: number;
  readonly count: number;
  /** All members, the witness included. */
  readonly members: number;
  /** Only this fault; default: all that the members allow. */
  readonly only?: FaultName;
  /** Every incident has one of these; default: any, in a third of them. */
  readonly loads?: readonly LoadName[];
}

/** How often, relative to 1, where that is not 1. */
const WEIGHTS: Partial<Record<FaultName, number>> = {
  "mysqld-sigkill": 4,
  "pod-killed": 3,
  "pod-frozen": 2,
  "node-lost": 3,
  isolated: 3,
  split: 2,
  "pod-deleted": 2,
  transfer: 2,
};

/** This fault has fixed places, so that every longer run has it and a seed keeps all its other incidents. */
const EXTERNAL_ACKNOWLEDGER_EVERY = 20;

const withExternalAcknowledger = ({ number, seed, first }: IncidentPlan): IncidentPlan => ({
  number,
  seed,
  load: "none",
  first: { ...first, fault: "external-acknowledger", on: "leader", deposes: true },
});

/** The incidents of a run. The same options give the same list; a longer list begins like a shorter one. */
export function plan({ seed, count, members, only, loads }: PlanOptions): IncidentPlan[] {
  const random = seeded(seed);
  const allowed = (Object.keys(FAULTS) as FaultName[]).filter(
    (name) => !ONLY_BY_NAME.has(name) && (members > 1 || !NEEDS_PEERS.has(name)),
  );
  const faults = only === undefined ? allowed : [only];
  const busy = (Object.keys(LOADS) as LoadName[]).filter((name) => name !== "none");
  return Array.from({ length: count }, (_, at) => {
    const load = loads ? pick(loads, random) : random() < 0.3 ? pick(busy, random) : "none";
    const any = drawFault(faults, random);
    const second = random() < 0.3 && only === undefined ? drawSecondFault(faults, random) : undefined;
    const first = second === undefined ? any : causing(second.moment, any, faults);
    const drawn = { number: at + 1, seed: whole(random), load, first, second };
    const isReplaced =
      only === undefined &&
      loads === undefined &&
      members > 2 &&
      drawn.number % EXTERNAL_ACKNOWLEDGER_EVERY === 0;
    return isReplaced ? withExternalAcknowledger(drawn) : drawn;
  });
}

/** Faults that lead to the moment that a second one waits for: most lead to no rewind or clone. */
const CAUSES: Readonly<
  Record<Exclude<Moment, "at once">, { readonly faults: readonly FaultName[]; readonly on: Role }>
> = {
  election: { faults: ["mysqld-sigkill", "pod-killed", "isolated", "node-lost"], on: "leader" },
  drain: { faults: ["mysqld-sigkill", "pod-killed", "transfer"], on: "leader" },
  rewind: { faults: ["mysqld-sigkill", "pod-killed"], on: "leader" },
  clone: { faults: ["volume-lost", "purged-while-away"], on: "follower" },
};

function causing(moment: Moment, first: PlannedFault, allowed: readonly FaultName[]): PlannedFault {
  if (moment === "at once") return first;
  const { faults, on } = CAUSES[moment];
  const able = faults.filter((name) => allowed.includes(name));
  return able.length === 0 ? first : { ...first, fault: pick(able, seeded(first.seed)), on };
}

function drawFault(faults: readonly FaultName[], random: Random): PlannedFault {
  const fault = weighted(faults, random);
  // Faults of the leader show the most.
  const on = random() < 0.65 ? "leader" : "follower";
  const lastsMs = random() < 0.3 ? between(50, 700, random) : between(800, 3_000, random);
  return { fault, on, delayMs: between(0, 800, random), lastsMs, seed: whole(random) };
}

function drawSecondFault(faults: readonly FaultName[], random: Random): SecondFault {
  const moment = pick(["at once", "election", "drain", "rewind", "clone"] as const, random);
  const short = random() < 0.6;
  return { ...drawFault(faults, random), delayMs: between(0, short ? 100 : 1_500, random), moment };
}

/** Whether that member can have the fault. */
export const fits = (fault: FaultName, member: { readonly witness: boolean }): boolean =>
  !member.witness || !NEEDS_DATA.has(fault);

function weighted(faults: readonly FaultName[], random: Random): FaultName {
  const total = faults.reduce((sum, name) => sum + (WEIGHTS[name] ?? 1), 0);
  let left = random() * total;
  for (const name of faults) {
    left -= WEIGHTS[name] ?? 1;
    if (left < 0) return name;
  }
  return faults[0] ?? "mysqld-sigkill";
}

export function pick<T>(from: readonly T[], random: Random): T {
  const found = from[Math.floor(random() * from.length)];
  if (found === undefined) throw new Error("nothing to choose from");
  return found;
}

const between = (low: number, high: number, random: Random): number =>
  Math.round(low + random() * (high - low));
const whole = (random: Random): number => Math.floor(random() * 2 ** 31);

/** A group expels a member after five seconds: faults end before that, and after it. */
const longer = <T extends PlannedFault>(fault: T): T => ({ ...fault, lastsMs: 3 * fault.lastsMs });

/**
 * The same incident for a group. One that loses its majority together with a volume waits for a person, so a
 * lost volume has a second fault only once its successor is being filled.
 */
export function inGroup({ first, second, ...plan }: IncidentPlan): IncidentPlan {
  const isForPerson =
    second?.fault === "volume-lost" || (first.fault === "volume-lost" && second?.moment !== "clone");
  return { ...plan, first: longer(first), second: second && !isForPerson ? longer(second) : undefined };
}
