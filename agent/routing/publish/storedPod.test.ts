import { expect, test } from "vitest";
import { getEvictionGraceMs } from "./storedPod";

const pod = (reason: string, status = "True") => ({
  metadata: { deletionGracePeriodSeconds: 120 },
  spec: { containers: [{ name: "mysql" }] },
  status: {
    conditions: [
      { type: "Ready", status: "True" },
      { type: "DisruptionTarget", status, reason },
    ],
  },
});
const evicted = pod("EvictionByEvictionAPI");

test.each([
  ["evicted", evicted, 120_000],
  ["evicted with a sidecar", { ...evicted, spec: { containers: [{ name: "mysql" }, { name: "mesh" }] } }, 0],
  ["deleted after a cancelled eviction", pod("EvictionByEvictionAPI", "False"), 0],
  ["terminated by a node shutdown", pod("TerminationByKubelet"), 0],
  ["preempted", pod("PreemptionByScheduler"), 0],
  ["deleted", { ...evicted, status: {} }, 0],
  ["not deleted", { ...evicted, metadata: {} }, 0],
])("computes the drain grace period of a pod that is %s", (_what, stored, expected) => {
  expect(getEvictionGraceMs(stored)).toBe(expected);
});
