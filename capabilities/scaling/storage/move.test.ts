/** A new StorageClass or a smaller size replaces the volumes one at a time. */
import { describe, expect, test } from "vitest";
import {
  describeObjectRef,
  toObjectRef,
  type KubeObject,
  type KubeObjectRef,
} from "../../../lib/kube/objects";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { VolumeTestHarness } from "../../../test/kit/controller/volumeHarness";

interface Claim extends KubeObject {
  readonly spec?: {
    readonly storageClassName?: string;
    readonly resources?: { readonly requests?: Readonly<Record<string, string>> };
  };
}

/** Kubernetes keeps a claim that a pod uses. */
class ClusterWithProtectedClaims extends VolumeTestHarness {
  readonly deletedClaims: string[] = [];

  constructor() {
    super();
    const remove = this.kube.delete.bind(this.kube);
    this.kube.delete = async (ref: KubeObjectRef, uid?: string) => {
      const claim = this.kube.find(describeObjectRef(ref));
      if (ref.kind !== "PersistentVolumeClaim" || !claim) return remove(ref, uid);
      this.deletedClaims.push(ref.name);
      const deletionTimestamp = new Date(this.nowMs).toISOString();
      this.kube.update(claim, { metadata: { deletionTimestamp } });
    };
  }

  private claims(): readonly (Claim | undefined)[] {
    return SAMPLE_VOTER_NAMES.map((name) =>
      this.kube.find<Claim>(`PersistentVolumeClaim retail/data-${name}-0`),
    );
  }

  classes(): (string | undefined)[] {
    return this.claims().map((claim) => claim?.spec?.storageClassName);
  }

  sizes(): (string | undefined)[] {
    return this.claims().map((claim) => claim?.spec?.resources?.requests?.["storage"]);
  }

  /** Simulates kubectl annotate. */
  allowShrink(): void {
    const { metadata, ...rest } = this.cluster();
    const annotations = { ...metadata.annotations, "porpoise.dev/allow": "shrink" };
    this.kube.put({ ...rest, metadata: { ...metadata, annotations } });
  }

  /** The data size in GiB, on volumes of 200 GiB. */
  dataGib = 0;

  override refreshMemberStatuses(): void {
    super.refreshMemberStatuses();
    const [totalBytes, ownBytes] = [200 * 2 ** 30, this.dataGib * 2 ** 30];
    this.agents.updateAllMembers({ disk: { totalBytes, freeBytes: totalBytes - ownBytes, ownBytes } });
  }
}

const spec = (storageClass: string) => ({ storage: { storageClass } });

test("moves each instance to the new StorageClass without warnings, the primary last and after a switchover", async () => {
  const harness = new ClusterWithProtectedClaims();
  await harness.createReadyCluster(spec("slow"));
  harness.applySpec(spec("fast"));
  harness.refreshMemberStatuses();
  const taken = await harness.settle();
  taken.push(...(await harness.settle()));
  expect(harness.classes()).toEqual(["fast", "fast", "fast"]);
  expect(harness.deletedClaims).toEqual(["data-shop-2-0", "data-shop-1-0", "data-shop-0-0"]);
  expect(taken).toEqual([
    ...["delete Pod retail/shop-2-0", "delete Pod retail/shop-1-0"],
    ...["transfer shop-0", "delete Pod retail/shop-0-0"],
  ]);
  expect(harness.events("VolumeDeleted")).toEqual([]);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("deletes no claim while an instance is unhealthy, and reports the wait", async () => {
  const harness = new ClusterWithProtectedClaims();
  await harness.createReadyCluster(spec("slow"));
  harness.applySpec(spec("fast"));
  harness.refreshMemberStatuses();
  harness.agents.updateMember("shop-1", { ready: false, phase: "is cloning" });
  for (let run = 0; run < 8; run++) {
    await harness.reconcile();
    harness.syncStatefulSets();
  }
  expect(harness.deletedClaims).toEqual([]);
  expect(harness.cluster().status?.pending?.join("\n")).toContain(
    "Moving the volume of shop-2 to fast: waiting for all instances to be healthy",
  );
});

test("removing the class cancels a move and restores the volume templates", async () => {
  const harness = new ClusterWithProtectedClaims();
  const templateClasses = () =>
    SAMPLE_VOTER_NAMES.map(
      (name) =>
        harness.kube.find(`StatefulSet retail/${name}`).spec.volumeClaimTemplates[0].spec.storageClassName,
    );
  await harness.createReadyCluster({});
  harness.applySpec(spec("fast"));
  harness.refreshMemberStatuses();
  harness.agents.updateMember("shop-1", { ready: false, phase: "is cloning" });
  for (let run = 0; run < 8; run++) {
    await harness.reconcile();
    harness.syncStatefulSets();
  }
  expect(templateClasses()).toContain("fast");
  harness.applySpec({ storage: {} });
  harness.refreshMemberStatuses();
  expect([...(await harness.settle()), ...(await harness.settle())]).toEqual([]);
  expect(harness.deletedClaims).toEqual([]);
  expect(templateClasses()).toEqual([undefined, undefined, undefined]);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("leaves a volume that was manually created on another StorageClass", async () => {
  const harness = new ClusterWithProtectedClaims();
  await harness.createReadyCluster(spec("slow"));
  const claim = harness.claim("shop-1") as Claim;
  harness.kube.update(claim, { spec: { storageClassName: "other" } });
  await harness.settle();
  expect(harness.deletedClaims).toEqual([]);
  expect(
    harness.kube.find(describeObjectRef(toObjectRef(claim)))?.metadata.deletionTimestamp,
  ).toBeUndefined();
});

describe("shrinking volumes", () => {
  const sized = (size: string) => ({ storage: { size } });

  async function lowered(gib: number): Promise<ClusterWithProtectedClaims> {
    const harness = new ClusterWithProtectedClaims();
    await harness.createReadyCluster(sized("200Gi"));
    harness.allowShrink();
    harness.applySpec(sized("100Gi"));
    harness.dataGib = gib;
    harness.refreshMemberStatuses();
    return harness;
  }

  test("replaces each volume once, the primary's last", async () => {
    const harness = await lowered(50);
    await harness.settle();
    await harness.settle();
    expect(harness.sizes()).toEqual(["100Gi", "100Gi", "100Gi"]);
    expect(harness.deletedClaims).toEqual(["data-shop-2-0", "data-shop-1-0", "data-shop-0-0"]);
    expect(harness.events("VolumeDeleted")).toEqual([]);
    // A user expands one volume manually while the annotation is still set.
    const claim = harness.claim("shop-1") as Claim;
    const requests = { storage: "150Gi" };
    harness.kube.put({
      ...claim,
      spec: { resources: { requests } },
      status: { capacity: requests },
    } as KubeObject);
    await harness.settle();
    expect(harness.deletedClaims).toHaveLength(3);
  });

  test("keeps the volumes and reports why when the data would not fit", async () => {
    const harness = await lowered(90);
    for (let run = 0; run < 8; run++) {
      await harness.reconcile();
      harness.syncStatefulSets();
    }
    expect(harness.deletedClaims).toEqual([]);
    expect(harness.condition("Reconciling").message).toContain(
      "Moving shop-2 to a smaller volume: waiting for the data (90Gi) to fit within 75% of the new size (100Gi).",
    );
  });
});
