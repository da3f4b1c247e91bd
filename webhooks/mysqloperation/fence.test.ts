import { expect, test } from "vitest";
import { said, sample, shopCluster, world } from "../common/sample";
import { admission } from "./admission";
import { asked, ILL, MEMBERS, POOLED, QUORUM, type World } from "./sample";

const fence = (...instances: string[]) => ({ type: "fence", fence: { instances } }) as const;

test.each<[string, string[], World | undefined, string]>([
  ["the primary", ["shop-1"], undefined, "is the primary; got shop-1. Switch over first."],
  [
    "a witness",
    ["shop-witness"],
    POOLED,
    "is a witness, which runs no mysqld; got shop-witness. Delete its pod to restart it.",
  ],
  [
    "a voter that the quorum needs",
    ["shop-2"],
    ILL,
    "2 of 3 voters are reachable, and the quorum needs 2; got shop-2. Fence fewer instances, or set force: true if writes may stop.",
  ],
  [
    "two of three voters",
    ["shop-0", "shop-2"],
    undefined,
    "3 of 3 voters are reachable, and the quorum needs 2; got shop-0, shop-2. Fence fewer instances, or set force: true if writes may stop.",
  ],
])("rejects fencing %s", async (_, instances, cluster, text) => {
  expect(await asked(fence(...instances), cluster)).toEqual([`spec.fence.instances: ${text}`]);
});

test("accepts fencing a replica and lists what is postponed", async () => {
  const lines = [
    "plan: fence: mysqld on shop-2 stops; its pod and volume are kept",
    "plan: restarts, upgrades and rebuilds of other instances are postponed while an instance is fenced",
  ];
  expect(await asked(fence("shop-2"))).toEqual(lines);
  expect(await asked({ ...fence("shop-2"), force: true }, ILL)).toEqual(lines);
});

test("allows unfencing a fenced instance, but not rebuilding it", async () => {
  const shop = shopCluster({}, { primary: "shop-1", members: MEMBERS, quorum: QUORUM });
  const fences = { "shop-2": { by: "alice", since: "2026-11-21T12:00:00Z" } };
  const annotations = { "porpoise.dev/fenced": JSON.stringify(fences) };
  const reader = world({ ...shop, metadata: { ...shop.metadata, annotations } });
  const answer = (spec: object): Promise<string[]> =>
    said(admission, sample({ kind: "MySQLOperation", spec: { cluster: "shop", ...spec } }), { reader });
  const unfence = (...instances: string[]) => answer({ type: "unfence", unfence: { instances } });
  expect(await unfence("shop-2")).toEqual(["plan: unfence: mysqld on shop-2 starts and catches up"]);
  expect(await unfence("shop-0")).toEqual([
    "spec.unfence.instances: is not fenced; got shop-0. Choose shop-2.",
  ]);
  expect(await answer({ type: "rebuild", rebuild: { instances: ["shop-2"] } })).toEqual([
    "spec.rebuild.instances: is fenced; got shop-2. Unfence it first.",
  ]);
});
