/** Tests the Stalled condition while a pod that cannot start is being corrected. */
import { expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const POD = "Pod retail/shop-0-0";

function markUnschedulable(harness: ClusterTestHarness): void {
  const conditions = [{ type: "PodScheduled", status: "False", message: "0/3 nodes are available" }];
  harness.kube.putStatus(harness.kube.find(POD)!, { phase: "Pending", conditions });
}

async function createUnschedulableCluster(): Promise<ClusterTestHarness> {
  const harness = new ClusterTestHarness();
  await harness.createCluster({ instances: 1, pod: { nodeSelector: { pool: "none" } } });
  harness.syncStatefulSets();
  markUnschedulable(harness);
  await harness.reconcile();
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "Unschedulable" });
  return harness;
}

test("a new spec is stalled only by the pod that was created from it", async () => {
  const harness = await createUnschedulableCluster();
  harness.applySpec({ instances: 1, pod: { nodeSelector: { pool: "other" } } });
  for (let pass = 0; pass < 3; pass += 1) {
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe("False");
    harness.syncStatefulSets();
  }
  expect(harness.listDeleteCalls("Pod")).toHaveLength(1);
  markUnschedulable(harness);
  await harness.reconcile();
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "Unschedulable" });
});

test("the cluster stays stalled if the user has to delete the pod", async () => {
  const harness = await createUnschedulableCluster();
  await harness.reconcileSpec({ instances: 1, update: { strategy: "onDelete" } });
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "Unschedulable" });
});
