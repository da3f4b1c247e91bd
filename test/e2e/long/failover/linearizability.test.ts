/** Checks that clients of the primary Service see no stale read and no lost write across failovers. */
import { expect } from "vitest";
import { measureFaultImpact, type PrimaryFaultInjector } from "../../../kit/faults/incident";
import { sleep } from "../../../kit/waits";
import { buildLinearizabilityChecker, checkLinearizability } from "../../../faults/history";
import { createPartitionFault, createSignalFault } from "../podFaults";
import { HistoryRecorderProcess } from "../historyRecorder";
import { SHOP_CLUSTER, clusterTest, runUnderWriteLoad } from "../../sharedCluster";

/** The pause between faults, which lets each primary serve some reads and writes. */
const BETWEEN_MS = 2_000;

const FAULTS: readonly PrimaryFaultInjector[] = [
  createSignalFault("mysqld", "SIGKILL"),
  createPartitionFault("both"),
  createPartitionFault("in"),
];

clusterTest("reads and writes stay linearizable while primaries are killed and partitioned", () =>
  runUnderWriteLoad({ writers: 2 }, async (writers) => {
    const checker = await buildLinearizabilityChecker();
    const recorders = await HistoryRecorderProcess.start(
      SHOP_CLUSTER,
      Math.floor(Date.now() / 1000) % 1_000_000,
    );
    try {
      for (const fault of FAULTS) {
        await sleep(BETWEEN_MS);
        await measureFaultImpact(SHOP_CLUSTER, writers, fault);
      }
    } finally {
      const history = await recorders.stop();
      const judged = await checkLinearizability(checker, history);
      console.log(
        `${judged.operations} operations, ${judged.unknown} with unknown outcome: ${judged.result}`,
      );
      expect(judged).toMatchObject({ result: "ok", illegal: null });
      expect(judged.operations).toBeGreaterThan(500);
    }
  }),
);
