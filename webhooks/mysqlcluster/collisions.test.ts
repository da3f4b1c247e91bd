import { expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { listPossiblyCollidingClusters } from "./collisions";
import { buildShopCluster, formatErrors } from "../../test/samples/webhookCluster";
import { validateCluster } from "./validate";

const named = (name: string, ...pools: string[]): MySQLCluster => {
  const readReplicas = pools.map((pool) => ({ name: pool }));
  return buildShopCluster(pools.length > 0 ? { readReplicas } : {}, { metadata: { name } });
};

const listErrors = (next: MySQLCluster, existing: MySQLCluster, previous?: MySQLCluster): string[] => {
  const similarClusters = listPossiblyCollidingClusters(next, previous).includes(existing.metadata.name)
    ? [existing]
    : [];
  return formatErrors(validateCluster(next, previous, { similarClusters }));
};

test("rejects a cluster named like another cluster's Service", () => {
  const expectedMessage = (name: string) =>
    `metadata.name: Service ${name} belongs to cluster shop; got ${name}. Choose a different value.`;
  for (const name of ["shop-primary", "shop-replicas", "shop-instances"])
    expect(listErrors(named(name), named("shop"))).toEqual([expectedMessage(name)]);
  expect(listErrors(named("shop-eu"), named("shop", "eu"))).toEqual([expectedMessage("shop-eu")]);
});

test("rejects a cluster whose Service is named like another cluster", () => {
  expect(listErrors(named("shop"), named("shop-replicas"))).toEqual([
    "metadata.name: Service shop-replicas belongs to cluster shop-replicas; got shop. Choose a different value.",
  ]);
});

test("rejects a pool whose Service is named like another cluster", () => {
  const expectedMessage =
    "spec.readReplicas[0].name: Service shop-eu belongs to cluster shop-eu; got eu. Choose a different value.";
  expect(listErrors(named("shop", "eu"), named("shop-eu"))).toEqual([expectedMessage]);
  expect(listErrors(named("shop", "eu"), named("shop-eu"), named("shop"))).toEqual([expectedMessage]);
});

test("rejects pools of two clusters with the same Service name", () => {
  expect(listErrors(named("shop-eu", "west"), named("shop", "us", "eu-west"))).toEqual([
    "spec.readReplicas[0].name: Service shop-eu-west belongs to cluster shop; got west. Choose a different value.",
  ]);
  expect(listErrors(named("shop", "us", "eu-west"), named("shop-eu", "west"))).toEqual([
    "spec.readReplicas[1].name: Service shop-eu-west belongs to cluster shop-eu; got eu-west. Choose a different value.",
  ]);
});

test.each<[string, MySQLCluster, MySQLCluster, MySQLCluster | undefined]>([
  ["a longer name that matches no Service", named("shop-backup"), named("shop"), undefined],
  ["an ordinal", named("shop-0"), named("shop"), undefined],
  ["the same pool name in another cluster", named("shop", "eu"), named("store", "eu"), undefined],
  ["a collision that predates the rule", named("shop", "eu"), named("shop-primary"), named("shop")],
  ["removing a pool", named("shop"), named("shop-primary"), named("shop", "eu")],
])("reports no collision for %s", (_, next, existing, previous) => {
  expect(listErrors(next, existing, previous)).toEqual([]);
});

test("looks up only clusters that could collide with an added Service", () => {
  const common = ["shop-primary", "shop-replicas", "shop-instances"];
  expect(listPossiblyCollidingClusters(named("shop"))).toEqual(common);
  expect(listPossiblyCollidingClusters(named("shop-eu"))).toEqual([
    "shop",
    ...common.map((n) => n.replace("shop", "shop-eu")),
  ]);
  expect(listPossiblyCollidingClusters(named("shop", "eu-west"), named("shop"))).toEqual([
    "shop-eu",
    "shop-eu-west",
  ]);
  expect(listPossiblyCollidingClusters(named("shop"), named("shop", "eu"))).toEqual([]);
});
