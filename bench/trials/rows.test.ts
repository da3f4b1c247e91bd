import { expect, test } from "vitest";
import {
  chosenRows,
  chosenSubjects,
  nextRound,
  pairKey,
  TRIAL_NAMES,
  type Targets,
  type TrialName,
} from "./rows";

/** Schedules all rounds and returns the trials in order. */
function play(rows: readonly TrialName[], targets: Targets): string[] {
  const counts = new Map<string, number>();
  const settings: string[] = [];
  for (let rounds = 0; rounds < 1000; rounds++) {
    const round = nextRound(rows, targets, (pair) => counts.get(pairKey(pair)) ?? 0);
    if (round.length === 0) return settings;
    for (const pair of round) {
      counts.set(pairKey(pair), (counts.get(pairKey(pair)) ?? 0) + 1);
      settings.push(pairKey(pair));
    }
  }
  throw new Error("the schedule did not finish within 1000 rounds");
}

test("trials of a scenario alternate between the clusters", () => {
  expect(play(["sigstop"], { porpoise: 2, tuned: 2, default: 2 })).toEqual([
    "sigstop",
    "group-replication-tuned/sigstop",
    "group-replication-default/sigstop",
    "sigstop",
    "group-replication-tuned/sigstop",
    "group-replication-default/sigstop",
  ]);
});

test("a cluster with fewer trials has them spread over the run, and every cluster gets its exact count", () => {
  const settings = play(["sigstop", "partition"], { porpoise: 100, tuned: 10 });
  const at = settings.flatMap((name, i) => (name === "group-replication-tuned/partition" ? [i] : []));
  expect(at).toHaveLength(10);
  expect(settings.filter((name) => name === "sigstop")).toHaveLength(100);
  expect(settings).toHaveLength(220);
  // The trials are at least a fifteenth of the run apart, and the last falls in about the final fifth.
  for (const [i, position] of at.entries())
    if (i > 0) expect(position - (at[i - 1] ?? 0)).toBeGreaterThan(14);
  expect(at.at(-1)).toBeGreaterThan(170);
});

test("node drains and rolling restarts are scheduled only for Porpoise", () => {
  expect(play(["node-drained", "rolling-restart"], { porpoise: 1, tuned: 1 })).toEqual([
    "node-drained",
    "rolling-restart",
  ]);
});

test("completed trials are not scheduled again", () => {
  expect(nextRound(["sigstop"], { porpoise: 3 }, () => 3)).toEqual([]);
});

test("parses ROWS and PEERS and rejects unknown values", () => {
  expect(chosenRows("")).toEqual(TRIAL_NAMES);
  expect(chosenRows("partition, mysqld-sigkill")).toEqual(["mysqld-sigkill", "partition"]);
  expect(chosenRows("ex-primary-back")).toEqual(["mysqld-sigkill-8-writers"]);
  expect(() => chosenRows("sigkil")).toThrow("unknown scenario sigkil");
  expect(chosenSubjects("tuned")).toEqual(["porpoise", "tuned"]);
  expect(() => chosenSubjects("both")).toThrow("PEERS must be none");
});
