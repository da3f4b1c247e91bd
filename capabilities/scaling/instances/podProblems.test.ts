/** Tests the Stalled condition while a pod that cannot start is being corrected. */
import { expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";

const POD = "Pod retail/shop-0-0";

function markUnschedulable(w: ClusterTestHarness): void {
  const conditions = [{ type: "PodScheduled", status: "False", message: "0/3 nodes are available" }];
  w.kube.put({ ...w.kube.find(POD), status: { phase: "Pending", conditions } } as never);
}

async function createUnschedulableCluster(): Promise<ClusterTestHarness> {
  const w = new ClusterTestHarness();
  w.kube.put(buildSampleCluster({ instances: 1, pod: { nodeSelector: { pool: "none" } } }));
  await w.run();
  w.syncStatefulSets();
  markUnschedulable(w);
  await w.run();
  expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "Unschedulable" });
  return w;
}

test("a new spec is stalled only by the pod that was created from it", async () => {
  const w = await createUnschedulableCluster();
  w.applySpec({ instances: 1, pod: { nodeSelector: { pool: "other" } } });
  for (let pass = 0; pass < 3; pass += 1) {
    await w.run();
    expect(w.condition("Stalled").status).toBe("False");
    w.syncStatefulSets();
  }
  expect(w.listDeleteCalls("Pod")).toHaveLength(1);
  markUnschedulable(w);
  await w.run();
  expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "Unschedulable" });
});

test("the cluster stays stalled if the user has to delete the pod", async () => {
  const w = await createUnschedulableCluster();
  w.applySpec({ instances: 1, update: { strategy: "onDelete" } });
  await w.run();
  expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "Unschedulable" });
});
