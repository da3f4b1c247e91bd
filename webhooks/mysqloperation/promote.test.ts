import { expect, test } from "vitest";
import { asked } from "./sample";

const FOLLOWER = { spec: { replicaOf: { cluster: "east" } } };

test("rejects acceptDataLoss in a planned promotion", async () => {
  expect(await asked({ type: "promote", promote: { acceptDataLoss: true } }, FOLLOWER)).toEqual([
    "spec.promote.acceptDataLoss: belongs to mode forced; got planned. Remove it.",
  ]);
});

test("a forced promotion changes nothing until data loss is accepted", async () => {
  expect(await asked({ type: "promote", promote: { mode: "forced" } }, FOLLOWER)).toEqual([
    "plan: promote: shop is asked what may be lost, and nothing is done",
  ]);
  const lines = await asked({ type: "promote", promote: { mode: "forced", acceptDataLoss: true } }, FOLLOWER);
  expect(lines.join("\n")).toContain("for good: commits that have not arrived");
});

test("allows checkOnly only for a migration cutover", async () => {
  const check = { type: "promote", promote: { checkOnly: true } } as const;
  expect(await asked(check, FOLLOWER)).toEqual([
    "spec.promote.checkOnly: belongs to a cluster with replicaOf.endpoints. Remove it.",
  ]);
  const spec = { replicaOf: { endpoints: [{ host: "db" }], secretName: "db" } };
  expect(await asked(check, { spec, status: { replicaOf: { source: "db:3306" } } })).toEqual([
    "plan: promote: db:3306 is checked, and nothing is done",
  ]);
});

test("rejects promoting a delayed replica cluster", async () => {
  expect(await asked({ type: "promote" }, { spec: { replicaOf: { cluster: "east", delay: "1h" } } })).toEqual(
    ["spec.type: shop follows with a delay; got promote. Set replicaOf.delay: 0s first."],
  );
});

test("rejects a planned promotion of a cluster that replicates only from the archive", async () => {
  const spec = { replicaOf: { clusterId: "3e11fa47-71ca-41e1-9e33-c80aa9429562", store: "shared" } };
  expect(await asked({ type: "promote" }, { spec })).toEqual([
    "spec.type: shop follows by the archive alone; got promote. Name endpoints, or use mode forced.",
  ]);
});
