/**
 * Tests full reconciles with `spec.storage.emptyDir`, where each recreated pod is a new member without data
 * or a vote.
 */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { StatefulSet } from "../../../lib/kube/objects";
import { buildSamplePrimarySlice, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { VolumeTestHarness } from "../../../test/kit/controller/volumeHarness";
import { holdsEmptyDirData, computeEmptyDirMaxUnavailable } from "./emptyDirStorage";

const IN_PODS: MySQLClusterSpec = { storage: { emptyDir: {} } };
const RESTARTING: MySQLClusterSpec = { ...IN_PODS, config: { innodb_page_cleaners: 2 } };

class PlayedPods extends VolumeTestHarness {
  /** Every member whose pod is gone has lost its data. */
  override listInstancesWithDeletedVolume(): readonly string[] {
    return this.listInstancesWithoutPod();
  }

  budget(): unknown {
    return this.kube.find<{ spec: { minAvailable: number } } & StatefulSet>("PodDisruptionBudget retail/shop")
      ?.spec.minAvailable;
  }

  async runs(count = 5): Promise<void> {
    for (let i = 0; i < count; i++) await this.run();
  }

  /** Makes a member unresponsive, so that the leader counts two of three voters. */
  lose(name: string): void {
    const leader = this.agents.members.get(this.leader)!;
    this.agents.members.set(this.leader, { ...leader, quorum: { ...leader.quorum!, alive: 2 } });
    this.agents.members.delete(name);
  }
}

let w: PlayedPods;
beforeEach(() => {
  w = new PlayedPods();
});

describe("an emptyDir cluster of three", () => {
  beforeEach(() => w.createReadyCluster(IN_PODS));

  test("has no volume claims, and reports healthy storage", async () => {
    await w.runs(2);
    expect(w.kube.all("PersistentVolumeClaim")).toEqual([]);
    const [set] = w.kube.all("StatefulSet") as StatefulSet[];
    expect(set?.spec).not.toHaveProperty("volumeClaimTemplates");
    expect(set?.spec?.template.spec?.volumes).toContainEqual({ name: "data", emptyDir: {} });
    expect(w.condition("StorageHealthy")).toMatchObject({ status: "True" });
    expect(w.cluster().status).toMatchObject({ phase: "Ready", volumes: [] });
    expect(w.condition("FaultTolerant").message).toMatch(
      /can tolerate 1 failure\. The data is in emptyDir volumes and may be lost if 2 pods are deleted at the same time\.$/,
    );
  });

  test("restarts one pod at a time, with a switchover before the primary", async () => {
    w.applySpec(RESTARTING);
    w.refreshMemberStatuses();
    expect(await w.settle()).toEqual([
      ...["delete Pod retail/shop-2-0", "delete Pod retail/shop-1-0"],
      ...["transfer shop-0", "delete Pod retail/shop-0-0"],
    ]);
    expect(w.cluster().status?.phase).toBe("Ready");
  });

  test("blocks restarts and drains while a member is unavailable", async () => {
    await w.runs(2);
    expect(w.budget()).toBe(2);
    w.applySpec(RESTARTING);
    w.refreshMemberStatuses();
    w.lose("shop-2");
    await w.runs();
    expect(w.listInstancesWithoutPod()).toEqual([]);
    expect(w.budget()).toBe(3);
    w.refreshMemberStatuses();
    await w.run();
  });

  test("keeps its pods despite a stop request that bypassed admission", async () => {
    w.applySpec({ ...IN_PODS, stopped: true });
    w.refreshMemberStatuses();
    await w.runs();
    expect(w.listInstancesWithoutPod()).toEqual([]);
    expect(w.condition("Reconciling").message).toContain(
      "stopping would lose the data, which is in emptyDir volumes",
    );
  });

  test("deletes an instance's data on scale-in", async () => {
    w.applySpec({ ...IN_PODS, instances: 2 });
    w.simulateHealthyMembers(["shop-0", "shop-1"]);
    w.agents.members.delete("shop-2");
    await w.run();
    expect(w.listStatefulSetNames()).toEqual(["shop-0", "shop-1"]);
    const message = "Removed shop-2 from the cluster. Its data is deleted with its pod.";
    expect(w.events("MemberRemoved")).toEqual([message]);
  });

  test("rebuilds an instance by replacing its pod", async () => {
    w.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
    await w.run();
    expect(w.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
    expect(w.listDeleteCalls("Pod")).toEqual(["delete Pod retail/shop-2-0"]);
    w.recreatePods();
    await w.runs(3);
    expect(w.status("act")).toMatchObject({ phase: "Succeeded" });
    expect(w.listDeleteCalls("Pod")).toHaveLength(1);
  });

  test("reports DataLost with a remedy, instead of bootstrapping again, when all pods are lost", async () => {
    for (const name of SAMPLE_VOTER_NAMES) {
      const found = w.agents.members.get(name)!;
      const { configuration: _, quorum: __, ...blank } = { ...found, memberId: `${name}.9`, term: 0 };
      w.agents.members.set(name, { ...blank, role: "unknown", ready: false });
    }
    await w.runs(2);
    expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "DataLost" });
    expect(w.condition("Stalled").message).toContain("delete shop and recreate it");
    expect(w.agents.intents.get("shop-0-0.shop-instances.retail.svc")?.at(-1)?.initialised).toBe(true);
  });
});

test("does not create an emptyDir cluster while volumes of a previous cluster with that name exist", async () => {
  w.kube.put(buildSampleCluster(IN_PODS));
  const metadata = { name: "data-shop-1-0", namespace: "retail" };
  w.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  await w.runs(2);
  expect(w.listStatefulSetNames()).toEqual([]);
  expect(w.condition("Stalled").message).toBe(
    "spec.storage.emptyDir: volumes of a previous cluster named shop still exist: data-shop-1-0. Choose another name, or delete the volumes.",
  );
  w.kube.objects.delete("PersistentVolumeClaim retail/data-shop-1-0");
  await w.run();
  expect(w.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
});

test("does not repeat a bootstrap that happened while the controller was down", async () => {
  w.kube.put(buildSampleCluster(IN_PODS));
  await w.run();
  w.syncStatefulSets();
  const id = w.cluster().metadata.annotations?.["porpoise.dev/cluster-id"] ?? "";
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES, { role: "unknown" });
  const slice = buildSamplePrimarySlice();
  const annotations = { ...slice.metadata.annotations, "porpoise.dev/cluster-id": id };
  w.kube.put({ ...slice, metadata: { ...slice.metadata, annotations } });
  await w.run();
  expect(w.agents.intents.get("shop-0-0.shop-instances.retail.svc")?.at(-1)?.initialised).toBe(true);
});

test.each<[string, MySQLClusterSpec]>([
  ["one instance", { instances: 1 }],
  ["two without a witness", { instances: 2 }],
])("blocks restarts and drains of an emptyDir cluster with %s", async (_, size) => {
  await w.createReadyCluster({ ...IN_PODS, ...size }, SAMPLE_VOTER_NAMES.slice(0, size.instances));
  w.applySpec({ ...RESTARTING, ...size });
  w.refreshMemberStatuses();
  await w.runs();
  expect(w.listInstancesWithoutPod()).toEqual([]);
  expect(w.cluster().status?.rollout?.waitingFor).toMatch(
    /^manual intervention: .*Set spec\.instances: 3 until the change is complete$/,
  );
  expect(w.budget()).toBe(size.instances);
});

test.each([
  { name: "all voters are healthy", quorum: [3, 3], voters: 3, most: 1, spared: 1 },
  { name: "the spec allows more than one", quorum: [5, 5], voters: 5, most: 2, spared: 1 },
  { name: "the spec allows none", quorum: [3, 3], voters: 3, most: 0, spared: 0 },
  { name: "a voter is unresponsive", quorum: [3, 2], voters: 3, most: 1, spared: 0 },
  { name: "an instance is not a voter yet", quorum: [2, 2], voters: 3, most: 1, spared: 0 },
  { name: "there is one instance", quorum: [1, 1], voters: 1, most: 1, spared: 0 },
  { name: "the quorum is unknown", quorum: undefined, voters: 3, most: 1, spared: 0 },
])("lets a drain evict $spared emptyDir pods when $name", ({ quorum, voters, most, spared }) => {
  const { spec } = buildSampleCluster({ ...IN_PODS, pdb: { maxUnavailable: most } });
  const status = quorum && { quorum: { voters: quorum[0], alive: quorum[1] } };
  expect(computeEmptyDirMaxUnavailable({ spec, ...(status && { status }) }, voters)).toBe(spared);
});

test.each([
  { name: "a running pod", spec: IN_PODS, holds: true },
  { name: "a pod that never started", spec: IN_PODS, phase: "Pending" },
  { name: "an uninitialised cluster", spec: IN_PODS, initialised: false },
  { name: "persistent storage", spec: {} },
])(
  "decides whether a pod holds emptyDir data for $name",
  ({ spec, phase = "Running", initialised = true, holds = false }) => {
    expect(
      holdsEmptyDirData({ cluster: buildSampleCluster(spec), initialised }, { phase, terminating: false }),
    ).toBe(holds);
  },
);
