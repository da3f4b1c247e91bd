/** Tests volume expansion by the spec and by autoGrow through complete reconciles. */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import { FakeKube } from "../../../test/kit/controller/fakes";
import {
  ClusterTestHarness,
  createFakeControllerDependencies,
  SAMPLE_VOTER_NAMES,
} from "../../../test/kit/controller/clusterHarness";

const GI = 2 ** 30;

interface Claim extends KubeObject {
  readonly spec?: { readonly resources: { readonly requests: Readonly<Record<string, string>> } };
}

/** Rejects the expansion of the claims in `rejectedClaims`. */
class RejectingKube extends FakeKube {
  readonly rejectedClaims = new Set<string>();

  override async patch<T extends KubeObject>(ref: KubeObjectRef, change: object) {
    if (this.rejectedClaims.has(ref.name) && "spec" in change)
      throw new KubeError(403, `patch ${ref.name}`, "exceeded quota: storage");
    return super.patch<T>(ref, change);
  }
}

class StorageTestCluster extends ClusterTestHarness {
  override readonly kube = new RejectingKube(() => this.nowMs);

  constructor() {
    super();
    this.dependencies = createFakeControllerDependencies(this.kube, this.agents, () => this.nowMs);
  }

  requestedSizes(): (string | undefined)[] {
    const claims = SAMPLE_VOTER_NAMES.map((name) => `PersistentVolumeClaim retail/data-${name}-0`);
    return claims.map((key) => this.kube.find<Claim>(key)?.spec?.resources.requests["storage"]);
  }

  /** Sets the disk usage that each member reports, in GiB. */
  fill(used: Readonly<Record<string, number>>, total = 10): void {
    for (const [name, bytes] of Object.entries(used)) {
      const member = this.agents.members.get(name);
      const disk = { totalBytes: total * GI, freeBytes: (total - bytes) * GI };
      if (member) this.agents.members.set(name, { ...member, disk });
    }
  }

  /** Leaves the cluster without a primary or any ready member. */
  stopAllMembers(): void {
    this.agents.updateAllMembers({ role: "replica", ready: false, mysqld: "down" });
  }

  volumes() {
    return this.cluster().status?.volumes?.map(({ instance, has, wanted, waitsFor }) =>
      [instance, has, wanted, ...(waitsFor === undefined ? [] : [waitsFor])].join(" "),
    );
  }
}

const startCluster = async (spec: MySQLClusterSpec = {}): Promise<StorageTestCluster> => {
  const made = new StorageTestCluster();
  await made.createReadyCluster(spec);
  return made;
};

describe("expansion by spec.storage.size", () => {
  test("expands all volumes online without restarting pods, and reports progress", async () => {
    const harness = await startCluster();
    harness.applySpec({ storage: { size: "20Gi" } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.requestedSizes()).toEqual(["20Gi", "20Gi", "20Gi"]);
    expect(harness.volumes()?.[2]).toBe("shop-2 10Gi 20Gi the storage driver to expand the volume");
    expect(harness.condition("Reconciling")).toMatchObject({ status: "True", reason: "Growing" });
    expect(harness.cluster().status?.pending).toHaveLength(3);
    harness.expandVolumes();
    await harness.reconcile();
    expect(harness.volumes()).toEqual(["shop-0 20Gi 20Gi", "shop-1 20Gi 20Gi", "shop-2 20Gi 20Gi"]);
    expect(harness.events("VolumeGrown")).toContain("The volume of shop-2 was expanded from 10Gi to 20Gi.");
    expect(harness.condition("Reconciling").status).toBe("False");
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
  });

  test("reports a rejected expansion and still expands the other volumes", async () => {
    const harness = await startCluster();
    harness.kube.rejectedClaims.add("data-shop-1-0");
    harness.applySpec({ storage: { size: "20Gi" } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.requestedSizes()).toEqual(["20Gi", "10Gi", "20Gi"]);
    harness.expandVolumes();
    await harness.reconcile();
    expect(harness.condition("StorageHealthy")).toMatchObject({ status: "False", reason: "GrowFailed" });
    expect(harness.condition("StorageHealthy").message).toContain("exceeded quota: storage");
    expect(harness.condition("Reconciling").message).toContain("Volumes up to date: 2 of 3.");
    harness.kube.rejectedClaims.clear();
    await harness.reconcile();
    expect(harness.requestedSizes()[1]).toBe("20Gi");
  });

  test("expands the volume of an instance whose agent is unresponsive", async () => {
    const harness = await startCluster();
    harness.applySpec({ storage: { size: "20Gi" } });
    harness.simulateHealthyMembers();
    harness.agents.members.delete("shop-2");
    await harness.reconcile();
    expect(harness.requestedSizes()).toEqual(["20Gi", "20Gi", "20Gi"]);
  });

  test("leaves a manually expanded volume unchanged", async () => {
    const harness = await startCluster();
    const name = "data-shop-0-0";
    const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: "retail", name };
    await harness.kube.patch(ref, { spec: { resources: { requests: { storage: "50Gi" } } } });
    harness.expandVolumes();
    await harness.reconcile();
    expect([harness.requestedSizes()[0], harness.volumes()?.[0]]).toEqual(["50Gi", "shop-0 50Gi 50Gi"]);
  });
});

describe("expansion by autoGrow", () => {
  const spec = { storage: { autoGrow: { max: "100Gi" } } };

  test("expands only the volume that is filling up, and ignores measurements from before its last expansion", async () => {
    const harness = await startCluster(spec);
    harness.fill({ "shop-0": 8.5, "shop-1": 7 });
    await harness.reconcile();
    expect(harness.requestedSizes()).toEqual(["12Gi", "10Gi", "10Gi"]);
    harness.expandVolumes();
    await harness.reconcileTimes(2);
    expect(harness.requestedSizes()[0]).toBe("12Gi");
    harness.fill({ "shop-0": 11 }, 12);
    await harness.reconcile();
    expect(harness.requestedSizes()[0]).toBe("15Gi");
    expect(harness.cluster().spec).toEqual(
      expect.objectContaining({ storage: expect.anything() as unknown }),
    );
    expect(harness.cluster().spec.storage?.size).toBe("10Gi");
  });

  test.each<[string, (harness: StorageTestCluster) => void]>([
    ["while the cluster is paused", (harness) => harness.applySpec({ ...spec, paused: true })],
    ["without a primary", (harness) => harness.stopAllMembers()],
    [
      "while pods cannot be applied",
      (harness) => void harness.kube.rejectedKeys.add("StatefulSet retail/shop-1"),
    ],
    [
      "while the configuration cannot be applied",
      (harness) => void harness.kube.rejectedKeys.add("ConfigMap retail/shop-config"),
    ],
    [
      "while a rollout waits",
      (harness) => harness.applySpec({ ...spec, config: { innodb_page_cleaners: 2 } }),
    ],
  ])("expands a full volume %s", async (_, disturb) => {
    const harness = await startCluster(spec);
    disturb(harness);
    harness.fill({ "shop-0": 10 });
    await harness.reconcile().catch(() => undefined);
    expect(harness.requestedSizes()[0]).toBe("13Gi");
  });

  test("is the only expansion that a paused cluster performs", async () => {
    const harness = await startCluster();
    await harness.reconcileSpec({ storage: { size: "20Gi" }, paused: true });
    expect(harness.requestedSizes()).toEqual(["10Gi", "10Gi", "10Gi"]);
  });

  test("reports a remedy when a volume reaches autoGrow.max", async () => {
    const harness = await startCluster({ storage: { autoGrow: { max: "10Gi" } } });
    harness.fill({ "shop-0": 9 });
    await harness.reconcile();
    expect(harness.condition("StorageHealthy").message).toBe(
      "Disk space is low: shop-0 is 90% full. shop-0 reached spec.storage.autoGrow.max (10Gi). Raise that limit.",
    );
  });
});

describe("volume claim templates", () => {
  const size = (harness: StorageTestCluster, name: string) =>
    harness.kube.find<{ spec: { volumeClaimTemplates: Claim[] } } & KubeObject>(`StatefulSet retail/${name}`)
      ?.spec.volumeClaimTemplates[0]?.spec?.resources.requests["storage"];
  const releases = ({ kube }: StorageTestCluster) => kube.calls.filter((call) => call.startsWith("release "));

  test("are updated by recreating one StatefulSet at a time, without deleting pods", async () => {
    const harness = await startCluster();
    harness.applySpec({ storage: { size: "20Gi" } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(releases(harness)).toEqual([]);
    harness.expandVolumes();
    for (let run = 0; run < 10; run++) {
      const released = releases(harness).length;
      await harness.reconcile();
      expect(releases(harness).length).toBeLessThanOrEqual(released + 1);
      harness.syncStatefulSets();
    }
    expect(SAMPLE_VOTER_NAMES.map((name) => size(harness, name))).toEqual(["20Gi", "20Gi", "20Gi"]);
    expect(releases(harness)).toHaveLength(3);
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
    expect(harness.listDeleteCalls("PersistentVolumeClaim")).toEqual([]);
  });

  test("are not updated while deleting the StatefulSet would also delete its volume", async () => {
    const deletion = { volumes: "delete" } as const;
    const harness = await startCluster({ deletion });
    const name = "data-shop-0-0";
    const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: "retail", name };
    const { uid } = harness.kube.find("StatefulSet retail/shop-0")!.metadata;
    await harness.kube.patch(ref, {
      metadata: { ownerReferences: [{ kind: "StatefulSet", name: "shop-0", uid }] },
    });
    harness.applySpec({ deletion, storage: { size: "20Gi" } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    harness.expandVolumes();
    await harness.reconcileTimes(5);
    expect(releases(harness)).toEqual([]);
    expect(harness.requestedSizes()).toEqual(["20Gi", "20Gi", "20Gi"]);
    await harness.kube.patch(ref, { metadata: { ownerReferences: null } });
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(harness.kube.calls).toContain("release StatefulSet retail/shop-0");
  });

  test("give a new instance the size that autoGrow has reached", async () => {
    const spec = { storage: { autoGrow: { max: "100Gi" } } };
    const harness = await startCluster(spec);
    harness.fill({ "shop-0": 9.9 });
    await harness.reconcile();
    harness.expandVolumes();
    await harness.reconcile();
    await harness.reconcileSpec({ ...spec, instances: 5 });
    expect(size(harness, "shop-4")).toBe("13Gi");
  });
});
