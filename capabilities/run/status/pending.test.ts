import { expect, test } from "vitest";
import { sample } from "../../../testkit/controller/fakes";
import { membersFrom } from "../../cluster/members/members";
import { pendingOf } from "./pending";
import type { Observed } from "../observed";

const members = membersFrom(sample(), []);
const outdated = [
  { name: "shop-1", why: "innodb_page_cleaners" },
  { name: "shop-0", why: "pod template a -> b" },
];

test.each<[string, Partial<Observed>, string[] | undefined]>([
  ["nothing is to be done", { rollout: { outdated: [], byHand: false } }, undefined],
  [
    "restarts: the next step holds up all of them",
    { rollout: { outdated, byHand: false, waitsFor: "shop-2: starts mysqld" } },
    [
      "shop-1 restarts (innodb_page_cleaners): waits for shop-2: starts mysqld",
      "shop-0 restarts (pod template a -> b): waits for shop-2: starts mysqld",
    ],
  ],
  [
    "a restart was begun in this run",
    { rollout: { outdated: outdated.slice(0, 1), byHand: false } },
    ["shop-1 restarts (innodb_page_cleaners): waits for its turn"],
  ],
  [
    "an instance leaves",
    { retirement: { waiting: [{ name: "shop-2", waitsFor: "shop-0 to let it go" }], removed: [] } },
    ["shop-2 leaves: waits for shop-0 to let it go"],
  ],
  [
    "a volume grows, another has",
    {
      volumes: [
        { name: "data-shop-0-0", instance: "shop-0", wantedBytes: 2 ** 31, hasBytes: 2 ** 31 },
        {
          ...{ name: "data-shop-1-0", instance: "shop-1", wantedBytes: 2 ** 31, hasBytes: 2 ** 30 },
          waitsFor: "its storage to enlarge it",
        },
      ],
    },
    ["volume of shop-1 grows to 2Gi: waits for its storage to enlarge it"],
  ],
  ["the cluster stops", { stop: { waitsFor: "shop-1 to end" } }, ["stop: waits for shop-1 to end"]],
  ["it is stopped", { stop: {} }, undefined],
])("builds status.pending when %s", (_, observed, lines) =>
  expect(pendingOf({ observed, members })).toEqual(lines),
);

test("truncates status.pending to the schema's limits", () => {
  const many = Array.from({ length: 70 }, (_, i) => ({ name: `shop-${i}`, why: "x".repeat(600) }));
  const lines = pendingOf({ observed: { rollout: { outdated: many, byHand: false } }, members }) ?? [];
  expect([lines.length, Math.max(...lines.map((line) => line.length))]).toEqual([64, 512]);
});
