import { expect, test } from "vitest";
import {
  getOperationMessages,
  CLUSTER_WITHOUT_QUORUM,
  CLUSTER_WITH_WITNESS_AND_POOL,
  type ClusterScenario,
} from "../../test/samples/webhookOperations";

const failover = (to: string, acceptDataLoss?: true) =>
  ({ type: "failover", failover: { to, ...(acceptDataLoss && { acceptDataLoss }) } }) as const;
const ELECTING: ClusterScenario = { status: { primary: undefined } };

test("rejects a failover while there is a primary, or to a member without data", async () => {
  expect(await getOperationMessages(failover("shop-0"))).toEqual([
    "spec.type: shop still has a primary and a quorum; got failover. Use switchover.",
  ]);
  const headless = {
    ...CLUSTER_WITH_WITNESS_AND_POOL,
    status: { ...CLUSTER_WITH_WITNESS_AND_POOL.status, primary: undefined },
  };
  expect(await getOperationMessages(failover("shop-witness"), headless)).toEqual([
    "spec.failover.to: is not a voting instance that holds data; got shop-witness. Choose shop-0 or shop-1.",
  ]);
});

test("describes the data that a failover may lose", async () => {
  expect(await getOperationMessages(failover("shop-2"), CLUSTER_WITHOUT_QUORUM)).toEqual([
    "plan: failover: shop-2 recovers the cluster if nothing can be lost, and otherwise only reports the loss",
  ]);
  expect(await getOperationMessages(failover("shop-2", true), CLUSTER_WITHOUT_QUORUM)).toEqual([
    "plan: failover: shop-2 becomes the only member of a new cluster; the other members clone its data",
    "plan: irreversible: commits that exist only on the other members are lost",
  ]);
  expect(await getOperationMessages(failover("shop-2"), ELECTING)).toEqual([
    "plan: failover: the members of shop elect a primary; no data is lost, but they may not choose shop-2",
  ]);
  expect(
    await getOperationMessages(failover("shop-2"), { ...ELECTING, spec: { topology: "async" } }),
  ).toEqual([expect.stringContaining("commits that no replica has received are lost")]);
});
