import { expect, test } from "vitest";
import { createCorruptionHandOver } from "./corruptionHandOver";

test.each([
  ["once a minute", {}, 2],
  ["not without automatic failover", { isAutomatic: false }, 0],
  ["not without an intact target", { target: { reason: "shop-1 has corrupt data" } }, 0],
])("a corrupt primary hands over %s", (_, change, expected) => {
  const { isAutomatic, target } = { isAutomatic: true, target: { to: "shop-1" }, ...change };
  let [now, transfers] = [0, 0];
  const handOver = createCorruptionHandOver({
    topology: {
      canCommit: () => true,
      selectSwitchoverTarget: () => target,
      startSwitchover: () => void transfers++,
    },
    isAutomatic: () => isAutomatic,
    now: () => now,
  });
  for (; now < 100_000; now += 1_000) handOver();
  expect(transfers).toBe(expected);
});
