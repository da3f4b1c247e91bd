/** Tests scaling, quorum recovery and lost members with full reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleMemberStatus } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;

beforeEach(() => {
  harness = new ClusterTestHarness();
});

describe("scale out", () => {
  test("creates the StatefulSets immediately, and reports Scaling until the new instances are voters", async () => {
    await harness.createReadyCluster();
    await harness.reconcileSpec({ instances: 5 });
    expect(harness.listStatefulSetNames()).toEqual([...SAMPLE_VOTER_NAMES, "shop-3", "shop-4"]);
    harness.syncStatefulSets();
    const membership = {
      kind: "add" as const,
      member: "shop-3.1",
      stage: "holding",
      since: "2026-11-21T12:00:00Z",
      waitsFor: "shop-3 to hold all that was committed",
    };
    harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { waitsFor: "a replica" });
    await harness.reconcile();
    expect(harness.condition("Reconciling").message).toBe(
      "Adding shop-3: waiting for a replica. Adding shop-4: waiting for a replica.",
    );
    harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { membership });
    await harness.reconcile();
    expect(harness.cluster().status).toMatchObject({ phase: "Updating", instances: 5 });
    expect(harness.condition("Reconciling")).toEqual({
      status: "True",
      reason: "Scaling",
      message:
        "Adding shop-3: waiting for shop-3 to hold all that was committed. Adding shop-4: waiting for the membership change of shop-3 to complete.",
    });
    harness.simulateHealthyMembers([...SAMPLE_VOTER_NAMES, "shop-3", "shop-4"]);
    await harness.reconcile();
    expect(harness.cluster().status).toMatchObject({ phase: "Ready", ready: "5/5" });
  });

  test("sends the desired members and their roles to the agents", async () => {
    const readReplicas = [{ name: "hourago", delay: "1h" }];
    await harness.createReadyCluster({ instances: 2, witness: {}, readReplicas }, [
      "shop-0",
      "shop-1",
      "shop-witness",
    ]);
    expect([...harness.agents.intents.values()][0]?.at(-1)?.members).toEqual([
      { name: "shop-0", role: "voter" },
      { name: "shop-1", role: "voter" },
      { name: "shop-witness", role: "witness" },
      { name: "shop-hourago-0", role: "learner", pool: "hourago", delayMs: 3_600_000 },
    ]);
  });

  test("does not take over a StatefulSet that belongs to another cluster", async () => {
    const labels = { "porpoise.dev/cluster": "shop-eu" };
    const metadata = { name: "shop-eu-0", namespace: "retail", labels };
    harness.kube.put({ apiVersion: "apps/v1", kind: "StatefulSet", metadata });
    await harness.createCluster({ readReplicas: [{ name: "eu" }] });
    expect(harness.condition("Stalled").message).toContain(
      "StatefulSet retail/shop-eu-0 belongs to cluster shop-eu",
    );
    expect(harness.kube.find("StatefulSet retail/shop-eu-0")?.metadata).toMatchObject({ labels });
    expect(harness.listStatefulSetNames()).toEqual(expect.arrayContaining(SAMPLE_VOTER_NAMES));
  });
});

describe("scale in", () => {
  test("removes an instance only after both the leader and the instance know that it is no longer a voter", async () => {
    await harness.createReadyCluster();
    harness.applySpec({ instances: 2 });
    harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { generation: 1 });
    await harness.reconcile();
    expect(harness.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-0 to receive the new member list.",
    );
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-0 to remove shop-2 from the voters.",
    );
    expect(harness.cluster().status?.members?.[2]?.phase).toBe(
      "being removed: waiting for shop-0 to remove shop-2 from the voters",
    );
    harness.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { waitsFor: "enough healthy voters" });
    await harness.reconcile();
    expect(harness.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-0 to remove shop-2 from the voters (waiting for enough healthy voters).",
    );
    harness.simulateHealthyMembers(["shop-0", "shop-1"]);
    harness.agents.members.set(
      "shop-2",
      buildSampleMemberStatus("shop-2", {
        ...harness.agents.members.get("shop-0"),
        ...withStaleConfiguration("shop-2"),
      }),
    );
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES); // shop-2 still considers itself a voter.
    expect(harness.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-2 to learn that it is no longer a voter.",
    );
    harness.agents.members.delete("shop-2");
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toEqual(["shop-0", "shop-1"]);
    expect(harness.events("MemberRemoved")).toEqual([
      "Removed shop-2 from the cluster. Its volume data-shop-2-0 is retained.",
    ]);
    expect(harness.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    await harness.reconcile();
    expect(harness.cluster().status).toMatchObject({ phase: "Ready", ready: "2/2", instances: 2 });
  });

  function withStaleConfiguration(name: string): Partial<MemberStatus> {
    const configuration = {
      term: 1,
      version: 0,
      voters: SAMPLE_VOTER_NAMES.map((one) => `${one}.1`),
      witnesses: [],
      k: 1,
    };
    return { name, role: "replica", configuration };
  }

  test("removes no voter while there is no primary", async () => {
    await harness.createReadyCluster();
    harness.applySpec({ instances: 1 });
    harness.agents.members.clear();
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
    expect(harness.cluster().status?.members?.at(-1)?.phase).toBe(
      "being removed: waiting for a primary, which is needed to change the membership",
    );
  });

  test("deletes the volume with storage.scaleIn: delete, but not with deletion.volumes: delete alone", async () => {
    await harness.createReadyCluster({ deletion: { volumes: "delete" } });
    const uid = "set-2";
    const set = harness.kube.find("StatefulSet retail/shop-2")!;
    harness.kube.update(set, { metadata: { uid } });
    const labels = { "porpoise.dev/cluster": "shop" };
    const owned = { name: "data-shop-2-0", namespace: "retail", labels, ownerReferences: [{ uid } as never] };
    harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: owned });
    harness.applySpec({ instances: 2, deletion: { volumes: "delete" } });
    harness.agents.members.delete("shop-2");
    harness.simulateHealthyMembers(["shop-0", "shop-1"]);
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toContain("shop-2"); // Deleting the StatefulSet now would delete its volume.
    harness.kube.put({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...owned, ownerReferences: [] },
    });
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toEqual(["shop-0", "shop-1"]);
    expect(harness.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    harness.applySpec({ instances: 1, storage: { scaleIn: "delete" } });
    harness.kube.put({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...owned, name: "data-shop-1-0", ownerReferences: [] },
    });
    harness.agents.members.delete("shop-1");
    harness.simulateHealthyMembers(["shop-0"]);
    await harness.reconcile();
    expect(harness.listDeleteCalls("PersistentVolumeClaim")).toEqual([
      "delete PersistentVolumeClaim retail/data-shop-1-0",
    ]);
  });

  test("does not add an instance back until its old pod and volume are gone", async () => {
    await harness.createReadyCluster({ storage: { scaleIn: "delete" } });
    const pod = harness.kube.find("Pod retail/shop-2-0")!;
    const ownerReferences = [{ uid: "the set that was removed", controller: true } as never];
    harness.kube.update(pod, { metadata: { ownerReferences } });
    const sentIntents = () =>
      harness.agents.intents.get("shop-0-0.shop-instances.retail.svc")?.at(-1)?.members;
    const claim = (metadata: Partial<KubeObject["metadata"]>) =>
      harness.kube.put({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "data-shop-2-0", namespace: "retail", ...metadata },
      });
    claim({ deletionTimestamp: "2026-11-21T12:00:00Z" });
    await harness.reconcile();
    expect(sentIntents()?.map(({ name }) => name)).toEqual(["shop-0", "shop-1"]);
    claim({}); // Only the StatefulSet was recreated, so the data remains.
    await harness.reconcile();
    expect(sentIntents()?.map(({ name }) => name)).toEqual(SAMPLE_VOTER_NAMES);
    harness.kube.objects.delete("PersistentVolumeClaim retail/data-shop-2-0");
    await harness.reconcile();
    expect(sentIntents()?.map(({ name }) => name)).toEqual(["shop-0", "shop-1"]);
    harness.kube.objects.delete("Pod retail/shop-2-0");
    await harness.reconcile();
    expect(sentIntents()?.map(({ name }) => name)).toEqual(SAMPLE_VOTER_NAMES);
  });

  test("removes a pool immediately, with its Service and EndpointSlice", async () => {
    await harness.createReadyCluster({ readReplicas: [{ name: "reports" }] });
    expect(harness.kube.find("Service retail/shop-reports")).toBeDefined();
    const labels = { "porpoise.dev/cluster": "shop" };
    const slice = { name: "shop-reports", namespace: "retail", labels };
    harness.kube.put({ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata: slice });
    harness.applySpec({});
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
    expect(harness.kube.find("Service retail/shop-reports")).toBeUndefined();
    expect(harness.kube.find("EndpointSlice retail/shop-reports")).toBeUndefined();
  });
});

describe("recovery from quorum loss", () => {
  const NEW = "22222222-2222-4222-8222-222222222222";

  test("adopts the primary's new cluster ID and sends the former ID to the other members", async () => {
    await harness.createReadyCluster();
    const old = harness.cluster().metadata.annotations?.["porpoise.dev/cluster-id"] ?? "";
    harness.agents.members.clear();
    const recovered = { role: "primary" as const, clusterId: NEW, formerClusterIds: [old], term: 9 };
    harness.agents.members.set("shop-1", buildSampleMemberStatus("shop-1", recovered));
    harness.agents.members.set("shop-2", buildSampleMemberStatus("shop-2", { clusterId: old, ready: false }));
    await harness.reconcile();
    expect(harness.cluster().metadata.annotations).toMatchObject({
      "porpoise.dev/cluster-id": NEW,
      "porpoise.dev/former-cluster-ids": old,
    });
    expect(harness.events("Recovered")[0]).toContain(`the cluster ID changed from ${old} to ${NEW}`);
    await harness.reconcile();
    const sentIntents = [...harness.agents.intents.values()].map((intents) => intents.at(-1));
    expect(sentIntents).toEqual(
      expect.arrayContaining([expect.objectContaining({ clusterId: NEW, formerClusterIds: [old] })]),
    );
    expect(harness.condition("Stalled").status).toBe("False"); // shop-2 is being rebuilt, and is not foreign.
    expect(harness.cluster().status).toMatchObject({
      clusterId: NEW,
      formerClusterIds: [old],
      primary: "shop-1",
    });
    const secret = harness.kube.find("Secret retail/shop-system");
    expect(secret?.metadata.annotations).toMatchObject({
      "porpoise.dev/cluster-id": NEW,
      "porpoise.dev/former-cluster-ids": old,
    });
  });

  test("ignores a new cluster ID from a member that is not the primary", async () => {
    await harness.createReadyCluster();
    const before = harness.cluster().metadata.annotations;
    const claims = { clusterId: NEW, formerClusterIds: [before?.["porpoise.dev/cluster-id"] ?? ""] };
    harness.agents.members.set("shop-2", buildSampleMemberStatus("shop-2", { ...claims, role: "replica" }));
    await harness.reconcile();
    expect(harness.cluster().metadata.annotations).toEqual(before);
    expect(harness.condition("Stalled").reason).toBe("ForeignVolumes");
  });
});

test("advises deleting all volumes of a lost member", async () => {
  await harness.createReadyCluster();
  const extra = [{ name: "volume0", size: "1Gi", mountPath: "/logs" }];
  harness.applySpec({ ...harness.cluster().spec, storage: { size: "10Gi", extra } });
  harness.agents.members.delete("shop-2");
  await harness.reconcile();
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(harness.cluster().status?.nextStep?.command).toBe(
    "kubectl delete pvc data-shop-2-0 volume0-shop-2-0 -n retail --wait=false --ignore-not-found; kubectl delete pod shop-2-0 -n retail --force",
  );
});

test("reports how long a member has been unresponsive, and how to replace it", async () => {
  await harness.createReadyCluster();
  harness.agents.members.delete("shop-2");
  await harness.reconcile();
  const shop2 = () => harness.cluster().status?.members?.find(({ name }) => name === "shop-2");
  expect(shop2()?.silentSince).toBe(new Date(harness.nowMs).toISOString().replace(".000", ""));
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(shop2()?.phase).toBe("unresponsive for 10m");
  expect(harness.condition("Replicating").message).toContain("kubectl delete pvc data-shop-2-0");
  // Without a primary, the unresponsive member may hold the only copy of some commits.
  harness.agents.members.delete("shop-1");
  harness.agents.members.delete("shop-0");
  await harness.reconcile();
  expect(shop2()?.phase).toMatch(/^unresponsive for 10m\. Do not delete its volume/);
  expect(JSON.stringify(harness.cluster().status)).not.toContain("kubectl delete pvc");
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(shop2()?.silentSince).toBeUndefined();
});
