import { expect, test } from "vitest";
import { asked } from "./sample";

test("rejects verification of a single instance", async () => {
  expect(await asked({ type: "verify" }, { spec: { instances: 1 } })).toEqual([
    "spec.type: shop has one instance with data; got verify. Set spec.instances: 3 first.",
  ]);
});

test("compares a single instance with its migration source", async () => {
  const spec = { instances: 1, replicaOf: { endpoints: [{ host: "db" }], secretName: "db" } };
  expect(await asked({ type: "verify" }, { spec })).toContain(
    "plan: verify: all databases here and on the old server, at half speed",
  );
});

test("describes the load and locking of a verification", async () => {
  expect(await asked({ type: "verify", verify: { databases: ["app", "stock"] } })).toEqual([
    "plan: verify: app, stock on every instance, at half speed",
    "plan: rows that clients keep changing are locked while they are compared, for a second or so",
  ]);
});
