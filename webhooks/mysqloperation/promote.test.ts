import { expect, test } from "vitest";
import { asked } from "./sample";

const FOLLOWER = { spec: { replicaOf: { cluster: "east" } } };

test("a planned promotion loses nothing", async () => {
  expect(await asked({ type: "promote", promote: { acceptDataLoss: true } }, FOLLOWER)).toEqual([
    "spec.promote.acceptDataLoss: belongs to mode forced; got planned. Remove it.",
  ]);
});

test("a forced one does nothing before the loss is accepted", async () => {
  expect(await asked({ type: "promote", promote: { mode: "forced" } }, FOLLOWER)).toEqual([
    "plan: promote: shop is asked what may be lost, and nothing is done",
  ]);
  const lines = await asked({ type: "promote", promote: { mode: "forced", acceptDataLoss: true } }, FOLLOWER);
  expect(lines.join("\n")).toContain("for good: commits that have not arrived");
});
