import { describe, expect, onTestFinished, test, vi } from "vitest";
import { KubeObjectCache } from "../../../lib/kube/cache";
import { KubeObjectApplier, containsDesiredFields } from "../../../lib/kube/apply";
import { reconcileCluster } from "./reconcile";
import { describeWatches } from "../../permissions";
import { listCachedKinds } from "../../watching";
import { CachedReconcileRunner, ReadOnlyReconcile } from "./cachedRun";
import { buildSampleCluster, FakeKube } from "../../../test/kit/controller/fakes";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import type { KubeListPage, KubeListQuery, KubeWatchSource, KubeWatchEvent } from "../../../lib/kube/port";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { isStatusWriteDue } from "../status/throttle";
import { buildClusterLabels } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";

/** A watch source that delivers changes only when the test calls `deliver`. */
class ManualWatchSource implements KubeWatchSource {
  private readonly streams: { query: KubeListQuery; event: (event: KubeWatchEvent) => void }[] = [];
  lists = 0;
  constructor(private readonly kube: FakeKube) {}

  async page(query: KubeListQuery): Promise<KubeListPage> {
    this.lists += 1;
    return { items: this.kube.all(query.kind), resourceVersion: "1" };
  }

  watch(
    query: KubeListQuery,
    _from: string,
    listener: Parameters<KubeWatchSource["watch"]>[2],
  ): Promise<void> {
    listener.onOpen();
    this.streams.push({ query, event: (event) => listener.onEvent(event) });
    return new Promise((resolve) => listener.signal.addEventListener("abort", () => resolve()));
  }

  /** Sends an event for every current object. */
  deliver(): void {
    for (const { query, event } of this.streams)
      this.kube.all(query.kind).forEach((object) => event({ type: "MODIFIED", object }));
  }
}

async function startCachedController(harness = new ClusterTestHarness()) {
  const watched = new ManualWatchSource(harness.kube);
  const cache = new KubeObjectCache(watched, [], {
    hooks: { onChange: () => undefined, onError: () => undefined },
    kinds: listCachedKinds(describeWatches()),
    notifyOnlyQueries: [],
  });
  cache.start();
  expect(await cache.whenSynced(1_000)).toBe(true);
  const [reconcile, onIdle] = [vi.fn(reconcileCluster), vi.fn()];
  const idleRunner = new CachedReconcileRunner(cache, reconcile, onIdle);
  const requests: string[] = [];
  const kube = new Proxy(harness.kube, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== "function" || !/^(get|list|apply|create|patch|delete)/.test(String(name)))
        return value;
      return (...args: unknown[]) => {
        requests.push(String(name));
        return (value as (...all: unknown[]) => unknown).apply(target, args);
      };
    },
  });
  const applier = new KubeObjectApplier(
    kube,
    () => harness.nowMs,
    (ref) => cache.get(ref),
  );
  harness.dependencies = { ...harness.dependencies, cache, applier };
  const run = async (afterMs = 30_000) => {
    harness.nowMs += afterMs;
    requests.length = 0;
    await idleRunner.run({ ...harness.dependencies, kube }, "retail/shop");
    return [...requests];
  };
  return { harness, watched, cache, run, resting: idleRunner, reconcile, onIdle };
}

async function createIdleCluster(harness = new ClusterTestHarness(), spec: MySQLClusterSpec = {}) {
  await harness.createReadyCluster(spec);
  const controller = await startCachedController(harness);
  await controller.run();
  await controller.run();
  controller.watched.deliver();
  return controller;
}

/** Sets the number of executed transactions on all members. */
function commit({ agents: { members } }: ClusterTestHarness, count: number): void {
  const executed = `0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10:1-${count}`;
  for (const [name, member] of members) members.set(name, { ...member, executed, received: executed });
}

test("makes no API request for an idle cluster", async () => {
  const { run, watched, cache } = await createIdleCluster();
  const lists = watched.lists;
  expect(await run()).toEqual([]);
  expect(await run()).toEqual([]);
  expect(watched.lists).toBe(lists);
  cache.stop();
});

test("updates the recovery window with one request, and only after new commits", async () => {
  const harness = new ArchiveTestHarness();
  await harness.sweep();
  const { run, watched, cache } = await createIdleCluster(harness, { backup: SAMPLE_BACKUP_STORES });
  harness.startPod();
  watched.deliver();
  const committed = async (): Promise<readonly string[]> => {
    const to = new Date(harness.nowMs + 25_000).toISOString();
    harness.reportArchiveState({ from: "2026-11-20T00:00:00Z", to, lastCommit: to });
    watched.deliver();
    return run();
  };
  await committed();
  watched.deliver();
  await run();
  watched.deliver();
  expect(await committed()).toEqual(["patchStatus"]);
  watched.deliver();
  expect(await run()).toEqual([]);
  expect(await committed()).toEqual(["patchStatus"]);
  cache.stop();
});

test("writes volatile values every five minutes, and rereads everything once an hour", async () => {
  const { harness, run, watched, cache } = await createIdleCluster();
  commit(harness, 1_000);
  await run();
  watched.deliver();
  const calls: string[][] = [];
  for (let sweep = 1; sweep <= 120; sweep += 1) {
    commit(harness, 1_000 + sweep);
    calls.push(await run());
    watched.deliver();
  }
  expect(calls.filter((requests) => requests.join() === "patchStatus")).toHaveLength(11);
  expect(calls.filter((requests) => requests.includes("list"))).toHaveLength(1);
  expect(calls.filter((requests) => requests.length === 0)).toHaveLength(108);
  cache.stop();
});

test("does not write volatile values over a version that the watch has not delivered", async () => {
  const { harness, run, cache } = await createIdleCluster();
  harness.applySpec({ instances: 5 });
  commit(harness, 1_000);
  for (let sweep = 1; sweep <= 10; sweep += 1) await run();
  expect(harness.listStatefulSetNames()).toHaveLength(5);
  cache.stop();
});

test("reads from the API server before any write", async () => {
  const { harness, watched, run, cache } = await createIdleCluster();
  harness.applySpec({ instances: 5 });
  expect(await run()).toEqual([]); // The watch has not delivered the change yet.
  watched.deliver();
  const requests = await run();
  expect(requests[0]).toBe("get");
  expect(requests).toContain("list");
  expect(harness.listStatefulSetNames()).toHaveLength(5);
  cache.stop();
});

test("updates the status when an agent's report no longer matches the cache", async () => {
  const { harness, run, cache } = await createIdleCluster();
  // The primary steps down, while the stored status still says Ready.
  harness.agents.updateMember("shop-0", { role: "replica" });
  const requests = await run();
  expect(requests).toContain("patchStatus");
  expect(harness.cluster().status?.phase).not.toBe("Ready");
  cache.stop();
});

test("bypasses the cache when a list returns another version of the cluster", async () => {
  const { harness, resting: idleRunner, run, cache } = await createIdleCluster();
  harness.applySpec({ instances: 5 });
  idleRunner.verify(harness.kube.all("MySQLCluster"), harness.nowMs + 30_000);
  expect(await run()).toContain("patchStatus");
  expect(harness.listStatefulSetNames()).toHaveLength(5);
  cache.stop();
});

test("uses the cache once it has the version that a list returned", async () => {
  const { harness, watched, resting: idleRunner, run, cache } = await createIdleCluster();
  harness.kube.put(harness.cluster());
  idleRunner.verify(harness.kube.all("MySQLCluster"), harness.nowMs + 30_000);
  watched.deliver();
  expect(await run()).toEqual([]);
  cache.stop();
});

test("creates a cluster within its budget of API requests, and makes none for the resulting events", async () => {
  const { harness, watched, run, cache } = await startCachedController();
  const countRequests = async () => {
    watched.deliver();
    return (await run(100)).length;
  };
  harness.kube.put(buildSampleCluster());
  const objects = await countRequests();
  harness.syncStatefulSets();
  const pods = await countRequests();
  harness.simulateHealthyMembers();
  const primary = await countRequests();
  expect(harness.cluster().status?.phase).toBe("Ready");
  // The budget until Ready is 68, of which admission uses four.
  expect(objects + pods + primary).toBeLessThanOrEqual(64);
  expect(await countRequests()).toBeLessThanOrEqual(8); // Annotates the system Secret.
  expect(await countRequests()).toBe(0);
  cache.stop();
});

test.each([
  { lag: "the MySQLCluster is stale", isDelivered: false },
  { lag: "an intent must be sent", isDelivered: true },
])("reads from the API server just after a write if $lag", async ({ isDelivered }) => {
  const { harness, resting: idleRunner, watched, run, cache } = await createIdleCluster();
  const cluster = harness.cluster();
  harness.kube.update(cluster, { status: { image: "outdated" } });
  // This bypass covers only the next reconcile.
  idleRunner.verify(harness.kube.all("MySQLCluster"), harness.nowMs + 25_050);
  expect(await run()).toContain("patchStatus");
  if (isDelivered) {
    watched.deliver();
    expect(await run(100)).toEqual([]);
    harness.dependencies.lastIntentByPod.clear();
  }
  expect(await run(100)).toContain("get");
  cache.stop();
});

test.each([
  ["networking.k8s.io/v1", "NetworkPolicy", resourceNames.networkPolicy("shop")],
  ["apps/v1", "Deployment", resourceNames.binlog("shop")],
  ["apps/v1", "Deployment", resourceNames.link("shop")],
  ["v1", "Service", "shop-obsolete"],
])("deletes an obsolete %s %s %s once the watch reports it", async (apiVersion, kind, name) => {
  const { harness, watched, run, cache } = await createIdleCluster();
  const labels = buildClusterLabels("shop", "service");
  harness.kube.put({ apiVersion, kind, metadata: { name, namespace: "retail", labels } });
  watched.deliver();
  await run();
  expect(harness.listDeleteCalls(kind)).toEqual([`delete ${kind} retail/${name}`]);
  cache.stop();
});

test("keeps the Service of a disabled proxy whose Deployment the watch has not reported", async () => {
  const { harness, watched, run, cache } = await createIdleCluster();
  const labels = buildClusterLabels("shop", "service");
  const metadata = { name: resourceNames.proxy("shop"), namespace: "retail", labels };
  harness.kube.put({ apiVersion: "v1", kind: "Service", metadata });
  watched.deliver();
  harness.kube.put({ apiVersion: "apps/v1", kind: "Deployment", metadata });
  expect(await run()).toContain("list");
  expect(harness.listDeleteCalls("Service")).toEqual([]);
  cache.stop();
});

describe("a cluster that has been idle for minutes", () => {
  const GIB = 2 ** 30;
  const DISK = { freeBytes: 5.05 * GIB, totalBytes: 10 * GIB, ownBytes: 4 * GIB };
  const MEASUREMENTS = { disk: DISK, diskProbe: { fsyncMs: 1 }, writeProbe: { latencyMs: 2 }, lagMs: 3 };

  /** Ends just after a status write, so that the next nine resyncs need no reconcile. */
  async function createSettledCluster(spec: MySQLClusterSpec = {}) {
    const controller = await createIdleCluster(undefined, spec);
    const { harness, watched, run, cache, reconcile } = controller;
    onTestFinished(() => cache.stop());
    for (const name of harness.agents.members.keys()) harness.agents.updateMember(name, MEASUREMENTS);
    const countReconciles = async (resyncs = 1): Promise<number> => {
      reconcile.mockClear();
      for (let resync = 0; resync < resyncs; resync += 1) {
        watched.deliver();
        await run();
      }
      return reconcile.mock.calls.length;
    };
    commit(harness, 1_000);
    await countReconciles(10);
    const { uid } = harness.cluster().metadata;
    while (!isStatusWriteDue({ now: new Date(harness.nowMs), uid })) await countReconciles();
    return { ...controller, countReconciles };
  }

  test("is reconciled every five minutes while only its measurements vary", async () => {
    const { harness, countReconciles, onIdle } = await createSettledCluster();
    onIdle.mockClear();
    const counts = [];
    for (let resync = 1; resync <= 20; resync += 1) {
      commit(harness, 1_000 + resync);
      harness.agents.updateMember("shop-1", {
        lagMs: resync,
        mysqldBytes: GIB + resync,
        diskProbe: { fsyncMs: resync },
        disk: { ...DISK, freeBytes: DISK.freeBytes - resync },
      });
      counts.push(await countReconciles());
    }
    expect(counts.flatMap((count, at) => (count > 0 ? [at + 1] : []))).toEqual([10, 20]);
    expect(onIdle).toHaveBeenCalledTimes(18);
  });

  test.each<[string, Partial<MemberStatus>]>([
    ["a new role", { role: "replica" }],
    ["lag", { lagMs: 1_000 }],
    ["a slow disk", { diskProbe: { fsyncMs: 200, slowForMs: 1 } }],
    ["a failed write", { writeProbe: { error: "read only" } }],
    ["a fuller disk", { disk: { ...DISK, freeBytes: 4.9 * GIB } }],
    ["more data on a shared disk", { disk: { ...DISK, ownBytes: 4.1 * GIB } }],
    ["errant transactions", { errant: "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f11:1" }],
    ["a lost intent", { generation: 0 }],
  ])("is reconciled at the next resync if an agent reports %s", async (_, change) => {
    const { harness, countReconciles } = await createSettledCluster();
    expect(await countReconciles()).toBe(0);
    harness.agents.updateMember("shop-0", change);
    expect(await countReconciles()).toBeGreaterThan(0);
  });

  test("reports an agent that stops responding at the next resync", async () => {
    const { harness, countReconciles } = await createSettledCluster();
    harness.agents.members.delete("shop-2");
    await countReconciles();
    expect(harness.cluster().status?.phase).toBe("Degraded");
  });

  test("is reconciled at every resync for three minutes after a change in a member", async () => {
    const { harness, countReconciles } = await createSettledCluster();
    harness.agents.updateMember("shop-0", { suspendedMs: 500 });
    expect([await countReconciles(7), await countReconciles(2)]).toEqual([7, 0]);
  });

  test("has a changed object repaired at the next resync, even if no event enqueued it", async () => {
    const { harness, countReconciles } = await createSettledCluster();
    const getService = () => harness.kube.find("Service retail/shop-primary")!;
    harness.kube.update(getService(), { spec: { ports: [] } });
    await countReconciles();
    expect(getService()).toHaveProperty("spec.ports.0.port", 3306);
  });

  test("is reconciled at every resync for three minutes after an event", async () => {
    const { resting, countReconciles } = await createSettledCluster();
    resting.idleClusters.forget("retail/shop");
    expect([await countReconciles(7), await countReconciles(2)]).toEqual([7, 0]);
  });

  test("is reconciled at every resync if it has a maintenance window", async () => {
    const windows = [{ schedule: "0 3 * * *", duration: "1h" }];
    const { countReconciles } = await createSettledCluster({ maintenance: { windows } });
    expect(await countReconciles(3)).toBe(3);
  });
});

test("treats changed or missing fields as drift, but not additional ones", () => {
  const wanted = { a: 1, list: [{ x: 1 }], none: {}, gone: null };
  expect(containsDesiredFields({ a: 1, b: 2, list: [{ x: 1, y: 2 }] }, wanted)).toBe(true);
  expect(containsDesiredFields({ a: 2, list: [{ x: 1 }] }, wanted)).toBe(false);
  expect(containsDesiredFields({ a: 1, list: [{ x: 1 }, { x: 2 }] }, wanted)).toBe(false);
  expect(containsDesiredFields({ a: 1, list: [{ x: 1 }], gone: 1 }, wanted)).toBe(false);
  expect(containsDesiredFields(undefined, wanted)).toBe(false);
});

test("reapplies an object only when it has drifted", async () => {
  const kube = new FakeKube();
  let nowMs = 0;
  const applier = new KubeObjectApplier(
    kube,
    () => nowMs,
    () => kube.find("Service n/x"),
  );
  const object = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "x", namespace: "n" },
    spec: { a: 1 },
  };
  const count = async () => {
    nowMs += 30_000;
    kube.calls.length = 0;
    await applier.applyAll([object]);
    return kube.calls.length;
  };
  expect(await count()).toBe(1);
  expect(await count()).toBe(0);
  const stored = kube.find<typeof object>("Service n/x")!;
  kube.put({ ...stored, spec: { a: 2 } } as never);
  expect(await count()).toBe(1);
  expect(await count()).toBe(0);
  const reordered = { ...object, spec: { a: 2, b: 1 } };
  await applier.applyAll([reordered]);
  kube.calls.length = 0;
  const again = { ...reordered, spec: { b: 1, a: 2 } };
  await applier.applyAll([again]);
  expect(kube.calls).toEqual([]);
  // Without Porpoise's marker, the previously applied fields are unknown, so the object is applied again.
  kube.put({ ...object, metadata: { ...object.metadata } });
  expect(await count()).toBe(1);
});

test("a cached reconcile does not log its refused write as a failure", async () => {
  const { harness, cache } = await startCachedController();
  const lines: string[] = [];
  const record = (_: object, message: string) => void lines.push(message);
  const log = { info: record, warn: record, error: record };
  const { dependencies } = new ReadOnlyReconcile({ ...harness.dependencies, log }, cache);
  dependencies.log?.warn({}, "before the write");
  await dependencies.kube
    .apply(buildSampleCluster())
    .catch(() => dependencies.log?.warn({}, "the write failed"));
  expect(lines).toEqual(["before the write"]);
  cache.stop();
});
