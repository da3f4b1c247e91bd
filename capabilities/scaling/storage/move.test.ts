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
  readonly givenUp: string[] = [];

  constructor() {
    super();
    const remove = this.kube.delete.bind(this.kube);
    this.kube.delete = async (ref: KubeObjectRef, uid?: string) => {
      const claim = this.kube.find(describeObjectRef(ref));
      if (ref.kind !== "PersistentVolumeClaim" || !claim) return remove(ref, uid);
      this.givenUp.push(ref.name);
      const deletionTimestamp = new Date(this.nowMs).toISOString();
      this.kube.put({ ...claim, metadata: { ...claim.metadata, deletionTimestamp } });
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
  data = 0;

  override refreshMemberStatuses(): void {
    super.refreshMemberStatuses();
    const [totalBytes, ownBytes] = [200 * 2 ** 30, this.data * 2 ** 30];
    for (const [name, member] of this.agents.members)
      this.agents.members.set(name, {
        ...member,
        disk: { totalBytes, freeBytes: totalBytes - ownBytes, ownBytes },
      });
  }
}

const spec = (storageClass: string) => ({ storage: { storageClass } });

test("moves each instance to the new StorageClass without warnings, the primary last and after a switchover", async () => {
  const w = new ClusterWithProtectedClaims();
  await w.createReadyCluster(spec("slow"));
  w.applySpec(spec("fast"));
  w.refreshMemberStatuses();
  const taken = await w.settle();
  taken.push(...(await w.settle()));
  expect(w.classes()).toEqual(["fast", "fast", "fast"]);
  expect(w.givenUp).toEqual(["data-shop-2-0", "data-shop-1-0", "data-shop-0-0"]);
  expect(taken).toEqual([
    ...["delete Pod retail/shop-2-0", "delete Pod retail/shop-1-0"],
    ...["transfer shop-0", "delete Pod retail/shop-0-0"],
  ]);
  expect(w.events("VolumeDeleted")).toEqual([]);
  expect(w.cluster().status?.phase).toBe("Ready");
});

test("deletes no claim while an instance is unhealthy, and reports the wait", async () => {
  const w = new ClusterWithProtectedClaims();
  await w.createReadyCluster(spec("slow"));
  w.applySpec(spec("fast"));
  w.refreshMemberStatuses();
  const silent = w.agents.members.get("shop-1")!;
  w.agents.members.set("shop-1", { ...silent, ready: false, phase: "is cloning" });
  for (let run = 0; run < 8; run++) {
    await w.run();
    w.syncStatefulSets();
  }
  expect(w.givenUp).toEqual([]);
  expect(w.cluster().status?.pending?.join("\n")).toContain(
    "Moving the volume of shop-2 to fast: waiting for all instances to be healthy",
  );
});

test("removing the class cancels a move and restores the volume templates", async () => {
  const w = new ClusterWithProtectedClaims();
  const templateClasses = () =>
    SAMPLE_VOTER_NAMES.map(
      (name) => w.kube.find(`StatefulSet retail/${name}`).spec.volumeClaimTemplates[0].spec.storageClassName,
    );
  await w.createReadyCluster({});
  w.applySpec(spec("fast"));
  w.refreshMemberStatuses();
  w.agents.members.set("shop-1", { ...w.agents.members.get("shop-1"), ready: false, phase: "is cloning" });
  for (let run = 0; run < 8; run++) {
    await w.run();
    w.syncStatefulSets();
  }
  expect(templateClasses()).toContain("fast");
  w.applySpec({ storage: {} });
  w.refreshMemberStatuses();
  expect([...(await w.settle()), ...(await w.settle())]).toEqual([]);
  expect(w.givenUp).toEqual([]);
  expect(templateClasses()).toEqual([undefined, undefined, undefined]);
  expect(w.cluster().status?.phase).toBe("Ready");
});

test("leaves a volume that was manually created on another StorageClass", async () => {
  const w = new ClusterWithProtectedClaims();
  await w.createReadyCluster(spec("slow"));
  const claim = w.claim("shop-1") as Claim;
  w.kube.put({ ...claim, spec: { ...claim.spec, storageClassName: "other" } } as KubeObject);
  await w.settle();
  expect(w.givenUp).toEqual([]);
  expect(w.kube.find(describeObjectRef(toObjectRef(claim)))?.metadata.deletionTimestamp).toBeUndefined();
});

describe("shrinking volumes", () => {
  const sized = (size: string) => ({ storage: { size } });

  async function lowered(gib: number): Promise<ClusterWithProtectedClaims> {
    const w = new ClusterWithProtectedClaims();
    await w.createReadyCluster(sized("200Gi"));
    w.allowShrink();
    w.applySpec(sized("100Gi"));
    w.data = gib;
    w.refreshMemberStatuses();
    return w;
  }

  test("replaces each volume once, the primary's last", async () => {
    const w = await lowered(50);
    await w.settle();
    await w.settle();
    expect(w.sizes()).toEqual(["100Gi", "100Gi", "100Gi"]);
    expect(w.givenUp).toEqual(["data-shop-2-0", "data-shop-1-0", "data-shop-0-0"]);
    expect(w.events("VolumeDeleted")).toEqual([]);
    // A user expands one volume manually while the annotation is still set.
    const claim = w.claim("shop-1") as Claim;
    const requests = { storage: "150Gi" };
    w.kube.put({ ...claim, spec: { resources: { requests } }, status: { capacity: requests } } as KubeObject);
    await w.settle();
    expect(w.givenUp).toHaveLength(3);
  });

  test("keeps the volumes and reports why when the data would not fit", async () => {
    const w = await lowered(90);
    for (let run = 0; run < 8; run++) {
      await w.run();
      w.syncStatefulSets();
    }
    expect(w.givenUp).toEqual([]);
    expect(w.condition("Reconciling").message).toContain(
      "Moving shop-2 to a smaller volume: waiting for the data (90Gi) to fit within 75% of the new size (100Gi).",
    );
  });
});
