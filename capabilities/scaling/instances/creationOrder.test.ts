import { expect, test } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { listDeclaredMembers } from "../../../api/kinds/members";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { listMembersToApply } from "./creationOrder";

const ALL = ["shop-0", "shop-1", "shop-2"];

test.each([
  ["the first instance is created alone", { sets: [] }, ["shop-0"]],
  ["the others wait while it has no node", {}, ["shop-0"]],
  ["the others follow once it has a node", { nodeName: "node3" }, ALL],
  ["the others keep waiting for the default scheduler", { ageMs: 61_000 }, ["shop-0"]],
  ["the others wait only a minute for another scheduler", { ageMs: 61_000, schedulerName: "gang" }, ALL],
  ["the members of a cluster that was stopped also wait", { sets: ALL, replicas: 0 }, ["shop-0"]],
  ["an existing member is still updated", { sets: ["shop-0", "shop-2"] }, ["shop-0", "shop-2"]],
  ["no member waits after the first election", { initialised: true }, ALL],
])("after a restore, %s", (_, state, expected) => {
  const { sets = ["shop-0"], replicas = 1, ageMs = 0, initialised = false, ...spec } = state;
  const cluster = buildSampleCluster({ bootstrap: { restore: { backup: "nightly" } } });
  const creationTimestamp = new Date(0).toISOString();
  const members = listMembersToApply(
    { cluster, initialised, now: new Date(ageMs) },
    listDeclaredMembers(cluster),
    {
      existing: new Map(sets.map((name) => [name, { spec: { replicas } }])),
      pods: [{ metadata: { labels: { [LABEL.member]: "shop-0" }, creationTimestamp }, spec }],
    },
  );
  expect(members.map(({ name }) => name)).toEqual(expected);
});
