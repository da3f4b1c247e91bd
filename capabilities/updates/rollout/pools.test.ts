import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  FAILED_STARTUP_STATUS,
  OUTDATED_REVISION,
  PRIMARY_MEMBER_STATUS,
  buildObservedInstance,
  type ObservedInstanceOverrides,
} from "../../../test/kit/controller/observedInstances";
import { buildClusterMembers } from "../../core/cluster/members/members";
import { decideRolloutStep } from "./decide";
import { NO_ROLLOUT_PACING, type RolloutPacing } from "./pacing";

const SINCE = "2026-01-01T00:00:00Z";
const NOW = "2026-01-01T01:00:00Z";
const LONG_READY = { readySince: SINCE };

const STATES = {
  outdated: { ...OUTDATED_REVISION, pod: LONG_READY },
  lagging: { ...OUTDATED_REVISION, status: { ready: false } },
  terminating: { ...OUTDATED_REVISION, pod: { ...LONG_READY, terminating: true } },
  absent: { pod: "none", status: "silent" },
  starting: { pod: { createdAt: NOW }, status: { ready: false } },
  failing: { status: FAILED_STARTUP_STATUS },
  unschedulable: { pod: { problem: { reason: "Unschedulable", message: "no node" } }, status: "silent" },
  justReady: { pod: { createdAt: NOW, readySince: NOW } },
  updated: { pod: LONG_READY },
} satisfies Record<string, ObservedInstanceOverrides>;

type State = keyof typeof STATES;

interface Case {
  readonly name: string;
  /** The replicas of the pool with `maxUnavailable: 2`, which restarts first, by ascending ordinal. */
  readonly reportsPool: readonly State[];
  /** The only replica of another pool. */
  readonly auditPool?: State;
  readonly voter?: State;
  readonly pacing?: Partial<RolloutPacing>;
  readonly expectedRestart?: string;
}

const CASES: readonly Case[] = [
  ...(["terminating", "absent", "starting", "lagging"] as const).map((state): Case => ({
    name: `restarts a second replica while the first is ${state}`,
    reportsPool: ["outdated", "outdated", state],
    expectedRestart: "shop-reports-1",
  })),
  { name: "waits at the limit", reportsPool: ["outdated", "terminating", "starting"] },
  {
    name: "counts a replica that is down for another reason",
    reportsPool: ["lagging", "outdated", "starting"],
  },
  {
    name: "continues as soon as one replica is back",
    reportsPool: ["outdated", "starting", "updated"],
    expectedRestart: "shop-reports-0",
  },
  { name: "halts if mysqld fails in an updated replica", reportsPool: ["outdated", "outdated", "failing"] },
  { name: "halts if an updated pod finds no node", reportsPool: ["outdated", "outdated", "unschedulable"] },
  { name: "waits for a voter", reportsPool: ["outdated", "outdated", "outdated"], voter: "starting" },
  {
    name: "waits for another pool",
    reportsPool: ["outdated", "outdated", "outdated"],
    auditPool: "starting",
  },
  {
    name: "finishes before the next pool",
    reportsPool: ["starting", "updated", "updated"],
    auditPool: "outdated",
  },
  { name: "finishes before the first voter", reportsPool: ["starting", "updated", "updated"] },
  ...(["terminating", "absent", "starting"] as const).map((state): Case => ({
    name: `does not exceed the canary count while the canary is ${state}`,
    reportsPool: ["outdated", "outdated", state],
    pacing: { canaryCount: 1 },
  })),
  {
    name: "restarts two canaries at once",
    reportsPool: ["outdated", "outdated", "terminating"],
    pacing: { canaryCount: 2 },
    expectedRestart: "shop-reports-1",
  },
  {
    name: "restarts a second replica while the first settles",
    reportsPool: ["outdated", "outdated", "justReady"],
    pacing: { settleMs: 60_000 },
    expectedRestart: "shop-reports-1",
  },
  {
    name: "counts a replica that has not settled",
    reportsPool: ["outdated", "terminating", "justReady"],
    pacing: { settleMs: 60_000 },
  },
  {
    name: "starts no further restart after the window has closed",
    reportsPool: ["outdated", "outdated", "starting"],
    pacing: { windowWait: "the next window" },
  },
];

const buildReplica = (group: string, ordinal: number, state: State) => ({
  ...buildObservedInstance(`shop-${group}-${ordinal}`, { ...STATES[state], kind: "learner" }),
  group,
});

test.each(CASES)("a read pool with maxUnavailable 2 $name", (row) => {
  const members = buildClusterMembers(buildSampleCluster(), [
    buildObservedInstance("shop-0", { ...STATES.outdated, status: PRIMARY_MEMBER_STATUS }),
    buildObservedInstance("shop-1", STATES.outdated),
    buildObservedInstance("shop-2", STATES[row.voter ?? "outdated"]),
    buildReplica("audit", 0, row.auditPool ?? "updated"),
    ...row.reportsPool.map((state, ordinal) => buildReplica("reports", ordinal, state)),
  ]);
  const pacing = {
    ...NO_ROLLOUT_PACING,
    maxUnavailableByPool: new Map([["reports", 2]]),
    since: SINCE,
    now: Date.parse(NOW),
    ...row.pacing,
  };
  expect(decideRolloutStep({ members, strategy: "rolling", pacing })).toMatchObject(
    row.expectedRestart === undefined
      ? { do: "wait" }
      : { do: "restart", instance: { name: row.expectedRestart } },
  );
});
