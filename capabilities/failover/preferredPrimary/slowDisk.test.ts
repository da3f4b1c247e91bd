import { expect, test } from "vitest";
import type { DiskProbeStatus } from "../../../api/wire/diskProbe";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { decideSlowDiskStep, type SlowDiskInput } from "./slowDisk";

const throughput = (operationsPerSecond: number, megabytesPerSecond: number) => ({
  operationsPerSecond,
  bytesPerSecond: megabytesPerSecond * 1e6,
});
const SLOW: DiskProbeStatus = { fsyncMs: 300, slowForMs: 40_000, load: throughput(30, 1) };
const IDLE: DiskProbeStatus = { fsyncMs: 2, load: throughput(5, 0.1) };
const FAST: DiskProbeStatus = { ...IDLE, tested: throughput(2_000, 60) };

const NOON = Date.parse("2026-11-23T12:00:00Z");
const attempt = (instance: string, term: number, minutesAgo: number) => ({
  records: [{ instance, term, at: new Date(NOON - minutesAgo * 60_000).toISOString(), ...throughput(30, 1) }],
});
const primary = (change: Partial<DiskProbeStatus>) => ({
  primary: { name: "a", term: 4, diskProbe: { ...SLOW, ...change } },
});
const candidates = (...probes: (DiskProbeStatus | undefined)[]) => ({
  candidates: probes.map((diskProbe, index) => ({ name: "bc"[index] ?? "", diskProbe })),
});
const stay = (text: string, more = {}) => ({
  action: "stay",
  reason: expect.stringContaining(text),
  ...more,
});
const record = (to: string) => ({
  action: "record",
  to,
  record: expect.objectContaining({ instance: "a", term: 4 }),
});

test.each<[what: string, input: Partial<SlowDiskInput>, step: object]>([
  ["records the attempt before it switches over", {}, record("b")],
  ["switches over once the attempt is recorded", attempt("a", 4, 1), { action: "switchover", to: "b" }],
  ["does nothing while the disk is not slow", primary({ slowForMs: undefined }), { action: "nothing" }],
  ["does nothing with an old agent", { primary: { name: "a", term: 4 } }, { action: "nothing" }],
  ["rides out a short episode", primary({ slowForMs: 10_000 }), stay("less than 30 s")],
  ["stays if the load cannot be measured", primary({ load: undefined }), stay("not on a block device")],
  ["stays if all disks are slow", candidates(SLOW, { ...FAST, fsyncMs: 90 }), stay("clearly faster")],
  ["stays if the other agents are old", candidates(undefined), stay("clearly faster")],
  ["tests a disk that looks faster", candidates(SLOW, IDLE), stay("only move", { diskTestInstance: "c" })],
  [
    "passes over a disk that fails the test",
    candidates({ ...IDLE, tested: throughput(40, 1) }, FAST),
    record("c"),
  ],
  [
    "stays if the load has reached an IOPS limit that the idle disks share",
    { ...primary({ load: throughput(1_500, 6) }), ...candidates(FAST, FAST) },
    stay("only move"),
  ],
  [
    "stays if the load has reached a shared bandwidth limit",
    primary({ load: throughput(60, 60) }),
    stay("only move"),
  ],
  ["waits 30 minutes after leaving another disk", attempt("c", 3, 29), stay("2026-11-23T12:01:00Z")],
  ["does not repeat a switchover that it lost", attempt("a", 3, 1), stay("at most one attempt")],
  ["gives up an attempt after two minutes", attempt("a", 4, 3), stay("at most one attempt")],
  ["tries again after 30 minutes", attempt("a", 4, 31), record("b")],
])("slow disk: %s", (_, input, step) => {
  const usual = { ...primary({}), ...candidates(FAST), records: [], blocker: undefined, nowMs: NOON };
  expect(decideSlowDiskStep({ ...usual, ...input })).toEqual(step);
});

const listRequests = ({ agents }: ClusterTestHarness): string[] => [
  ...new Set(agents.requests.splice(0).filter((one) => /^(transfer|test the disk)/.test(one))),
];

async function createSlowCluster(spec: object = {}, replica: Partial<MemberStatus> = {}) {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster(spec);
  harness.agents.updateMember("shop-0", { diskProbe: SLOW });
  harness.agents.updateMember("shop-1", { diskProbe: FAST, lagMs: 0, ...replica });
  await harness.reconcile();
  return harness;
}

test("stores the attempt, reports the slow disk and then requests a switchover", async () => {
  const harness = await createSlowCluster({}, { diskProbe: IDLE });
  expect(listRequests(harness)).toEqual(["test the disk of shop-1"]);
  expect(harness.condition("DiskResponsive")).toMatchObject({ status: "False", reason: "SlowDisk" });
  expect(harness.condition("Ready")?.status).toBe("True");
  harness.agents.updateMember("shop-1", { diskProbe: FAST });
  await harness.reconcile();
  expect(harness.cluster().status?.slowDisks).toMatchObject([
    { instance: "shop-0", operationsPerSecond: 30 },
  ]);
  expect(listRequests(harness)).toEqual([]);
  await harness.reconcile();
  expect(listRequests(harness)).toEqual(["transfer shop-0"]);
  expect(harness.events("SwitchedOver").join()).toContain("to shop-1, because the disk of shop-0 is slow");
});

test.each<[what: string, spec: object, replica: Partial<MemberStatus>, because: string]>([
  ["failover.auto is false", { failover: { auto: false } }, {}, "spec.failover.auto is false"],
  ["the fast replica lags", {}, { lagMs: 3_000 }, "no other voter"],
  ["the fast replica is not ready", {}, { ready: false }, "no other voter"],
  ["the fast replica has weight 0", { overrides: [{ ordinals: [1], weight: 0 }] }, {}, "no other voter"],
])("only reports a slow disk if %s", async (_, spec, replica, because) => {
  const harness = await createSlowCluster(spec, replica);
  await harness.reconcile();
  expect(listRequests(harness)).toEqual([]);
  expect(harness.condition("DiskResponsive")?.message).toContain(because);
});

test("returns to a preferred primary whose disk was slow only after it has passed the disk test", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster({ overrides: [{ ordinals: [1], weight: 90 }] });
  const slowDisks = [
    { instance: "shop-1", term: 1, at: new Date(harness.nowMs).toISOString(), ...throughput(30, 1) },
  ];
  await harness.kube.patchStatus({ ...harness.cluster(), ...harness.cluster().metadata }, { slowDisks });
  const runWith = async (diskProbe: DiskProbeStatus, afterMinutes = 0) => {
    harness.nowMs += afterMinutes * 60_000;
    harness.agents.updateMember("shop-1", { diskProbe });
    await harness.reconcile();
    return listRequests(harness);
  };
  expect(await runWith(FAST, 15)).toEqual([]);
  expect(await runWith(IDLE, 20)).toEqual(["test the disk of shop-1"]);
  expect(await runWith({ ...IDLE, tested: throughput(35, 1) })).toEqual([]);
  expect(harness.cluster().status?.pending?.join()).toContain("the disk of shop-1 to be fast again");
  expect(await runWith({ ...FAST, slowForMs: 0 })).toEqual([]);
  expect(await runWith(FAST)).toEqual(["transfer shop-0"]);
});

test("reports a failing write probe with MySQL's error, and no condition for an old agent", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  expect(harness.condition("DiskResponsive")?.status).toBeUndefined();
  harness.agents.updateMember("shop-0", {
    diskProbe: IDLE,
    writeProbe: { error: "The table 'nudge' is full" },
  });
  await harness.reconcile();
  expect(harness.condition("DiskResponsive")).toMatchObject({
    reason: "WriteProbeFailed",
    message: expect.stringContaining("The table 'nudge' is full"),
  });
});
