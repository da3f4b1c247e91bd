import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { buildClusterMembers } from "../cluster/members/members";
import { listPendingChanges } from "./pending";
import type { ObservedClusterState } from "../reconciler/observed";

const members = buildClusterMembers(buildSampleCluster(), []);
const outdated = [
  { name: "shop-1", reason: "innodb_page_cleaners" },
  { name: "shop-0", reason: "pod template a -> b" },
];

test.each<[string, Partial<ObservedClusterState>, string[] | undefined]>([
  ["nothing is pending", { rollout: { outdated: [], isOnDelete: false } }, undefined],
  [
    "one wait blocks all restarts",
    { rollout: { outdated, isOnDelete: false, waitsFor: "shop-2 to become ready" } },
    [
      "Restarting shop-1 (innodb_page_cleaners): waiting for shop-2 to become ready",
      "Restarting shop-0 (pod template a -> b): waiting for shop-2 to become ready",
    ],
  ],
  [
    "a restart has just started",
    { rollout: { outdated: outdated.slice(0, 1), isOnDelete: false } },
    ["Restarting shop-1 (innodb_page_cleaners): waiting for its turn"],
  ],
  [
    "an instance is being removed",
    { scaleIn: { waiting: [{ name: "shop-2", waitsFor: "a primary" }], removed: [] } },
    ["Removing shop-2: waiting for a primary"],
  ],
  [
    "one of two volumes is still expanding",
    {
      volumes: [
        { name: "data-shop-0-0", instance: "shop-0", desiredBytes: 2 ** 31, capacityBytes: 2 ** 31 },
        {
          name: "data-shop-1-0",
          instance: "shop-1",
          desiredBytes: 2 ** 31,
          capacityBytes: 2 ** 30,
          waitsFor: "the storage driver",
        },
      ],
    },
    ["Expanding the volume of shop-1 to 2Gi: waiting for the storage driver"],
  ],
  [
    "the cluster is stopping",
    { stop: { waitsFor: "shop-1 to shut down" } },
    ["Stopping the cluster: waiting for shop-1 to shut down"],
  ],
  ["the cluster is stopped", { stop: {} }, undefined],
])("builds status.pending when %s", (_, observed, lines) =>
  expect(listPendingChanges({ observed, members })).toEqual(lines),
);

test("truncates status.pending to the schema's limits", () => {
  const many = Array.from({ length: 70 }, (_, i) => ({ name: `shop-${i}`, reason: "x".repeat(600) }));
  const lines =
    listPendingChanges({ observed: { rollout: { outdated: many, isOnDelete: false } }, members }) ?? [];
  expect([lines.length, Math.max(...lines.map((line) => line.length))]).toEqual([64, 512]);
});
