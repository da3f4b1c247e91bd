import { expect, test } from "vitest";
import { createRaftMetricsObserver } from "./traffic";

test("mysqld actions are recorded with their duration, and messages with their direction", () => {
  let now = 0;
  const seen: unknown[][] = [];
  const traffic = {
    recordMessage: (...one: unknown[]) => void seen.push(one),
    recordAction: (...one: unknown[]) => void seen.push(one),
  };
  const watch = createRaftMetricsObserver(traffic, () => now);
  const message = { type: "timeoutNow", clusterId: "", from: "a", term: 3, cause: "transfer" } as const;
  watch.onEvent({ type: "fenced", term: 3, killed: false }); // No matching action was started.
  watch.onAction({ do: "mysqld", term: 3, mysqldAction: { name: "fence" } });
  now = 15;
  watch.onEvent({ type: "fenced", term: 3, killed: false });
  watch.onAction({ do: "mysqld", term: 3, mysqldAction: { name: "open" } });
  watch.onEvent({ type: "failed", term: 3, actionName: "open", reason: "no" });
  watch.onEvent({ type: "message", message });
  watch.onAction({ do: "send", to: "b", message });
  expect(seen).toEqual([
    ["fence", "ok", 0.015],
    ["open", "failed", 0],
    ["timeoutNow", "in"],
    ["timeoutNow", "out"],
  ]);
});
