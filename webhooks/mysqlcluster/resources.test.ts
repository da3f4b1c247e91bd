import { expect, test } from "vitest";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { reviewClusterChange } from "./validate";

test.each([
  ["a limit below the default request", { limits: { memory: "64Mi" } }, "limits.memory"],
  ["a CPU request that is not a quantity", { requests: { cpu: "half" } }, "requests.cpu"],
])("rejects a witness with %s", (_, resources, field) => {
  const problems = reviewClusterChange(buildShopCluster({ instances: 2, witness: { resources } }));
  const errors = problems.filter(({ severity }) => severity === "error");
  expect(errors.map(({ path }) => path.join("."))).toEqual([`spec.witness.resources.${field}`]);
});
