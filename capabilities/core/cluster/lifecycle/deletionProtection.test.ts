/** Tests a protected cluster that was deleted while the webhook was down. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../../../api/kinds/mysqlcluster";
import { KubeError } from "../../../../lib/kube/port";
import { buildSampleMemberStatus, buildSampleCluster } from "../../../../test/kit/controller/fakes";
import { tearDownCluster } from "./teardown";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../../test/kit/controller/clusterHarness";

const BLOCKED_MESSAGE =
  "Deletion of shop is blocked because the cluster is protected. It continues to run, and nothing has been removed. Set spec.deletion.protect: false to complete the deletion.";
const PROTECTED: MySQLClusterSpec = { deletion: { protect: true, volumes: "delete" } };
const CLEANUP = "porpoise.dev/cleanup";
const DAY_MS = 86_400_000;

let world: ClusterTestHarness;
beforeEach(() => (world = new ClusterTestHarness()));

/**
 * Simulates a deletion that bypasses admission: Kubernetes marks the object and increments its generation.
 */
function deleteCluster(finalizers: readonly string[] = [CLEANUP]): void {
  const { metadata, ...rest } = world.cluster();
  const deletionTimestamp = new Date(world.nowMs).toISOString();
  const generation = (metadata.generation ?? 1) + 1;
  world.kube.put({ ...rest, metadata: { ...metadata, generation, deletionTimestamp, finalizers } });
  world.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
}

const claim = (instance: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: {
    name: `data-${instance}-0`,
    namespace: "retail",
    labels: { "porpoise.dev/cluster": "shop" },
  },
});

const listRefusedEvents = () =>
  world.kube
    .all("Event")
    .map((event) => event as unknown as Readonly<Record<"reason" | "type" | "count" | "message", unknown>>)
    .filter(({ reason }) => reason === "Refused")
    .map(({ type, count, message }) => ({ type, count, message }));

async function reconcileTimes(times: number): Promise<void> {
  for (let i = 0; i < times; i++) await world.run();
}

describe("a protected cluster that was deleted", () => {
  beforeEach(async () => {
    await world.createReadyCluster(PROTECTED);
    SAMPLE_VOTER_NAMES.forEach((instance) => world.kube.put(claim(instance)));
    deleteCluster();
    world.kube.calls.length = 0;
  });

  test("loses nothing, stays Ready, and reports the remedy in a condition and one event", async () => {
    await reconcileTimes(5);
    expect(world.kube.calls.filter((call) => call.startsWith("delete"))).toEqual([]);
    expect(world.cluster().status?.phase).toBe("Ready");
    expect(world.condition("Ready").status).toBe("True");
    expect(world.condition("Stalled")).toEqual({
      status: "True",
      reason: "Protected",
      message: BLOCKED_MESSAGE,
    });
    expect(listRefusedEvents()).toEqual([{ type: "Warning", count: 1, message: BLOCKED_MESSAGE }]);
  });

  test("causes no writes while idle", async () => {
    await reconcileTimes(2);
    world.kube.calls.length = 0;
    await world.run();
    expect(world.kube.calls).toEqual([]);
  });

  test.each([false, true])("is deleted with its namespace (paused: %s)", async (paused) => {
    world.applySpec({ ...PROTECTED, paused });
    const why = "unable to create new content in namespace retail because it is being terminated";
    world.kube.dryRunCreate = () => Promise.reject(new KubeError(403, "create", why));
    world.kube.all("Pod").forEach(({ metadata }) => world.kube.objects.delete(`Pod retail/${metadata.name}`));
    await reconcileTimes(3);
    expect(world.kube.all("MySQLCluster")).toEqual([]);
  });

  test("stays protected if the API server fails to say whether its namespace is being deleted", async () => {
    world.kube.dryRunCreate = () => Promise.reject(new KubeError(503, "create", "unavailable"));
    await reconcileTimes(2);
    expect(world.condition("Stalled").reason).toBe("Protected");
  });

  test("still has deleted objects recreated and failovers reported", async () => {
    world.kube.objects.delete("StatefulSet retail/shop-1");
    await world.run();
    expect(world.listStatefulSetNames().sort()).toEqual(SAMPLE_VOTER_NAMES);
    world.agents.members.set("shop-0", buildSampleMemberStatus("shop-0", { role: "replica", term: 2 }));
    world.agents.members.set("shop-1", buildSampleMemberStatus("shop-1", { role: "primary", term: 2 }));
    await world.run();
    expect(world.cluster().status).toMatchObject({ primary: "shop-1", term: 2 });
  });

  test("reports another blocker first, without repeating the deletion event", async () => {
    await world.run();
    world.agents.members.clear();
    await world.run();
    const stalled = world.condition("Stalled");
    expect(stalled.reason).toBe("AgentUnreachable");
    expect(stalled.message).toMatch(
      /^No agent is responding.*\. Deletion of shop is blocked because the cluster is protected/,
    );
    world.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await world.run();
    expect(world.condition("Stalled").reason).toBe("Protected");
    expect(listRefusedEvents()).toEqual([{ type: "Warning", count: 1, message: BLOCKED_MESSAGE }]);
  });

  test("reports the blocked deletion while paused", async () => {
    world.applySpec({ ...PROTECTED, paused: true });
    await reconcileTimes(2);
    expect(world.cluster().status?.phase).toBe("Paused");
    expect(world.condition("Stalled")).toMatchObject({ status: "True", reason: "Protected" });
    expect(world.events("Refused")).toEqual([BLOCKED_MESSAGE]);
    expect(world.listStatefulSetNames()).toHaveLength(3);
  });

  test("is torn down, pods before volumes and Secrets, when protection is turned off days later", async () => {
    await world.run();
    world.nowMs += 3 * DAY_MS;
    world.applySpec({ deletion: { protect: false, volumes: "delete" } });
    expect(await world.run()).toEqual({ requeueAfterMs: 1_000 });
    expect(world.cluster().status?.phase).toBe("Deleting");
    expect(world.condition("Stalled").status).toBe("False");
    expect(world.listStatefulSetNames()).toEqual([]);
    await world.run(); // The pods still exist, so nothing else may be deleted yet.
    expect(world.kube.all("PersistentVolumeClaim")).toHaveLength(3);
    world.kube.all("Pod").forEach(({ metadata }) => world.kube.objects.delete(`Pod retail/${metadata.name}`));
    expect(await world.run()).toBeUndefined();
    expect(world.kube.all("MySQLCluster")).toEqual([]);
    expect(world.kube.all("PersistentVolumeClaim")).toEqual([]);
    expect(world.kube.find("Secret retail/shop-system")).toBeUndefined();
  });
});

test("stops the teardown and resumes the cluster when protection is turned on again", async () => {
  await world.createReadyCluster(PROTECTED);
  deleteCluster();
  world.applySpec({ deletion: { protect: false, volumes: "delete" } });
  await world.run();
  expect(world.listStatefulSetNames()).toEqual([]);
  world.applySpec(PROTECTED);
  world.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await reconcileTimes(2);
  expect(world.listStatefulSetNames()).toHaveLength(3);
  expect(world.cluster().status?.phase).toBe("Ready");
});

describe("the garbage collector", () => {
  test("cannot delete volumes and password Secrets until protection is turned off", async () => {
    await world.createReadyCluster(PROTECTED);
    const held = () => [
      world.kube.find<MySQLCluster>("Secret retail/shop-system")?.metadata,
      world.kube.find("StatefulSet retail/shop-0"),
    ];
    const policy = (whenDeleted: string) => ({
      spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } },
    });
    expect(held()).toMatchObject([{ ownerReferences: [] }, policy("Retain")]);
    world.applySpec({ deletion: { volumes: "delete" } });
    await world.run();
    expect(held()).toMatchObject([{ ownerReferences: [{ kind: "MySQLCluster" }] }, policy("Delete")]);
  });

  test("has its foreground deletion cancelled before the deleted objects are recreated", async () => {
    await world.createReadyCluster(PROTECTED);
    deleteCluster([CLEANUP, "foregroundDeletion"]);
    world.kube.objects.delete("StatefulSet retail/shop-2");
    expect(await world.run()).toEqual({ requeueAfterMs: 100 });
    expect(world.cluster().metadata.finalizers).toEqual([CLEANUP]);
    expect(world.listStatefulSetNames()).toHaveLength(2);
    await world.run();
    expect(world.listStatefulSetNames()).toHaveLength(3);
  });
});

test("ignores a deleted cluster that lacks Porpoise's finalizer", async () => {
  const deletionTimestamp = "2026-11-21T12:00:00Z";
  world.kube.put(buildSampleCluster(PROTECTED, { deletionTimestamp, finalizers: ["example.com/other"] }));
  expect(await world.run()).toBeUndefined();
  expect(world.listStatefulSetNames()).toEqual([]);
  expect(world.cluster().metadata.finalizers).toEqual(["example.com/other"]);
});

test("refuses to tear down a protected cluster even when called directly", async () => {
  await world.createReadyCluster(PROTECTED);
  deleteCluster();
  const cluster = buildSampleCluster(PROTECTED, world.cluster().metadata);
  expect(await tearDownCluster(world.kube, cluster, new Date(world.nowMs))).toBe(true);
  expect(world.listStatefulSetNames()).toHaveLength(3);
  expect(world.cluster().metadata.finalizers).toEqual([CLEANUP]);
});
