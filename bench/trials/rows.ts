/** Defines the failover scenarios, each a fault with a number of writers, and schedules their trials. */
import type { PodFault } from "../../testkit/faults/inject";

/** Porpoise, and Group Replication on the same MySQL version with two settings profiles (bench/group). */
export const SUBJECTS = ["porpoise", "tuned", "default"] as const;
export type SubjectName = (typeof SUBJECTS)[number];

/** The faults that apply to both Porpoise and the baselines. */
export type CommonFault = PodFault | "transfer";

/**
 * With Group Replication, both amount to a manual switchover and a pod deletion, which `pod-deleted`
 * measures.
 */
const REPLACEMENTS = ["node-drained", "rolling-restart"] as const;
/**
 * `clients-cut` keeps the primary, and so measures the reconnection time that is part of every switchover.
 */
const OUR_FAULTS = [...REPLACEMENTS, "clients-cut"] as const;
export type TrialFault = CommonFault | (typeof OUR_FAULTS)[number];

export const isCommon = (fault: TrialFault): fault is CommonFault => !OUR_FAULTS.some((our) => our === fault);

export const ENDS_THE_POD: readonly TrialFault[] = ["pod-deleted", ...REPLACEMENTS];

export interface Trial {
  readonly fault: TrialFault;
  readonly writers: number;
}

/** The scenarios, keyed by their published row names. With one writer, the cluster is almost idle. */
export const TRIALS = {
  "mysqld-sigkill": { fault: "mysqld-sigkill", writers: 1 },
  "mysqld-sigkill-8-writers": { fault: "mysqld-sigkill", writers: 8 },
  "mysqld-sigkill-32-writers": { fault: "mysqld-sigkill", writers: 32 },
  "pod-deleted": { fault: "pod-deleted", writers: 8 },
  "node-drained": { fault: "node-drained", writers: 8 },
  "rolling-restart": { fault: "rolling-restart", writers: 8 },
  sigstop: { fault: "pod-frozen", writers: 8 },
  "node-lost": { fault: "node-lost", writers: 8 },
  partition: { fault: "cable-pulled", writers: 8 },
  switchover: { fault: "transfer", writers: 8 },
  "clients-cut": { fault: "clients-cut", writers: 8 },
} as const satisfies Record<string, Trial>;
export type TrialName = keyof typeof TRIALS;
export const TRIAL_NAMES = Object.keys(TRIALS) as TrialName[];

/** The row for the former primary's rejoin time, which is measured during the trials of another scenario. */
export const COMEBACK = { row: "ex-primary-back", of: "mysqld-sigkill-8-writers" } as const;

/** Returns the name of a row in docs/figures/failover.json. */
export function rowName(row: string, subject: SubjectName): string {
  return subject === "porpoise" ? row : `group-replication-${subject}/${row}`;
}

/** A scenario (`row`) to run on a cluster (`subject`). */
export interface Pair {
  readonly row: TrialName;
  readonly subject: SubjectName;
}

export const pairKey = ({ row, subject }: Pair): string => rowName(row, subject);

/**
 * Parses `ROWS`, a comma-separated list of scenarios. An empty list selects all. Throws for an unknown name.
 */
export function chosenRows(text: string): TrialName[] {
  const words = text.split(",").map((word) => word.trim());
  const known = words.filter((word) => word !== "").map(rowFor);
  return known.length === 0 ? [...TRIAL_NAMES] : TRIAL_NAMES.filter((row) => known.includes(row));
}

function rowFor(word: string): TrialName {
  const row = word === COMEBACK.row ? COMEBACK.of : TRIAL_NAMES.find((name) => name === word);
  if (row === undefined) throw new Error(`unknown scenario ${word}; choose from ${TRIAL_NAMES.join(", ")}`);
  return row;
}

/** Parses `PEERS`, and returns Porpoise and the selected baselines. Throws for an unknown value. */
export function chosenSubjects(text: string): SubjectName[] {
  if (text === "" || text === "all") return [...SUBJECTS];
  if (text === "none") return ["porpoise"];
  if (text === "tuned" || text === "default") return ["porpoise", text];
  throw new Error(`PEERS must be none, tuned, default or all; got ${text}`);
}

/** The number of trials to run per scenario on each cluster. */
export type Targets = Readonly<Partial<Record<SubjectName, number>>>;

/**
 * Schedules each scenario once on each cluster. A cluster that needs fewer trials skips rounds at even
 * intervals, so that background load affects all clusters equally. Returns an empty list when all trials have
 * run.
 */
export function nextRound(
  rows: readonly TrialName[],
  targets: Targets,
  done: (pair: Pair) => number,
): Pair[] {
  const most = Math.max(0, ...Object.values(targets));
  const pairs = rows.flatMap((row) =>
    SUBJECTS.filter((subject) => targets[subject] !== undefined)
      .filter((subject) => subject === "porpoise" || isCommon(TRIALS[row].fault))
      .map((subject) => ({ row, subject })),
  );
  const share = (pair: Pair): number => done(pair) / (targets[pair.subject] ?? 1);
  const open = pairs.filter((pair) => share(pair) < 1);
  if (open.length === 0) return [];
  const least = Math.min(...open.map(share));
  // Selects those less than one step ahead of the slowest. A step is one trial of the cluster with the most
  // trials.
  return open.filter((pair) => share(pair) < least + 1 / most - 1e-9);
}
