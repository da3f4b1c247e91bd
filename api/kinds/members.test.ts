import { expect, test } from "vitest";
import { computeServerId } from "../mysql/serverId";
import { listDeclaredMembers, listDeclaredVoters } from "./members";
import type { MySQLClusterSpec } from "./mysqlcluster";
import { sortInRestartOrder } from "../plan/rollout";

const shop = (spec: MySQLClusterSpec) => ({ metadata: { name: "shop", namespace: "retail" }, spec });

test.each<[string, MySQLClusterSpec, string[]]>([
  ["an empty spec", {}, ["shop-0 voter", "shop-1 voter", "shop-2 voter"]],
  ["skipped ordinals", { skipOrdinals: [1, 5] }, ["shop-0 voter", "shop-2 voter", "shop-3 voter"]],
  ["a witness", { instances: 2, witness: {} }, ["shop-0 voter", "shop-1 voter", "shop-witness witness"]],
  [
    "pools",
    {
      instances: 1,
      readReplicas: [
        { name: "reports", instances: 2 },
        { name: "hourago", delay: "1h" },
      ],
    },
    ["shop-0 voter", "shop-reports-0 learner", "shop-reports-1 learner", "shop-hourago-0 learner 1h"],
  ],
])("lists the members of a cluster with %s", (_, spec, list) => {
  const text = listDeclaredMembers(shop(spec)).map(
    ({ name, kind, delay }) => `${name} ${kind}${delay === "0s" ? "" : ` ${delay}`}`,
  );
  expect(text).toEqual(list);
});

test("server IDs count up from serverIdBase and never collide with those of read replicas", () => {
  const pools = [..."abcdef"].map((name) => ({ name }));
  const idsAt = (serverIdBase: number) => {
    const cluster = shop({ serverIdBase, skipOrdinals: [1], readReplicas: pools });
    return listDeclaredMembers(cluster).map((member) => computeServerId(cluster, member));
  };
  expect(idsAt(100).slice(0, 3)).toEqual([100, 102, 103]);
  const [, , , ...others] = idsAt(100);
  for (const id of others) expect(new Set(idsAt(id - 2)).size).toBe(9);
});

test("the instances and the witness vote, but read replicas do not", () => {
  const spec = { instances: 2, witness: {}, readReplicas: [{ name: "reports" }] };
  expect(listDeclaredVoters(shop(spec)).map(({ name }) => name)).toEqual([
    "shop-0",
    "shop-1",
    "shop-witness",
  ]);
});

test("restarts read replicas first and the primary last", () => {
  const spec = { instances: 4, witness: {}, readReplicas: [{ name: "reports", instances: 2 }] };
  // The schema allows four instances with a witness, so this spec covers every kind of member.
  expect(sortInRestartOrder(listDeclaredMembers(shop(spec)), "shop-2").map(({ name }) => name)).toEqual([
    "shop-reports-1",
    "shop-reports-0",
    "shop-witness",
    "shop-3",
    "shop-1",
    "shop-0",
    "shop-2",
  ]);
});
