/** Another StorageClass, or a smaller size: other volumes, one after the other. */
import { describe, expect, test } from "vitest";
import { describeRef, refOf, type KubeObject, type Ref } from "../../kube/objects";
import { VOTERS } from "../../testkit/controller/playedCluster";
import { PlayedVolumes } from "../../testkit/controller/playedVolumes";

interface Claim extends KubeObject {
  readonly spec?: {
    readonly storageClassName?: string;
    readonly resources?: { readonly requests?: Readonly<Record<string, string>> };
  };
}

/** Kubernetes keeps a claim that a pod uses. */
class World extends PlayedVolumes {
  readonly givenUp: string[] = [];

  constructor() {
    super();
    const remove = this.kube.delete.bind(this.kube);
    this.kube.delete = async (ref: Ref, uid?: string) => {
      const claim = this.kube.find(describeRef(ref));
      if (ref.kind !== "PersistentVolumeClaim" || !claim) return remove(ref, uid);
      this.givenUp.push(ref.name);
      const deletionTimestamp = new Date(this.nowMs).toISOString();
      this.kube.put({ ...claim, metadata: { ...claim.metadata, deletionTimestamp } });
    };
  }

  private claims(): readonly (Claim | undefined)[] {
    return VOTERS.map((name) => this.kube.find<Claim>(`PersistentVolumeClaim retail/data-${name}-0`));
  }

  classes(): (string | undefined)[] {
    return this.claims().map((claim) => claim?.spec?.storageClassName);
  }

  sizes(): (string | undefined)[] {
    return this.claims().map((claim) => claim?.spec?.resources?.requests?.["storage"]);
  }

  /** kubectl annotate */
  allowShrink(): void {
    const { metadata, ...rest } = this.cluster();
    const annotations = { ...metadata.annotations, "porpoise.dev/allow": "shrink" };
    this.kube.put({ ...rest, metadata: { ...metadata, annotations } });
  }

  /** GiB of data on volumes of 200. */
  data = 0;

  override answer(): void {
    super.answer();
    const [totalBytes, ownBytes] = [200 * 2 ** 30, this.data * 2 ** 30];
    for (const [name, member] of this.agents.members)
      this.agents.members.set(name, {
        ...member,
        disk: { totalBytes, freeBytes: totalBytes - ownBytes, ownBytes },
      });
  }
}

const spec = (storageClass: string) => ({ storage: { storageClass } });

test("each instance gets another volume, the primary last, after a hand-over, and nobody is alarmed", async () => {
  const w = new World();
  await w.ready(spec("slow"));
  w.change(spec("fast"));
  w.answer();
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

test("while one does not serve none is given up, and it is said what that waits for", async () => {
  const w = new World();
  await w.ready(spec("slow"));
  w.change(spec("fast"));
  w.answer();
  const silent = w.agents.members.get("shop-1")!;
  w.agents.members.set("shop-1", { ...silent, ready: false, phase: "is cloning" });
  for (let run = 0; run < 8; run++) {
    await w.run();
    w.kubernetes();
  }
  expect(w.givenUp).toEqual([]);
  expect(w.cluster().status?.pending?.join("\n")).toContain(
    "volume of shop-2 moves to fast: waits for all instances to serve",
  );
});

test("removing the class cancels a move and restores the volume templates", async () => {
  const w = new World();
  const templateClasses = () =>
    VOTERS.map(
      (name) => w.kube.find(`StatefulSet retail/${name}`).spec.volumeClaimTemplates[0].spec.storageClassName,
    );
  await w.ready({});
  w.change(spec("fast"));
  w.answer();
  w.agents.members.set("shop-1", { ...w.agents.members.get("shop-1"), ready: false, phase: "is cloning" });
  for (let run = 0; run < 8; run++) {
    await w.run();
    w.kubernetes();
  }
  expect(templateClasses()).toContain("fast");
  w.change({ storage: {} });
  w.answer();
  expect([...(await w.settle()), ...(await w.settle())]).toEqual([]);
  expect(w.givenUp).toEqual([]);
  expect(templateClasses()).toEqual([undefined, undefined, undefined]);
  expect(w.cluster().status?.phase).toBe("Ready");
});

test("a volume that a person has put on another class stays there", async () => {
  const w = new World();
  await w.ready(spec("slow"));
  const claim = w.claim("shop-1") as Claim;
  w.kube.put({ ...claim, spec: { ...claim.spec, storageClassName: "other" } } as KubeObject);
  await w.settle();
  expect(w.givenUp).toEqual([]);
  expect(w.kube.find(describeRef(refOf(claim)))?.metadata.deletionTimestamp).toBeUndefined();
});

describe("a smaller size", () => {
  const sized = (size: string) => ({ storage: { size } });

  async function lowered(gib: number): Promise<World> {
    const w = new World();
    await w.ready(sized("200Gi"));
    w.allowShrink();
    w.change(sized("100Gi"));
    w.data = gib;
    w.answer();
    return w;
  }

  test("each instance gets another volume, the primary last, and then none again", async () => {
    const w = await lowered(50);
    await w.settle();
    await w.settle();
    expect(w.sizes()).toEqual(["100Gi", "100Gi", "100Gi"]);
    expect(w.givenUp).toEqual(["data-shop-2-0", "data-shop-1-0", "data-shop-0-0"]);
    expect(w.events("VolumeDeleted")).toEqual([]);
    // Somebody needs more room for a while; the annotation is still there.
    const claim = w.claim("shop-1") as Claim;
    const requests = { storage: "150Gi" };
    w.kube.put({ ...claim, spec: { resources: { requests } }, status: { capacity: requests } } as KubeObject);
    await w.settle();
    expect(w.givenUp).toHaveLength(3);
  });

  test("data that would fill it stay where they are, and it is said why", async () => {
    const w = await lowered(90);
    for (let run = 0; run < 8; run++) {
      await w.run();
      w.kubernetes();
    }
    expect(w.givenUp).toEqual([]);
    expect(w.condition("Reconciling").message).toContain(
      "shop-2 gets a smaller volume: waits for its data, 90Gi, to leave a quarter of 100Gi.",
    );
  });
});
