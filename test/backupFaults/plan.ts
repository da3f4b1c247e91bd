/** Derives an incident's task, faults and timing from the run's seed and the incident number. Pure. */
import { random as seeded, type Random } from "../../testkit/random";
import { pick } from "../faults/plan";
import { FAULTS, faultOf, fits, type FaultName, type Work } from "./faults";

/** A restore stops either at the end of the backup or at a later point in time. */
export type Goal = "backup" | "latest" | "time" | "gtid" | "beforeGtid";

export interface PlannedFault {
  readonly fault: FaultName;
  /** The start time, as a fraction of the task's usual duration. */
  readonly at: number;
  readonly lastsMs: number;
  /** The fault lasts until the task finishes. */
  readonly stays: boolean;
  /** The seed for the fault's own random choices. */
  readonly seed: number;
}

export interface IncidentPlan {
  readonly number: number;
  readonly work: Work;
  readonly goal: Goal;
  readonly seed: number;
  /** One fault, or two in a quarter of the incidents. */
  readonly faults: readonly PlannedFault[];
}

const WORKS: readonly Work[] = ["backup", "backup", "restore", "restore", "archive"];
const GOALS: readonly Goal[] = ["backup", "latest", "latest", "time", "time", "gtid", "beforeGtid"];
/** Persistent faults are rare, because a Job waits two minutes for an unavailable store. */
const STAYS = 0.1;

/** A plan does not depend on other incidents, so a run can be repeated from any incident. */
export function planOf(seed: number, number: number, only?: FaultName): IncidentPlan {
  const random = seeded(seed * 1_000_003 + number);
  random(); // Adjacent seeds produce similar first values.
  const works = WORKS.filter((work) => only === undefined || fits(only, work));
  const work = pick(works, random);
  const first = draw(work, random, only);
  const second = random() < 0.25 && only === undefined ? [draw(work, random)] : [];
  return { number, work, goal: pick(GOALS, random), seed: whole(random), faults: [first, ...second] };
}

function draw(work: Work, random: Random, only?: FaultName): PlannedFault {
  const able = (Object.keys(FAULTS) as FaultName[]).filter((name) => fits(name, work));
  const fault = only ?? pick(able, random);
  const { isEarly = false, mayStay = false } = faultOf(fault);
  const [at, lastsMs, stays] = [random(), Math.round(300 + random() * 4_000), random() < STAYS];
  return { fault, at: isEarly ? 0 : at, lastsMs, stays: (mayStay && stays) || isEarly, seed: whole(random) };
}

const whole = (random: Random): number => Math.floor(random() * 2 ** 31);
