/** Tests what the agents are told about purging binary logs before they expire, through complete reconciles. */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { SITE_PHASE } from "../../../api/wire/site";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";

const UUID = "5e0c0000-0000-4000-8000-000000000001";
const logs = { binary: { maxSize: "2Gi" } };

async function readIntent(harness: ArchiveTestHarness) {
  await harness.reconcileTimes(2);
  return harness.agents.intents.get("shop-1-0.shop-instances.retail.svc")?.at(-1);
}

const readLimit = async (harness: ArchiveTestHarness) => (await readIntent(harness))?.binlogLimit;
const readEarlyPurge = async (harness: ArchiveTestHarness) => (await readIntent(harness))?.earlyPurge;

test.each([
  { name: "is off by default", spec: {}, expected: undefined },
  { name: "is unconditional without an archive", spec: { logs }, expected: { maxBytes: 2 ** 31 } },
])("the size limit for binary logs $name", async ({ spec, expected }) => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster(spec);
  expect(await readLimit(harness)).toEqual(expected);
});

test("the size limit covers only what a working archiver has reported, refreshed every five minutes", async () => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ logs, backup: SAMPLE_BACKUP_STORES });
  expect(await readLimit(harness)).toEqual({ maxBytes: 2 ** 31, archived: "" });
  harness.startPod();
  harness.reportArchiveState({ gtids: `${UUID}:1-5` });
  expect((await readLimit(harness))?.archived).toBe(`${UUID}:1-5`);
  harness.reportArchiveState({ gtids: `${UUID}:1-9` });
  expect((await readLimit(harness))?.archived).toBe(`${UUID}:1-5`);
  harness.nowMs += 300_000;
  expect((await readLimit(harness))?.archived).toBe(`${UUID}:1-9`);
  harness.reportArchiveState({
    gtids: `${UUID}:1-9`,
    problem: "the primary is missing 2 archived transactions",
  });
  expect((await readLimit(harness))?.archived).toBe("");
});

test.each<{ name: string; spec: MySQLClusterSpec; usedPercent?: number }>([
  { name: "by default", spec: {}, usedPercent: 85 },
  { name: "with autoGrow", spec: { storage: { autoGrow: { max: "1Ti" } } }, usedPercent: 85 },
  {
    name: "with a late autoGrow",
    spec: { storage: { autoGrow: { max: "1Ti", at: "90%" } } },
    usedPercent: 95,
  },
  { name: "without expiry", spec: { config: { binlog_expire_logs_seconds: 0 } } },
  { name: "without automatic purging", spec: { config: { binlog_expire_logs_auto_purge: 0 } } },
])("the usage from which logs are purged early $name is $usedPercent", async ({ spec, usedPercent }) => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster(spec);
  expect(await readEarlyPurge(harness)).toEqual(
    usedPercent && { usedPercent, replicaClusters: {}, expiryMs: 604_800_000 },
  );
});

test("the early purge learns the archive's position within seconds while space is low", async () => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  expect((await readEarlyPurge(harness))?.archived).toBe("");
  harness.startPod();
  harness.reportArchiveState({ gtids: `${UUID}:1-5` });
  const disk = { freeBytes: 2 ** 30, totalBytes: 10 * 2 ** 30 };
  harness.agents.updateAllMembers({ disk, binlogsKeptFor: "the archive" });
  expect((await readEarlyPurge(harness))?.archived).toBe(`${UUID}:1-5`);
  expect(harness.condition("StorageHealthy").message).toContain("not purged, because the archive needs them");
  harness.reportArchiveState({ gtids: `${UUID}:1-9` });
  harness.nowMs += 10_000;
  expect((await readEarlyPurge(harness))?.archived).toBe(`${UUID}:1-9`);
});

test("the early purge learns the position of each local replica cluster, which is empty if it is unknown", async () => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ trustedNamespaces: ["west", "east"] });
  const members = [{ name: "shop-0", role: "primary", ready: true, executed: `${UUID}:1-5` }] as const;
  const statuses = { west: { primary: "shop-0", members }, east: {}, stranger: {} };
  for (const [namespace, status] of Object.entries(statuses)) {
    const spec = { replicaOf: { cluster: "shop", namespace: "retail" } };
    harness.kube.put({ ...buildSampleCluster(spec, { namespace, uid: namespace }), status });
  }
  expect((await readEarlyPurge(harness))?.replicaClusters).toEqual({
    "replica cluster west/shop": `${UUID}:1-5`,
    "replica cluster east/shop": "",
  });
});

test("the early purge keeps the last position of a remote replica cluster that disconnects", async () => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster();
  const west = { name: "west/shop", clusterIds: [UUID], series: "9.7" };
  for (const [replicaClusters, position] of [
    [[west], ""],
    [[{ ...west, applied: `${UUID}:1-5` }, west], `${UUID}:1-5`],
    [undefined, `${UUID}:1-5`],
  ] as const) {
    harness.agents.updateAllMembers({ replicaClusters });
    expect((await readEarlyPurge(harness))?.replicaClusters).toEqual({
      [`replica cluster ${UUID}`]: position,
    });
  }
});

const WEEK_MS = 7 * 86_400_000;

test.each([
  { name: "was deleted", spec: {}, isListed: false },
  {
    name: "is the lost site in replicaOf",
    spec: {
      replicaOf: { clusterId: UUID, endpoints: [{ host: "db.west.example.com" }], secretName: "west" },
    },
    isListed: true,
  },
])(
  "the early purge forgets a remote replica cluster that $name after the expiry period",
  async ({ spec, isListed }) => {
    const harness = new ArchiveTestHarness();
    await harness.createReadyCluster();
    harness.kube.put({ ...harness.cluster(), spec: { ...harness.cluster().spec, ...spec } });
    const countConsumers = async () =>
      Object.keys((await readEarlyPurge(harness))?.replicaClusters ?? {}).length;
    const west = { name: "west/shop", clusterIds: [UUID], series: "9.7", applied: `${UUID}:1-5` };
    harness.agents.updateAllMembers({
      replicaClusters: [west],
      site: { phase: SITE_PHASE.writer, epoch: 1 },
    });
    await countConsumers();
    harness.nowMs += WEEK_MS;
    harness.agents.updateAllMembers({ replicaClusters: undefined });
    await countConsumers();
    harness.nowMs += WEEK_MS - 60_000;
    expect(await countConsumers()).toBe(1);
    harness.nowMs += 60_000;
    expect([await countConsumers(), await countConsumers()]).toEqual([0, 0]);
    expect(harness.cluster().status?.remoteReplicaClusters !== undefined).toBe(isListed);
  },
);

test("the early purge forgets a local replica cluster that has been stopped for the expiry period", async () => {
  const harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ trustedNamespaces: ["west"] });
  const lastTransitionTime = new Date(harness.nowMs).toISOString();
  const conditions = [
    { type: "Available", status: "False", reason: "Stopped", message: "", lastTransitionTime },
  ];
  const spec = { replicaOf: { cluster: "shop", namespace: "retail" } };
  harness.kube.put({
    ...buildSampleCluster(spec, { namespace: "west", uid: "west" }),
    status: { conditions },
  });
  expect((await readEarlyPurge(harness))?.replicaClusters).toEqual({ "replica cluster west/shop": "" });
  harness.nowMs += WEEK_MS;
  expect((await readEarlyPurge(harness))?.replicaClusters).toEqual({});
});
