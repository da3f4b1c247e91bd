import { expect, test } from "vitest";
import { createRaftMetricsObserver } from "./traffic";

test("mysqld actions are recorded with their duration, and messages with their direction", () => {
  let now = 0;
  const seen: unknown[][] = [];
  const traffic = {
    message: (...one: unknown[]) => void seen.push(one),
    verb: (...one: unknown[]) => void seen.push(one),
  };
  const watch = createRaftMetricsObserver(traffic, () => now);
  const message = { type: "timeoutNow", clusterId: "", from: "a", term: 3, cause: "transfer" } as const;
  watch.event({ type: "fenced", term: 3, killed: false }); // No matching action was started.
  watch.action({ do: "verb", term: 3, verb: { verb: "fence" } });
  now = 15;
  watch.event({ type: "fenced", term: 3, killed: false });
  watch.action({ do: "verb", term: 3, verb: { verb: "open" } });
  watch.event({ type: "failed", term: 3, verb: "open", reason: "no" });
  watch.event({ type: "message", message });
  watch.action({ do: "send", to: "b", message });
  expect(seen).toEqual([
    ["fence", "ok", 0.015],
    ["open", "failed", 0],
    ["timeoutNow", "in"],
    ["timeoutNow", "out"],
  ]);
});
