import { expect, test } from "vitest";
import { asked, HEADLESS, POOLED, type World } from "./sample";

const failover = (to: string, acceptDataLoss?: true) =>
  ({ type: "failover", failover: { to, ...(acceptDataLoss && { acceptDataLoss }) } }) as const;
const ELECTING: World = { status: { primary: undefined } };

test("rejects a failover while there is a primary, or to a member without data", async () => {
  expect(await asked(failover("shop-0"))).toEqual([
    "spec.type: shop has a quorum; got failover. Use switchover.",
  ]);
  const headless = { ...POOLED, status: { ...POOLED.status, primary: undefined } };
  expect(await asked(failover("shop-witness"), headless)).toEqual([
    "spec.failover.to: not a voter with data; got shop-witness. Choose shop-0 or shop-1.",
  ]);
});

test("describes the data that a failover may lose", async () => {
  expect(await asked(failover("shop-2"), HEADLESS)).toEqual([
    "plan: failover: shop-2 is asked what may be lost, and nothing is done",
  ]);
  expect(await asked(failover("shop-2", true), HEADLESS)).toEqual([
    "plan: failover: shop-2 goes on alone as a new cluster; the others copy its data",
    "plan: for good: commits that only the missing members hold",
  ]);
  expect(await asked(failover("shop-2"), ELECTING)).toEqual([
    "plan: failover: the members of shop elect a primary; nothing is lost, and it may be another than shop-2",
  ]);
});
