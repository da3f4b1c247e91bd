import { expect, test } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

test.each([
  { instances: 5, maxUnavailable: 2, minAvailable: 3 },
  { instances: 2, maxUnavailable: 4, minAvailable: 1 },
])(
  "the budget of a pool of $instances with maxUnavailable $maxUnavailable keeps $minAvailable available",
  async ({ minAvailable, ...pool }) => {
    const harness = new ClusterTestHarness();
    await harness.createReadyCluster({ readReplicas: [{ name: "reports", ...pool }] });
    const getBudget = (name: string) => harness.kube.find(`PodDisruptionBudget retail/${name}`);
    expect(getBudget("shop-reports")).toMatchObject({ spec: { minAvailable } });
    expect(getBudget("shop")).toMatchObject({ spec: { minAvailable: 2 } });
  },
);

test.each([
  ["shrinks to one replica", [{ name: "reports", instances: 1 }]],
  ["is removed", []],
])("a read pool has a disruption budget until it %s", async (_, readReplicas) => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster({ readReplicas: [{ name: "reports", instances: 3 }] });
  expect(harness.kube.find("PodDisruptionBudget retail/shop-reports")).toMatchObject({
    spec: {
      minAvailable: 2,
      selector: { matchLabels: { [LABEL.cluster]: "shop", [LABEL.pool]: "reports" } },
    },
  });
  await harness.reconcileSpec({ readReplicas });
  expect(harness.kube.all("PodDisruptionBudget").map(({ metadata }) => metadata.name)).toEqual(["shop"]);
});
