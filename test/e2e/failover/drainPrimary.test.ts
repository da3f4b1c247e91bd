/** Tests `kubectl drain` of the primary's node. */
import { expect } from "vitest";
import { PRIMARY_FAULT_INJECTORS, measureFaultImpact } from "../../kit/faults/incident";
import { findWritablePrimary } from "../../kit/cluster/snapshot";
import { waitFor } from "../../kit/waits";
import { readFirstPrimaryChangeReason } from "../support/members";
import {
  expectFailover,
  readSharedClusterView,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  ensureHealthyCluster,
} from "../support/sharedCluster";

/** Returns the phase that the primary reports while it keeps serving in a terminating pod. */
const waitForEvictedPrimary = (): Promise<string> =>
  waitFor(
    "the evicted primary to report that it is still serving",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
    async () => {
      const { phase = "there is no primary" } = findWritablePrimary(await readSharedClusterView()) ?? {};
      return phase.includes("evicted") ? { value: phase } : phase;
    },
  );

clusterTest("draining the primary's node causes a switchover, and the member returns to that node", () =>
  runUnderWriteLoad(LIGHT_WRITE_LOAD, async (writers) => {
    const { pods } = await ensureHealthyCluster();
    const at = Date.now();
    const [result, phase] = await Promise.all([
      measureFaultImpact(SHOP_CLUSTER, writers, PRIMARY_FAULT_INJECTORS["node-drained"]),
      waitForEvictedPrimary(),
    ]);
    expect(phase).toContain("the switchover is delayed by 15 s (failover.drainDelay)");
    await expectFailover("node-drained", result);
    expect(await readFirstPrimaryChangeReason(SHOP_CLUSTER, at)).toBe("SwitchedOver");
    // Writes were blocked first, so there were no unacknowledged transactions to discard.
    expect(result.rejoin.method).toBe("kept");
    const now = await readSharedClusterView();
    const recreated = now.pods.filter(({ uid }) => !pods.some((pod) => pod.uid === uid));
    expect(recreated.map(({ instance }) => instance)).toEqual([result.before.primary]);
    const nodeByInstance = new Map(pods.map(({ instance, node }) => [instance, node]));
    expect(recreated.map(({ node }) => node)).toEqual([nodeByInstance.get(result.before.primary)]);
  }),
);
