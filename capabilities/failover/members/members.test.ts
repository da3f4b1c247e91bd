/** Tests scaling, quorum recovery and lost members with full reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleMemberStatus, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let w: ClusterTestHarness;

beforeEach(() => {
  w = new ClusterTestHarness();
});

describe("scale out", () => {
  test("creates the StatefulSets immediately, and reports Scaling until the new instances are voters", async () => {
    await w.createReadyCluster();
    w.applySpec({ instances: 5 });
    await w.run();
    expect(w.listStatefulSetNames()).toEqual([...SAMPLE_VOTER_NAMES, "shop-3", "shop-4"]);
    w.syncStatefulSets();
    const membership = {
      kind: "add" as const,
      member: "shop-3.1",
      stage: "holding",
      since: "2026-11-21T12:00:00Z",
      waitsFor: "shop-3 to hold all that was committed",
    };
    // Agents up to 0.3.0 send a complete clause.
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, {
      safetyLevel: undefined,
      waitsFor: "shop-3, shop-4 must follow first",
    });
    await w.run();
    expect(w.condition("Reconciling").message).toBe(
      "Adding shop-3: shop-3, shop-4 must follow first. Adding shop-4: shop-3, shop-4 must follow first.",
    );
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { membership });
    await w.run();
    expect(w.cluster().status).toMatchObject({ phase: "Updating", instances: 5 });
    expect(w.condition("Reconciling")).toEqual({
      status: "True",
      reason: "Scaling",
      message:
        "Adding shop-3: waiting for shop-3 to hold all that was committed. Adding shop-4: waiting for the membership change of shop-3 to complete.",
    });
    w.simulateHealthyMembers([...SAMPLE_VOTER_NAMES, "shop-3", "shop-4"]);
    await w.run();
    expect(w.cluster().status).toMatchObject({ phase: "Ready", ready: "5/5" });
  });

  test("sends the desired members and their roles to the agents", async () => {
    const readReplicas = [{ name: "hourago", delay: "1h" }];
    await w.createReadyCluster({ instances: 2, witness: {}, readReplicas }, [
      "shop-0",
      "shop-1",
      "shop-witness",
    ]);
    expect([...w.agents.intents.values()][0]?.at(-1)?.members).toEqual([
      { name: "shop-0", role: "voter" },
      { name: "shop-1", role: "voter" },
      { name: "shop-witness", role: "witness" },
      { name: "shop-hourago-0", role: "learner", pool: "hourago", delayMs: 3_600_000 },
    ]);
  });

  test("does not take over a StatefulSet that belongs to another cluster", async () => {
    const labels = { "porpoise.dev/cluster": "shop-eu" };
    const metadata = { name: "shop-eu-0", namespace: "retail", labels };
    w.kube.put({ apiVersion: "apps/v1", kind: "StatefulSet", metadata });
    w.kube.put(buildSampleCluster({ readReplicas: [{ name: "eu" }] }));
    await w.run();
    expect(w.condition("Stalled").message).toContain(
      "StatefulSet retail/shop-eu-0 belongs to cluster shop-eu",
    );
    expect(w.kube.find("StatefulSet retail/shop-eu-0")?.metadata).toMatchObject({ labels });
    expect(w.listStatefulSetNames()).toEqual(expect.arrayContaining(SAMPLE_VOTER_NAMES));
  });
});

describe("scale in", () => {
  test("removes an instance only after both the leader and the instance know that it is no longer a voter", async () => {
    await w.createReadyCluster();
    w.applySpec({ instances: 2 });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { generation: 1 });
    await w.run();
    expect(w.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-0 to receive the new member list.",
    );
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-0 to remove shop-2 from the voters.",
    );
    expect(w.cluster().status?.members?.[2]?.phase).toBe(
      "being removed: waiting for shop-0 to remove shop-2 from the voters",
    );
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { waitsFor: "enough healthy voters" });
    await w.run();
    expect(w.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-0 to remove shop-2 from the voters (waiting for enough healthy voters).",
    );
    w.simulateHealthyMembers(["shop-0", "shop-1"]);
    w.agents.members.set(
      "shop-2",
      buildSampleMemberStatus("shop-2", {
        ...w.agents.members.get("shop-0"),
        ...withStaleConfiguration("shop-2"),
      }),
    );
    await w.run();
    expect(w.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES); // shop-2 still considers itself a voter.
    expect(w.condition("Reconciling").message).toBe(
      "Removing shop-2: waiting for shop-2 to learn that it is no longer a voter.",
    );
    w.agents.members.delete("shop-2");
    await w.run();
    expect(w.listStatefulSetNames()).toEqual(["shop-0", "shop-1"]);
    expect(w.events("MemberRemoved")).toEqual([
      "Removed shop-2 from the cluster. Its volume data-shop-2-0 is retained.",
    ]);
    expect(w.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    await w.run();
    expect(w.cluster().status).toMatchObject({ phase: "Ready", ready: "2/2", instances: 2 });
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
    await w.createReadyCluster();
    w.applySpec({ instances: 1 });
    w.agents.members.clear();
    await w.run();
    expect(w.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
    expect(w.cluster().status?.members?.at(-1)?.phase).toBe(
      "being removed: waiting for a primary, which is needed to change the membership",
    );
  });

  test("deletes the volume with storage.scaleIn: delete, but not with deletion.volumes: delete alone", async () => {
    await w.createReadyCluster({ deletion: { volumes: "delete" } });
    const uid = "set-2";
    const set = w.kube.find("StatefulSet retail/shop-2")!;
    w.kube.put({ ...set, metadata: { ...set.metadata, uid } });
    const labels = { "porpoise.dev/cluster": "shop" };
    const owned = { name: "data-shop-2-0", namespace: "retail", labels, ownerReferences: [{ uid } as never] };
    w.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: owned });
    w.applySpec({ instances: 2, deletion: { volumes: "delete" } });
    w.agents.members.delete("shop-2");
    w.simulateHealthyMembers(["shop-0", "shop-1"]);
    await w.run();
    expect(w.listStatefulSetNames()).toContain("shop-2"); // Deleting the StatefulSet now would delete its volume.
    w.kube.put({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...owned, ownerReferences: [] },
    });
    await w.run();
    expect(w.listStatefulSetNames()).toEqual(["shop-0", "shop-1"]);
    expect(w.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    w.applySpec({ instances: 1, storage: { scaleIn: "delete" } });
    w.kube.put({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...owned, name: "data-shop-1-0", ownerReferences: [] },
    });
    w.agents.members.delete("shop-1");
    w.simulateHealthyMembers(["shop-0"]);
    await w.run();
    expect(w.listDeleteCalls("PersistentVolumeClaim")).toEqual([
      "delete PersistentVolumeClaim retail/data-shop-1-0",
    ]);
  });

  test("does not add an instance back until its old pod and volume are gone", async () => {
    await w.createReadyCluster({ storage: { scaleIn: "delete" } });
    const pod = w.kube.find("Pod retail/shop-2-0")!;
    const ownerReferences = [{ uid: "the set that was removed", controller: true } as never];
    w.kube.put({ ...pod, metadata: { ...pod.metadata, ownerReferences } });
    const told = () => w.agents.intents.get("shop-0-0.shop-instances.retail.svc")?.at(-1)?.members;
    const claim = (metadata: Partial<KubeObject["metadata"]>) =>
      w.kube.put({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "data-shop-2-0", namespace: "retail", ...metadata },
      });
    claim({ deletionTimestamp: "2026-11-21T12:00:00Z" });
    await w.run();
    expect(told()?.map(({ name }) => name)).toEqual(["shop-0", "shop-1"]);
    claim({}); // Only the StatefulSet was recreated, so the data remains.
    await w.run();
    expect(told()?.map(({ name }) => name)).toEqual(SAMPLE_VOTER_NAMES);
    w.kube.objects.delete("PersistentVolumeClaim retail/data-shop-2-0");
    await w.run();
    expect(told()?.map(({ name }) => name)).toEqual(["shop-0", "shop-1"]);
    w.kube.objects.delete("Pod retail/shop-2-0");
    await w.run();
    expect(told()?.map(({ name }) => name)).toEqual(SAMPLE_VOTER_NAMES);
  });

  test("removes a pool immediately, with its Service and EndpointSlice", async () => {
    await w.createReadyCluster({ readReplicas: [{ name: "reports" }] });
    expect(w.kube.find("Service retail/shop-reports")).toBeDefined();
    const labels = { "porpoise.dev/cluster": "shop" };
    const slice = { name: "shop-reports", namespace: "retail", labels };
    w.kube.put({ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata: slice });
    w.applySpec({});
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
    expect(w.kube.find("Service retail/shop-reports")).toBeUndefined();
    expect(w.kube.find("EndpointSlice retail/shop-reports")).toBeUndefined();
  });
});

describe("recovery from quorum loss", () => {
  const NEW = "22222222-2222-4222-8222-222222222222";

  test("adopts the primary's new cluster ID and sends the former ID to the other members", async () => {
    await w.createReadyCluster();
    const old = w.cluster().metadata.annotations?.["porpoise.dev/cluster-id"] ?? "";
    w.agents.members.clear();
    const recovered = { role: "primary" as const, clusterId: NEW, formerClusterIds: [old], term: 9 };
    w.agents.members.set("shop-1", buildSampleMemberStatus("shop-1", recovered));
    w.agents.members.set("shop-2", buildSampleMemberStatus("shop-2", { clusterId: old, ready: false }));
    await w.run();
    expect(w.cluster().metadata.annotations).toMatchObject({
      "porpoise.dev/cluster-id": NEW,
      "porpoise.dev/former-cluster-ids": old,
    });
    expect(w.events("Recovered")[0]).toContain(`the cluster ID changed from ${old} to ${NEW}`);
    await w.run();
    const told = [...w.agents.intents.values()].map((intents) => intents.at(-1));
    expect(told).toEqual(
      expect.arrayContaining([expect.objectContaining({ clusterId: NEW, formerClusterIds: [old] })]),
    );
    expect(w.condition("Stalled").status).toBe("False"); // shop-2 is being rebuilt, and is not foreign.
    expect(w.cluster().status).toMatchObject({ clusterId: NEW, formerClusterIds: [old], primary: "shop-1" });
    const secret = w.kube.find("Secret retail/shop-system");
    expect(secret?.metadata.annotations).toMatchObject({
      "porpoise.dev/cluster-id": NEW,
      "porpoise.dev/former-cluster-ids": old,
    });
  });

  test("ignores a new cluster ID from a member that is not the primary", async () => {
    await w.createReadyCluster();
    const before = w.cluster().metadata.annotations;
    const claims = { clusterId: NEW, formerClusterIds: [before?.["porpoise.dev/cluster-id"] ?? ""] };
    w.agents.members.set("shop-2", buildSampleMemberStatus("shop-2", { ...claims, role: "replica" }));
    await w.run();
    expect(w.cluster().metadata.annotations).toEqual(before);
    expect(w.condition("Stalled").reason).toBe("ForeignVolumes");
  });
});

test.each([
  [1, "kubectl delete pvc data-shop-2-0 volume0-shop-2-0 --wait=false; kubectl delete pod shop-2-0 --force"],
  [8, "delete all its volumes, then pod shop-2-0"],
])("advises deleting all volumes of a lost member (extra volumes: %i)", async (count, advice) => {
  await w.createReadyCluster();
  const extra = Array.from({ length: count }, (_, at) => ({
    name: `volume${at}`,
    size: "1Gi",
    mountPath: `/logs/${at}`,
  }));
  w.kube.put({ ...w.cluster(), spec: { ...w.cluster().spec, storage: { size: "10Gi", extra } } } as never);
  w.agents.members.delete("shop-2");
  await w.run();
  w.nowMs += 600_000;
  await w.run();
  expect(w.cluster().status?.members?.find(({ name }) => name === "shop-2")?.phase).toContain(advice);
});

test("reports how long a member has been unresponsive, and how to replace it", async () => {
  await w.createReadyCluster();
  w.agents.members.delete("shop-2");
  await w.run();
  const shop2 = () => w.cluster().status?.members?.find(({ name }) => name === "shop-2");
  expect(shop2()?.silentSince).toBe(new Date(w.nowMs).toISOString().replace(".000", ""));
  w.nowMs += 600_000;
  await w.run();
  expect(shop2()?.phase).toBe(
    "unresponsive for 10m. If it is permanently lost, run: kubectl delete pvc data-shop-2-0 --wait=false; kubectl delete pod shop-2-0 --force",
  );
  expect(w.condition("Replicating").message).toContain("kubectl delete pvc data-shop-2-0");
  // Without a primary, the unresponsive member may hold the only copy of some commits.
  w.agents.members.delete("shop-1");
  w.agents.members.delete("shop-0");
  await w.run();
  expect(shop2()?.phase).toMatch(
    /^unresponsive for 10m\. Bring it back online, and do not delete its volume/,
  );
  expect(JSON.stringify(w.cluster().status)).not.toContain("kubectl delete pvc");
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await w.run();
  expect(shop2()?.silentSince).toBeUndefined();
});
