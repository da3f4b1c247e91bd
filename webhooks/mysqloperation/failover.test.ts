import { expect, test } from "vitest";
import { asked, HEADLESS, POOLED, type World } from "./sample";

const failover = (to: string, acceptDataLoss?: true) =>
  ({ type: "failover", failover: { to, ...(acceptDataLoss && { acceptDataLoss }) } }) as const;
const ELECTING: World = { status: { primary: undefined } };

test("rejects a failover while there is a primary, or to a member without data", async () => {
  expect(await asked(failover("shop-0"))).toEqual([
    "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  ]);
  const headless = { ...POOLED, status: { ...POOLED.status, primary: undefined } };
  expect(await asked(failover("shop-witness"), headless)).toEqual([
    "spec.failover.to: is not a voting instance that holds data; got shop-witness. Choose shop-0 or shop-1.",
  ]);
});

test("describes the data that a failover may lose", async () => {
  expect(await asked(failover("shop-2"), HEADLESS)).toEqual([
    "plan: failover: shop-2 only reports the possible data loss; nothing changes without acceptDataLoss: true",
  ]);
  expect(await asked(failover("shop-2", true), HEADLESS)).toEqual([
    "plan: failover: shop-2 becomes the only member of a new cluster; the other members clone its data",
    "plan: irreversible: commits that exist only on the unreachable members are lost",
  ]);
  expect(await asked(failover("shop-2"), ELECTING)).toEqual([
    "plan: failover: the members of shop elect a primary; no data is lost, but they may not choose shop-2",
  ]);
});
