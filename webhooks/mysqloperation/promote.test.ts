import { expect, test } from "vitest";
import { getOperationMessages } from "../../test/samples/webhookOperations";

const REPLICA_CLUSTER = { spec: { replicaOf: { cluster: "east" } } };

test("rejects acceptDataLoss in a planned promotion", async () => {
  expect(
    await getOperationMessages({ type: "promote", promote: { acceptDataLoss: true } }, REPLICA_CLUSTER),
  ).toEqual(["spec.promote.acceptDataLoss: applies only to mode forced; got planned. Remove it."]);
});

test("a forced promotion changes nothing until data loss is accepted", async () => {
  expect(
    await getOperationMessages({ type: "promote", promote: { mode: "forced" } }, REPLICA_CLUSTER),
  ).toEqual([
    "plan: promote: shop only reports the possible data loss; nothing changes without acceptDataLoss: true",
  ]);
  const lines = await getOperationMessages(
    { type: "promote", promote: { mode: "forced", acceptDataLoss: true } },
    REPLICA_CLUSTER,
  );
  expect(lines.join("\n")).toContain("irreversible: unreplicated commits are lost");
});

test("plans no change for checkOnly", async () => {
  const check = { type: "promote", promote: { checkOnly: true } } as const;
  expect(await getOperationMessages(check, REPLICA_CLUSTER)).toEqual([
    "plan: promote: shop is only checked; nothing changes",
  ]);
  const spec = { replicaOf: { endpoints: [{ host: "db" }], secretName: "db" } };
  expect(await getOperationMessages(check, { spec, status: { replicaOf: { source: "db:3306" } } })).toEqual([
    "plan: promote: db:3306 is only checked for the cutover; nothing changes",
  ]);
});

test("rejects promoting a delayed replica cluster", async () => {
  expect(
    await getOperationMessages(
      { type: "promote" },
      { spec: { replicaOf: { cluster: "east", delay: "1h" } } },
    ),
  ).toEqual(["spec.type: shop uses delayed replication; got promote. Set replicaOf.delay: 0s first."]);
});

test("rejects a planned promotion of a cluster that replicates only from the archive", async () => {
  const spec = { replicaOf: { clusterId: "3e11fa47-71ca-41e1-9e33-c80aa9429562", store: "shared" } };
  expect(await getOperationMessages({ type: "promote" }, { spec })).toEqual([
    "spec.type: shop replicates only from the binary log archive; got promote. Set replicaOf.endpoints, or use mode forced.",
  ]);
});
