import { expect, test } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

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
  harness.applySpec({ readReplicas });
  await harness.run();
  expect(harness.kube.all("PodDisruptionBudget").map(({ metadata }) => metadata.name)).toEqual(["shop"]);
});
