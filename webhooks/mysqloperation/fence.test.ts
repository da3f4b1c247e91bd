import { expect, test } from "vitest";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { operationAdmission } from "./admission";
import {
  getOperationMessages,
  ONE_REPLICA_DOWN,
  HEALTHY_MEMBERS,
  CLUSTER_WITH_WITNESS_AND_POOL,
  HEALTHY_QUORUM,
  type ClusterScenario,
} from "../../test/samples/webhookOperations";

const fence = (...instances: string[]) => ({ type: "fence", fence: { instances } }) as const;

test.each<[string, string[], ClusterScenario | undefined, string]>([
  ["the primary", ["shop-1"], undefined, "is the primary; got shop-1. Switch over first."],
  [
    "a witness",
    ["shop-witness"],
    CLUSTER_WITH_WITNESS_AND_POOL,
    "is a witness, which runs no mysqld; got shop-witness. Delete its pod to restart it.",
  ],
  [
    "a voter that the quorum needs",
    ["shop-2"],
    ONE_REPLICA_DOWN,
    "2 of 3 voters are reachable, and the quorum needs 2; got shop-2. Fence fewer instances, or set force: true if writes may stop.",
  ],
  [
    "two of three voters",
    ["shop-0", "shop-2"],
    undefined,
    "3 of 3 voters are reachable, and the quorum needs 2; got shop-0, shop-2. Fence fewer instances, or set force: true if writes may stop.",
  ],
])("rejects fencing %s", async (_, instances, cluster, text) => {
  expect(await getOperationMessages(fence(...instances), cluster)).toEqual([`spec.fence.instances: ${text}`]);
});

test("accepts fencing a replica and lists what is postponed", async () => {
  const lines = [
    "plan: fence: mysqld on shop-2 stops; its pod and volume are kept",
    "plan: restarts, upgrades and rebuilds of other instances are postponed while an instance is fenced",
  ];
  expect(await getOperationMessages(fence("shop-2"))).toEqual(lines);
  expect(await getOperationMessages({ ...fence("shop-2"), force: true }, ONE_REPLICA_DOWN)).toEqual(lines);
});

test("allows unfencing a fenced instance, but not rebuilding it", async () => {
  const shop = buildRetailCluster(
    {},
    { primary: "shop-1", members: HEALTHY_MEMBERS, quorum: HEALTHY_QUORUM },
  );
  const fences = { "shop-2": { by: "alice", since: "2026-11-21T12:00:00Z" } };
  const annotations = { "porpoise.dev/fenced": JSON.stringify(fences) };
  const reader = createFakeReader({ ...shop, metadata: { ...shop.metadata, annotations } });
  const admit = (spec: object): Promise<string[]> =>
    getAdmissionMessages(
      operationAdmission,
      buildSampleResource({ kind: "MySQLOperation", spec: { cluster: "shop", ...spec } }),
      { reader },
    );
  const unfence = (...instances: string[]) => admit({ type: "unfence", unfence: { instances } });
  expect(await unfence("shop-2")).toEqual(["plan: unfence: mysqld on shop-2 starts and catches up"]);
  expect(await unfence("shop-0")).toEqual([
    "spec.unfence.instances: is not fenced; got shop-0. Choose shop-2.",
  ]);
  expect(await admit({ type: "rebuild", rebuild: { instances: ["shop-2"] } })).toEqual([
    "spec.rebuild.instances: is fenced; got shop-2. Unfence it first.",
  ]);
});
