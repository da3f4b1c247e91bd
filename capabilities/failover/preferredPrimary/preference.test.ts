import { expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import {
  decidePreferredPrimaryStep,
  type PreferredPrimaryInput,
  type PreferredPrimaryStep,
  type WeightedVoter,
} from "./decide";

const NOON = Date.parse("2026-11-23T12:00:00Z");
const minutesAgo = (minutes: number): number => NOON - minutes * 60_000;
const voter = (name: string, weight: number, more: Partial<WeightedVoter> = {}): WeightedVoter => ({
  name,
  weight,
  healthProblem: undefined,
  readySinceMs: minutesAgo(90),
  ...more,
});
const buildFailover = (
  minutes: number,
  reason: NonNullable<PreferredPrimaryInput["lastFailover"]>["reason"],
  from = "a",
) => ({ at: new Date(minutesAgo(minutes)).toISOString(), reason, from });
const A = voter("a", 90);
const B = voter("b", 50);
const C = voter("c", 50);
const handOver: PreferredPrimaryStep = { action: "switchover", target: "a" };
const until = (time: string, requeueAfterMs: number): PreferredPrimaryStep => ({
  action: "wait",
  target: "a",
  requeueAfterMs,
  waitsFor: `all instances to stay healthy until 2026-11-23T${time}:00Z`,
});

test.each<[what: string, input: Partial<PreferredPrimaryInput>, step: PreferredPrimaryStep]>([
  ["switches over when all instances have long been healthy", {}, handOver],
  ["does nothing if it is already the primary", { leader: "a" }, { action: "nothing" }],
  ["does nothing without a primary", { leader: undefined }, { action: "nothing" }],
  ["does nothing with equal weights", { voters: [B, C], leader: "c" }, { action: "nothing" }],
  ["waits after a rolling restart", { lastFailover: buildFailover(4, "transfer") }, until("12:06", 360_000)],
  [
    "waits an hour after it failed as the primary",
    { lastFailover: buildFailover(20, "mysqld-died") },
    until("12:40", 2_400_000),
  ],
  ["switches over an hour after its failure", { lastFailover: buildFailover(61, "leader-silent") }, handOver],
  [
    "does not extend the wait for another instance's failure",
    { lastFailover: buildFailover(20, "mysqld-died", "c") },
    handOver,
  ],
  [
    "waits after its pod has restarted",
    { voters: [voter("a", 90, { readySinceMs: minutesAgo(1) }), B] },
    until("12:09", 540_000),
  ],
  [
    "waits while it lags",
    { voters: [voter("a", 90, { healthProblem: "lags by 20 s" }), B] },
    { action: "wait", target: "a", waitsFor: "a to become healthy (lags by 20 s)" },
  ],
  [
    "waits for a backup",
    { blockingActivity: "MySQLBackup x" },
    { action: "wait", target: "a", waitsFor: "MySQLBackup x" },
  ],
  [
    "switches away from a primary with weight 0 sooner",
    { voters: [voter("a", 50), voter("b", 0)], lastFailover: buildFailover(2, "stalled", "c") },
    handOver,
  ],
])("preferred primary: %s", (_, input, step) => {
  const usual = {
    voters: [A, B, C],
    leader: "b",
    lastFailover: buildFailover(80, "transfer"),
    blockingActivity: undefined,
    nowMs: NOON,
  };
  expect(decidePreferredPrimaryStep({ ...usual, ...input })).toEqual(step);
});

const transfers = ({ agents }: ClusterTestHarness): string[] =>
  agents.requests.filter((one) => one.startsWith("transfer "));

async function createWithOtherPrimary(): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster({ overrides: [{ ordinals: [1], weight: 90 }] });
  await harness.reconcile();
  expect(transfers(harness)).toEqual([]);
  expect(harness.cluster().status?.pending?.[0]).toMatch(
    /^Switching over to preferred primary shop-1: waiting for all instances to stay healthy/,
  );
  harness.nowMs += 660_000;
  return harness;
}

test("switches over to the instance with the highest weight after the stability period", async () => {
  const harness = await createWithOtherPrimary();
  await harness.reconcile();
  expect(transfers(harness)).toEqual(["transfer shop-0"]);
  expect(harness.events("SwitchedOver")).toEqual(["Switching over to shop-1, which has the highest weight."]);
});

test("does not reverse a switchover that a user requested", async () => {
  const harness = await createWithOtherPrimary();
  const { term = 0 } = harness.agents.members.get("shop-0") ?? {};
  harness.kube.putAt("MySQLOperation retail/mine", {
    spec: { cluster: "shop", type: "switchover" },
    status: { phase: "Succeeded", before: { term: String(term - 1) } },
  });
  await harness.reconcile();
  expect(transfers(harness)).toEqual([]);
});
