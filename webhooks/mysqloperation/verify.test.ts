import { expect, test } from "vitest";
import { getOperationMessages } from "../../test/samples/webhookOperations";

test("rejects verification of a single instance", async () => {
  expect(await getOperationMessages({ type: "verify" }, { spec: { instances: 1 } })).toEqual([
    "spec.type: shop has only one instance with data, so there is nothing to compare; got verify. Set spec.instances: 3 first.",
  ]);
});

test("compares a single instance with its migration source", async () => {
  const spec = { instances: 1, replicaOf: { endpoints: [{ host: "db" }], secretName: "db" } };
  expect(await getOperationMessages({ type: "verify" }, { spec })).toContain(
    "plan: verify: all databases on this cluster and on the migration source, reading at most half of the time to limit the load",
  );
});

test("describes the load and locking of a verification", async () => {
  expect(await getOperationMessages({ type: "verify", verify: { databases: ["app", "stock"] } })).toEqual([
    "plan: verify: app, stock on every instance, reading at most half of the time to limit the load",
    "plan: frequently updated rows are locked for about a second while they are compared",
  ]);
});
