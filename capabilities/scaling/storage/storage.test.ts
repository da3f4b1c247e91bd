/** Tests volume expansion by the spec and by autoGrow through complete reconciles. */
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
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

/** Rejects the expansion of the claims in `refuses`. */
class RejectingKube extends FakeKube {
  readonly refuses = new Set<string>();

  override async patch<T extends KubeObject>(
    ref: { name: string; kind: string; apiVersion: string },
    change: object,
  ) {
    if (this.refuses.has(ref.name) && "spec" in change)
      throw new KubeError(403, `patch ${ref.name}`, "exceeded quota: storage");
    return super.patch<T>(ref, change);
  }
}

class StorageTestCluster extends ClusterTestHarness {
  override readonly kube = new RejectingKube();

  constructor() {
    super();
    this.ports = createFakeControllerDependencies(this.kube, this.agents, () => this.nowMs);
  }

  requestedSizes(): (string | undefined)[] {
    return SAMPLE_VOTER_NAMES.map(
      (name) =>
        this.kube.find<Claim>(`PersistentVolumeClaim retail/data-${name}-0`)?.spec?.resources.requests[
          "storage"
        ],
    );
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
    for (const [name, member] of this.agents.members)
      this.agents.members.set(name, { ...member, role: "replica", ready: false, mysqld: "down" });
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
    const w = await startCluster();
    w.applySpec({ storage: { size: "20Gi" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.requestedSizes()).toEqual(["20Gi", "20Gi", "20Gi"]);
    expect(w.volumes()?.[2]).toBe("shop-2 10Gi 20Gi the storage driver to expand the volume");
    expect(w.condition("Reconciling")).toMatchObject({ status: "True", reason: "Growing" });
    expect(w.cluster().status?.pending).toHaveLength(3);
    w.expandVolumes();
    await w.run();
    expect(w.volumes()).toEqual(["shop-0 20Gi 20Gi", "shop-1 20Gi 20Gi", "shop-2 20Gi 20Gi"]);
    expect(w.events("VolumeGrown")).toContain("The volume of shop-2 was expanded from 10Gi to 20Gi.");
    expect(w.condition("Reconciling").status).toBe("False");
    expect(w.listDeleteCalls("Pod")).toEqual([]);
  });

  test("reports a rejected expansion and still expands the other volumes", async () => {
    const w = await startCluster();
    w.kube.refuses.add("data-shop-1-0");
    w.applySpec({ storage: { size: "20Gi" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.requestedSizes()).toEqual(["20Gi", "10Gi", "20Gi"]);
    w.expandVolumes();
    await w.run();
    expect(w.condition("StorageHealthy")).toMatchObject({ status: "False", reason: "GrowFailed" });
    expect(w.condition("StorageHealthy").message).toContain("exceeded quota: storage");
    expect(w.condition("Reconciling").message).toContain("Volumes up to date: 2 of 3.");
    w.kube.refuses.clear();
    await w.run();
    expect(w.requestedSizes()[1]).toBe("20Gi");
  });

  test("expands the volume of an instance whose agent is unresponsive", async () => {
    const w = await startCluster();
    w.applySpec({ storage: { size: "20Gi" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    w.agents.members.delete("shop-2");
    await w.run();
    expect(w.requestedSizes()).toEqual(["20Gi", "20Gi", "20Gi"]);
  });

  test("leaves a manually expanded volume unchanged", async () => {
    const w = await startCluster();
    const name = "data-shop-0-0";
    const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: "retail", name };
    await w.kube.patch(ref, { spec: { resources: { requests: { storage: "50Gi" } } } });
    w.expandVolumes();
    await w.run();
    expect([w.requestedSizes()[0], w.volumes()?.[0]]).toEqual(["50Gi", "shop-0 50Gi 50Gi"]);
  });
});

describe("expansion by autoGrow", () => {
  const spec = { storage: { autoGrow: { max: "100Gi" } } };

  test("expands only the volume that is filling up, and ignores measurements from before its last expansion", async () => {
    const w = await startCluster(spec);
    w.fill({ "shop-0": 8.5, "shop-1": 7 });
    await w.run();
    expect(w.requestedSizes()).toEqual(["12Gi", "10Gi", "10Gi"]);
    w.expandVolumes();
    await w.run();
    await w.run();
    expect(w.requestedSizes()[0]).toBe("12Gi");
    w.fill({ "shop-0": 11 }, 12);
    await w.run();
    expect(w.requestedSizes()[0]).toBe("15Gi");
    expect(w.cluster().spec).toEqual(expect.objectContaining({ storage: expect.anything() as unknown }));
    expect(w.cluster().spec.storage?.size).toBe("10Gi");
  });

  test.each<[string, (w: StorageTestCluster) => void]>([
    ["while the cluster is paused", (w) => w.applySpec({ ...spec, paused: true })],
    ["without a primary", (w) => w.stopAllMembers()],
    ["while pods cannot be applied", (w) => void w.kube.refused.add("StatefulSet retail/shop-1")],
    [
      "while the configuration cannot be applied",
      (w) => void w.kube.refused.add("ConfigMap retail/shop-config"),
    ],
    ["while a rollout waits", (w) => w.applySpec({ ...spec, config: { innodb_page_cleaners: 2 } })],
  ])("expands a full volume %s", async (_, disturb) => {
    const w = await startCluster(spec);
    disturb(w);
    w.fill({ "shop-0": 10 });
    await w.run().catch(() => undefined);
    expect(w.requestedSizes()[0]).toBe("13Gi");
  });

  test("is the only expansion that a paused cluster performs", async () => {
    const w = await startCluster();
    w.applySpec({ storage: { size: "20Gi" }, paused: true });
    await w.run();
    expect(w.requestedSizes()).toEqual(["10Gi", "10Gi", "10Gi"]);
  });

  test("reports a remedy when a volume reaches autoGrow.max", async () => {
    const w = await startCluster({ storage: { autoGrow: { max: "10Gi" } } });
    w.fill({ "shop-0": 9 });
    await w.run();
    expect(w.condition("StorageHealthy").message).toBe(
      "Disk space is low: shop-0 is 90% full. shop-0 reached spec.storage.autoGrow.max (10Gi). Raise that limit.",
    );
  });
});

describe("volume claim templates", () => {
  const size = (w: StorageTestCluster, name: string) =>
    w.kube.find<{ spec: { volumeClaimTemplates: Claim[] } } & KubeObject>(`StatefulSet retail/${name}`)?.spec
      .volumeClaimTemplates[0]?.spec?.resources.requests["storage"];

  test("are updated by recreating one StatefulSet at a time, without deleting pods", async () => {
    const w = await startCluster();
    w.applySpec({ storage: { size: "20Gi" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.kube.calls.filter((call) => call.startsWith("release "))).toEqual([]);
    w.expandVolumes();
    for (let run = 0; run < 10; run++) {
      const released = w.kube.calls.filter((call) => call.startsWith("release ")).length;
      await w.run();
      expect(w.kube.calls.filter((call) => call.startsWith("release ")).length).toBeLessThanOrEqual(
        released + 1,
      );
      w.syncStatefulSets();
    }
    expect(SAMPLE_VOTER_NAMES.map((name) => size(w, name))).toEqual(["20Gi", "20Gi", "20Gi"]);
    expect(w.kube.calls.filter((call) => call.startsWith("release "))).toHaveLength(3);
    expect([...w.listDeleteCalls("Pod"), ...w.listDeleteCalls("PersistentVolumeClaim")]).toEqual([]);
  });

  test("are not updated while deleting the StatefulSet would also delete its volume", async () => {
    const deletion = { volumes: "delete" } as const;
    const w = await startCluster({ deletion });
    const name = "data-shop-0-0";
    const ref = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace: "retail", name };
    // These StatefulSets have no UID.
    await w.kube.patch(ref, { metadata: { ownerReferences: [{ kind: "StatefulSet", name: "shop-0" }] } });
    w.applySpec({ deletion, storage: { size: "20Gi" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    w.expandVolumes();
    for (let run = 0; run < 5; run++) await w.run();
    expect(w.kube.calls.filter((call) => call.startsWith("release "))).toEqual([]);
    expect(w.requestedSizes()).toEqual(["20Gi", "20Gi", "20Gi"]);
    await w.kube.patch(ref, { metadata: { ownerReferences: null } });
    await w.run();
    expect(w.kube.calls).toContain("release StatefulSet retail/shop-0");
  });

  test("give a new instance the size that autoGrow has reached", async () => {
    const spec = { storage: { autoGrow: { max: "100Gi" } } };
    const w = await startCluster(spec);
    w.fill({ "shop-0": 9.9 });
    await w.run();
    w.expandVolumes();
    await w.run();
    w.applySpec({ ...spec, instances: 5 });
    await w.run();
    expect(size(w, "shop-4")).toBe("13Gi");
  });
});
