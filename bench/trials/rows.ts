/** The rows that are measured: each a fault under so many writers, on each subject; and their order. Pure. */
import type { PodFault } from "../../testkit/faults/inject";

/** Porpoise, and Group Replication of the same MySQL with two sets of settings (bench/group). */
export const SUBJECTS = ["porpoise", "tuned", "default"] as const;
export type SubjectName = (typeof SUBJECTS)[number];

/** The faults that every subject can have. */
export type CommonFault = PodFault | "transfer";

/** For a group either is a hand-over by a person, then a deletion: its row is `pod-deleted`. */
const REPLACEMENTS = ["node-drained", "rolling-restart"] as const;
/** With `clients-cut` the primary stays: what the clients then need, they need after every hand-over. */
const OUR_FAULTS = [...REPLACEMENTS, "clients-cut"] as const;
export type TrialFault = CommonFault | (typeof OUR_FAULTS)[number];

export const isCommon = (fault: TrialFault): fault is CommonFault => !OUR_FAULTS.some((our) => our === fault);

export const ENDS_THE_POD: readonly TrialFault[] = ["pod-deleted", ...REPLACEMENTS];

export interface Trial {
  readonly fault: TrialFault;
  readonly writers: number;
}

/**
 * Each row of the published figures that has a fault of its own. With one writer the cluster is almost idle.
 */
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

/** How long the former primary was away; measured in the incidents of another row. */
export const COMEBACK = { row: "ex-primary-back", of: "mysqld-sigkill-8-writers" } as const;

/** The name of a row in docs/figures/failover.json. */
export function rowName(row: string, subject: SubjectName): string {
  return subject === "porpoise" ? row : `group-replication-${subject}/${row}`;
}

/** One incident to come. */
export interface Pair {
  readonly row: TrialName;
  readonly subject: SubjectName;
}

export const pairKey = ({ row, subject }: Pair): string => rowName(row, subject);

/** `ROWS` as a person writes it: names with commas; empty is all. @throws for a name that is none. */
export function chosenRows(text: string): TrialName[] {
  const words = text.split(",").map((word) => word.trim());
  const known = words.filter((word) => word !== "").map(rowFor);
  return known.length === 0 ? [...TRIAL_NAMES] : TRIAL_NAMES.filter((row) => known.includes(row));
}

function rowFor(word: string): TrialName {
  const row = word === COMEBACK.row ? COMEBACK.of : TRIAL_NAMES.find((name) => name === word);
  if (row === undefined) throw new Error(`no row ${word}; there are ${TRIAL_NAMES.join(", ")}`);
  return row;
}

/** `PEERS`: what Porpoise is compared with. @throws for another word. */
export function chosenSubjects(text: string): SubjectName[] {
  if (text === "" || text === "all") return [...SUBJECTS];
  if (text === "none") return ["porpoise"];
  if (text === "tuned" || text === "default") return ["porpoise", text];
  throw new Error(`PEERS is none, tuned, default or all; got ${text}`);
}

/** Incidents wanted per row, of each subject. */
export type Targets = Readonly<Partial<Record<SubjectName, number>>>;

/**
 * One round of incidents: every row once on each subject, in turn. A subject with fewer incidents than the
 * others is left out of some rounds, evenly, so that other load on the machine affects all subjects alike.
 * Empty when nothing is left to do.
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
  // Those not further than one incident of the busiest subject ahead of the one that is furthest behind.
  return open.filter((pair) => share(pair) < least + 1 / most - 1e-9);
}
