/**
 * Disconnects the primary's node while eight clients write through the Service, with the real kubelet and
 * network.
 */
import { expect } from "vitest";
import { PRIMARY_FAULT_INJECTORS, measureFaultImpact } from "../../kit/faults/incident";
import { expectFailover, SHOP_CLUSTER, clusterTest, runUnderWriteLoad } from "../support/sharedCluster";

clusterTest("fails over when the primary's node is disconnected, and the old primary rejoins", () =>
  runUnderWriteLoad({}, async (writers) => {
    const result = await measureFaultImpact(SHOP_CLUSTER, writers, PRIMARY_FAULT_INJECTORS["node-lost"]);
    await expectFailover("node-lost", result);
    expect(result.after.primary).not.toBe(result.before.primary);
  }),
);
