import { expect, test } from "vitest";
import { isDrained } from "./storedPod";

const pod = (reason: string, { grace = 120, status = "True" } = {}) => ({
  metadata: { deletionGracePeriodSeconds: grace },
  status: {
    conditions: [
      { type: "Ready", status: "True" },
      { type: "DisruptionTarget", status, reason },
    ],
  },
});

test.each([
  ["evicted", pod("EvictionByEvictionAPI"), true],
  ["evicted with ten seconds to end", pod("EvictionByEvictionAPI", { grace: 10 }), false],
  ["once to be evicted, and now deleted", pod("EvictionByEvictionAPI", { status: "False" }), false],
  ["ended by a node that shuts down", pod("TerminationByKubelet"), false],
  ["preempted", pod("PreemptionByScheduler"), false],
  ["deleted", { metadata: { deletionGracePeriodSeconds: 120 } }, false],
  ["not deleted", { status: pod("EvictionByEvictionAPI").status }, false],
])("a pod that is %s", (_what, stored, expected) => {
  expect(isDrained(stored)).toBe(expected);
});
