/**
 * Repeats the faults of test/faults on Kubernetes, with a real kubelet, Service and CNI, and clients that
 * only use the Service. Agent crashes, full outages, slow disks and clock jumps are in other files in this
 * folder.
 */
import { afterAll, beforeAll, describe, expect } from "vitest";
import { readClusterCondition, waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  waitForPrimaryInNewTerm,
  PRIMARY_FAULT_INJECTORS,
  measureFaultImpact,
  readPrimaryPodKey,
  getPrimaryAndTerm,
  type PrimaryFaultInjector,
} from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { removeVolumeFiller, fillVolume, killPodProcess } from "../../../../sandbox/faults";
import { MAX_HANG_OUTAGE_MS, checkWriteGap } from "../../support/writeGap";
import {
  expectFailover,
  E2E_NAMESPACE,
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  waitForClusterRecovery,
  ensureHealthyCluster,
  runWithWriters,
} from "../../support/sharedCluster";
import {
  createPartitionFault,
  injectFlappingLink,
  createFreezeFault,
  createSignalFault,
} from "../../support/podFaults";

const PRIMARY_FAULTS: readonly (readonly [what: string, fault: PrimaryFaultInjector, maxMs?: number])[] = [
  ["its mysqld receives an external SIGTERM", createSignalFault("mysqld", "SIGTERM")],
  ["its agent receives an external SIGTERM", createSignalFault("agent", "SIGTERM")],
  ["its supervisor is killed, and the container with it", createSignalFault("supervisor", "SIGKILL")],
  ["its agent and mysqld freeze and later resume", createFreezeFault("agent", "mysqld")],
  ["its mysqld alone freezes", createFreezeFault("mysqld"), MAX_HANG_OUTAGE_MS],
  ["its agent alone freezes", createFreezeFault("agent")],
  ["it is partitioned from its peers but not from its clients", createPartitionFault("both")],
  ["traffic from its peers is dropped", createPartitionFault("in")],
  ["traffic to its peers is dropped", createPartitionFault("out")],
  ["its network link flaps", injectFlappingLink],
];

describe("the primary is replaced and rejoins automatically, without data loss, when", () => {
  clusterTest("its mysqld is killed", () =>
    runUnderWriteLoad({}, async (writers) => {
      await expectFailover(
        "mysqld-sigkill",
        await measureFaultImpact(SHOP_CLUSTER, writers, PRIMARY_FAULT_INJECTORS["mysqld-sigkill"]),
      );
    }),
  );

  clusterTest("its pod is deleted, which triggers a switchover first", () =>
    runUnderWriteLoad({}, async (writers) => {
      const result = await measureFaultImpact(SHOP_CLUSTER, writers, PRIMARY_FAULT_INJECTORS["pod-deleted"]);
      await expectFailover("pod-deleted", result);
      expect(result.after.primary).not.toBe(result.before.primary);
      // Writes were blocked first, so there were no unacknowledged transactions to discard.
      expect(result.rejoin.method).toBe("kept");
    }),
  );

  for (const [what, fault, maxMs] of PRIMARY_FAULTS)
    clusterTest(what, () =>
      runUnderWriteLoad({}, async (writers) => {
        const at = Date.now();
        const { before, after } = await measureFaultImpact(SHOP_CLUSTER, writers, fault);
        expect(after.term).toBeGreaterThan(before.term);
        checkWriteGap(what, writers, at, maxMs);
      }),
    );

  clusterTest("its mysqld dies and the next primary's mysqld dies immediately after promotion", () =>
    runUnderWriteLoad({}, async (writers) => {
      const start = await ensureHealthyCluster();
      const { at } = await killPodProcess(getNamespacedPodName(getPrimaryAndTerm(start).primary), "mysqld");
      const next = await waitForPrimaryInNewTerm(start);
      await killPodProcess(getNamespacedPodName(next.primary), "mysqld");
      await writers.waitForCommit(Date.now(), 60_000);
      await waitForClusterRecovery(start, { allowSameTerm: false });
      checkWriteGap("two primaries in a row", writers, at);
    }),
  );
});

clusterTest("freezing the primary's supervisor loses no row, with or without a failover", () =>
  runUnderWriteLoad({}, async (writers) => {
    const start = await ensureHealthyCluster();
    const pod = start.pods.find(({ instance }) => instance === getPrimaryAndTerm(start).primary);
    if (!pod) throw new Error("the primary has no pod");
    const { at, undo } = await createFreezeFault("supervisor")(pod, SHOP_CLUSTER);
    await undo?.();
    await waitForClusterRecovery(start, { allowSameTerm: true });
    await writers.waitForCommit(Date.now(), 30_000);
    checkWriteGap("supervisor frozen", writers, at);
  }),
);

const TIGHT: ClusterRef = { namespace: E2E_NAMESPACE, name: "tight" };

describe("the primary's disk is full", () => {
  beforeAll(async () => {
    await applyCluster(TIGHT, { instances: 3, storage: { size: "2Gi", storageClass: "limited" } });
    await waitForHealthyCluster(TIGHT, { deadlineMs: HEALTHY_TIMEOUT_MS });
  }, HEALTHY_TIMEOUT_MS);
  afterAll(() => deleteCluster(TIGHT), 150_000);

  const readStorageReason = async (): Promise<string> => {
    return (await readClusterCondition(TIGHT, "StorageHealthy"))?.reason ?? "unknown";
  };

  clusterTest(
    "the cluster fails over and reports the full volume, and the member rejoins once space is freed",
    () =>
      runWithWriters({ ref: TIGHT, instanceCount: 3 }, async (writers) => {
        const start = await waitForHealthyCluster(TIGHT, { deadlineMs: HEALTHY_TIMEOUT_MS });
        const full = await readPrimaryPodKey(TIGHT);
        const at = Date.now();
        try {
          await fillVolume(full, "/data");
          await waitForPrimaryInNewTerm(start);
          await writers.waitForCommit(Date.now(), 30_000);
          await waitFor(
            "the condition StorageHealthy",
            { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
            async () => {
              const reason = await readStorageReason();
              return reason === "Full" ? { value: undefined } : `its reason is ${reason}`;
            },
          );
        } finally {
          await removeVolumeFiller(full, "/data");
        }
        await waitForHealthyCluster(TIGHT, { deadlineMs: HEALTHY_TIMEOUT_MS });
        checkWriteGap("disk full", writers, at);
      }),
    TIGHT,
  );
});
