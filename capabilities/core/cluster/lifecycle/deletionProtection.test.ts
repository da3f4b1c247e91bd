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

let harness: ClusterTestHarness;
beforeEach(() => (harness = new ClusterTestHarness()));

/**
 * Simulates a deletion that bypasses admission: Kubernetes marks the object and increments its generation.
 */
function deleteCluster(finalizers: readonly string[] = [CLEANUP]): void {
  const { metadata, ...rest } = harness.cluster();
  const deletionTimestamp = new Date(harness.nowMs).toISOString();
  const generation = (metadata.generation ?? 1) + 1;
  harness.kube.put({ ...rest, metadata: { ...metadata, generation, deletionTimestamp, finalizers } });
  harness.simulateHealthyMembers();
}

const claim = (instance: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: `data-${instance}-0`, namespace: "retail", labels: { "porpoise.dev/cluster": "shop" } },
});

const listRefusedEvents = () =>
  harness.kube
    .all("Event")
    .map((event) => event as unknown as Readonly<Record<"reason" | "type" | "count" | "message", unknown>>)
    .filter(({ reason }) => reason === "Refused")
    .map(({ type, count, message }) => ({ type, count, message }));

describe("a protected cluster that was deleted", () => {
  beforeEach(async () => {
    await harness.createReadyCluster(PROTECTED);
    SAMPLE_VOTER_NAMES.forEach((instance) => harness.kube.put(claim(instance)));
    deleteCluster();
    harness.kube.calls.length = 0;
  });

  test("loses nothing, stays Ready, and reports the remedy in a condition and one event", async () => {
    await harness.reconcileTimes(5);
    expect(harness.kube.calls.filter((call) => call.startsWith("delete"))).toEqual([]);
    expect(harness.cluster().status?.phase).toBe("Ready");
    expect(harness.condition("Ready").status).toBe("True");
    expect(harness.condition("Stalled")).toEqual({
      status: "True",
      reason: "Protected",
      message: BLOCKED_MESSAGE,
    });
    expect(listRefusedEvents()).toEqual([{ type: "Warning", count: 1, message: BLOCKED_MESSAGE }]);
  });

  test("causes no writes while idle", async () => {
    await harness.reconcileTimes(2);
    harness.kube.calls.length = 0;
    await harness.reconcile();
    expect(harness.kube.calls).toEqual([]);
  });

  test.each([false, true])("is deleted with its namespace (paused: %s)", async (paused) => {
    harness.applySpec({ ...PROTECTED, paused });
    const reason = "unable to create new content in namespace retail because it is being terminated";
    harness.kube.dryRunCreate = () => Promise.reject(new KubeError(403, "create", reason));
    harness.kube
      .all("Pod")
      .forEach(({ metadata }) => harness.kube.objects.delete(`Pod retail/${metadata.name}`));
    await harness.reconcileTimes(3);
    expect(harness.kube.all("MySQLCluster")).toEqual([]);
  });

  test("stays protected if the API server fails to say whether its namespace is being deleted", async () => {
    harness.kube.dryRunCreate = () => Promise.reject(new KubeError(503, "create", "unavailable"));
    await harness.reconcileTimes(2);
    expect(harness.condition("Stalled").reason).toBe("Protected");
  });

  test("still has deleted objects recreated and failovers reported", async () => {
    harness.kube.objects.delete("StatefulSet retail/shop-1");
    await harness.reconcile();
    expect(harness.listStatefulSetNames().sort()).toEqual(SAMPLE_VOTER_NAMES);
    harness.agents.members.set("shop-0", buildSampleMemberStatus("shop-0", { role: "replica", term: 2 }));
    harness.agents.members.set("shop-1", buildSampleMemberStatus("shop-1", { role: "primary", term: 2 }));
    await harness.reconcile();
    expect(harness.cluster().status).toMatchObject({ primary: "shop-1", term: 2 });
  });

  test("reports another blocker first, without repeating the deletion event", async () => {
    await harness.reconcile();
    harness.agents.members.clear();
    await harness.reconcile();
    const stalled = harness.condition("Stalled");
    expect(stalled.reason).toBe("AgentUnreachable");
    expect(stalled.message).toMatch(
      /^No agent is responding.*\. Deletion of shop is blocked because the cluster is protected/,
    );
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.condition("Stalled").reason).toBe("Protected");
    expect(listRefusedEvents()).toEqual([{ type: "Warning", count: 1, message: BLOCKED_MESSAGE }]);
  });

  test("reports the blocked deletion while paused", async () => {
    harness.applySpec({ ...PROTECTED, paused: true });
    await harness.reconcileTimes(2);
    expect(harness.cluster().status?.phase).toBe("Paused");
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "Protected" });
    expect(harness.events("Refused")).toEqual([BLOCKED_MESSAGE]);
    expect(harness.listStatefulSetNames()).toHaveLength(3);
  });

  test("is torn down, pods before volumes and Secrets, when protection is turned off days later", async () => {
    await harness.reconcile();
    harness.nowMs += 3 * DAY_MS;
    harness.applySpec({ deletion: { protect: false, volumes: "delete" } });
    expect(await harness.reconcile()).toEqual({ requeueAfterMs: 1_000 });
    expect(harness.cluster().status?.phase).toBe("Deleting");
    expect(harness.condition("Stalled").status).toBe("False");
    expect(harness.listStatefulSetNames()).toEqual([]);
    await harness.reconcile(); // The pods still exist, so nothing else may be deleted yet.
    expect(harness.kube.all("PersistentVolumeClaim")).toHaveLength(3);
    harness.kube
      .all("Pod")
      .forEach(({ metadata }) => harness.kube.objects.delete(`Pod retail/${metadata.name}`));
    expect(await harness.reconcile()).toBeUndefined();
    expect(harness.kube.all("MySQLCluster")).toEqual([]);
    expect(harness.kube.all("PersistentVolumeClaim")).toEqual([]);
    expect(harness.kube.find("Secret retail/shop-system")).toBeUndefined();
  });
});

test("stops the teardown and resumes the cluster when protection is turned on again", async () => {
  await harness.createReadyCluster(PROTECTED);
  deleteCluster();
  await harness.reconcileSpec({ deletion: { protect: false, volumes: "delete" } });
  expect(harness.listStatefulSetNames()).toEqual([]);
  harness.applySpec(PROTECTED);
  harness.simulateHealthyMembers();
  await harness.reconcileTimes(2);
  expect(harness.listStatefulSetNames()).toHaveLength(3);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

describe("the garbage collector", () => {
  test("cannot delete volumes and password Secrets until protection is turned off", async () => {
    await harness.createReadyCluster(PROTECTED);
    const held = () => [
      harness.kube.find<MySQLCluster>("Secret retail/shop-system")?.metadata,
      harness.kube.find("StatefulSet retail/shop-0"),
    ];
    const policy = (whenDeleted: string) => ({
      spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } },
    });
    expect(held()).toMatchObject([{ ownerReferences: [] }, policy("Retain")]);
    await harness.reconcileSpec({ deletion: { volumes: "delete" } });
    expect(held()).toMatchObject([{ ownerReferences: [{ kind: "MySQLCluster" }] }, policy("Delete")]);
  });

  test("has its foreground deletion cancelled before the deleted objects are recreated", async () => {
    await harness.createReadyCluster(PROTECTED);
    deleteCluster([CLEANUP, "foregroundDeletion"]);
    harness.kube.objects.delete("StatefulSet retail/shop-2");
    expect(await harness.reconcile()).toEqual({ requeueAfterMs: 100 });
    expect(harness.cluster().metadata.finalizers).toEqual([CLEANUP]);
    expect(harness.listStatefulSetNames()).toHaveLength(2);
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toHaveLength(3);
  });
});

test("ignores a deleted cluster that lacks Porpoise's finalizer", async () => {
  const deletionTimestamp = "2026-11-21T12:00:00Z";
  harness.kube.put(buildSampleCluster(PROTECTED, { deletionTimestamp, finalizers: ["example.com/other"] }));
  expect(await harness.reconcile()).toBeUndefined();
  expect(harness.listStatefulSetNames()).toEqual([]);
  expect(harness.cluster().metadata.finalizers).toEqual(["example.com/other"]);
});

test("refuses to tear down a protected cluster even when called directly", async () => {
  await harness.createReadyCluster(PROTECTED);
  deleteCluster();
  const cluster = buildSampleCluster(PROTECTED, harness.cluster().metadata);
  expect(await tearDownCluster(harness.kube, cluster, new Date(harness.nowMs))).toBe(true);
  expect(harness.listStatefulSetNames()).toHaveLength(3);
  expect(harness.cluster().metadata.finalizers).toEqual([CLEANUP]);
});
