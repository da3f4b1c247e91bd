/**
 * Third-party webhooks, such as an image mirror or a service mesh, mutate the applied objects. That must
 * cause neither restarts nor repeated applies, while manual changes are still reverted.
 */
import { beforeEach, expect, test } from "vitest";
import { KubeObjectApplier } from "../../../lib/kube/apply";
import { describeObjectRef, toObjectRef, type KubeObject, type StatefulSet } from "../../../lib/kube/objects";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

/** Rewrites the images and adds a container, a label and a changing annotation on every StatefulSet write. */
class MutatingKube extends FakeKube {
  private writes = 0;

  override async apply<T extends KubeObject>(object: T): Promise<T> {
    const stored = await super.apply(object);
    if (stored.kind !== "StatefulSet") return stored;
    const rewritten = this.rewritten(stored);
    this.put(rewritten);
    return this.find<T>(describeObjectRef(toObjectRef(stored)))!;
  }

  private rewritten(set: StatefulSet): StatefulSet {
    const { template } = set.spec!;
    const { containers = [], initContainers = [] } = template.spec ?? {};
    const mirrored = <C extends { readonly image?: string }>(one: C): C => ({
      ...one,
      image: `mirror.corp/${one.image ?? ""}`,
    });
    const mesh = { name: "istio-proxy", image: "mirror.corp/istio:1" };
    const metadata = {
      ...template.metadata,
      labels: { ...template.metadata?.labels, "topology.mesh/network": "one" },
      annotations: { ...template.metadata?.annotations, "mesh/injected": String(++this.writes) },
    };
    const spec = {
      ...template.spec,
      initContainers: initContainers.map(mirrored),
      containers: [...containers.map(mirrored), mesh],
    };
    return { ...set, spec: { ...set.spec!, template: { ...template, metadata, spec } } };
  }
}

let harness: ClusterTestHarness;
let kube: MutatingKube;

beforeEach(async () => {
  harness = new ClusterTestHarness();
  kube = new MutatingKube();
  Object.assign(harness, { kube });
  harness.dependencies = {
    ...harness.dependencies,
    kube,
    applier: new KubeObjectApplier(kube, () => harness.nowMs),
  };
  await harness.createReadyCluster();
  await reconcileWhileIdle();
});

/** Reconciles at long intervals, and returns the apply and delete calls. */
async function reconcileWhileIdle(): Promise<string[]> {
  kube.calls.length = 0;
  for (let i = 0; i < 3; i += 1) {
    harness.nowMs += 60_000;
    await harness.reconcile();
  }
  return kube.calls.filter((call) => /^(apply|delete) /.test(call));
}

test("neither reapplies nor restarts anything that a webhook has mutated", async () => {
  const [set] = kube.all<StatefulSet>("StatefulSet");
  expect(set?.spec?.template.spec?.containers.map(({ image }) => image)).toEqual([
    "mirror.corp/localhost/porpoise/mysql:9.7",
    "mirror.corp/istio:1",
  ]);
  expect(await reconcileWhileIdle()).toEqual([]);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("restarts each pod once for a spec change despite a mutating webhook", async () => {
  harness.applySpec({ pod: { labels: { team: "retail" } } });
  harness.simulateHealthyMembers();
  kube.calls.length = 0;
  for (let i = 0; i < 12; i += 1) {
    await harness.reconcile();
    harness.syncStatefulSets();
    if (harness.agents.requests.length > 0) harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
  }
  expect(harness.listDeleteCalls("Pod")).toEqual(
    ["shop-2", "shop-1", "shop-0"].map((name) => `delete Pod retail/${name}-0`),
  );
  expect(await reconcileWhileIdle()).toEqual([]);
});

test("reverts a manual change despite a mutating webhook", async () => {
  const set = kube.find<StatefulSet>("StatefulSet retail/shop-1")!;
  kube.update(set, { spec: { serviceName: "another" } });
  expect(await reconcileWhileIdle()).toEqual(["apply StatefulSet retail/shop-1"]);
});
