/** Crashes of one agent and of all members, and the linearizability of reads and writes across failovers. */
import { describe, expect } from "vitest";
import { killPodProcess, listPodProcesses, matchesProcessName } from "../../../../sandbox/faults";
import { buildLinearizabilityChecker, checkLinearizability } from "../../../faults/members/history";
import { findLongestWriteGap } from "../../../kit/clients/outage";
import { readClusterSnapshot, readInstancePods } from "../../../kit/cluster/read";
import {
  getPrimaryAndTerm,
  measureFaultImpact,
  type PrimaryFaultInjector,
} from "../../../kit/faults/incident";
import { sleep } from "../../../kit/waits";
import {
  kubectlInNamespace,
  MAX_WRITE_OUTAGE_MS,
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  waitForClusterRecovery,
  ensureHealthyCluster,
  HEALTHY_TIMEOUT_MS,
} from "../../support/sharedCluster";
import { recordWriteGap } from "../../support/writeGapResults";
import { HistoryRecorderProcess } from "../../support/historyRecorder";
import { createPartitionFault, createSignalFault } from "../../support/podFaults";

/** Several election timeouts, so that any election would have started. */
const WATCH_MS = 6000;

const mysqldPid = async (instance: string): Promise<number | undefined> =>
  (await listPodProcesses(getNamespacedPodName(instance))).find(({ comm }) => comm === "mysqld")?.pid;

describe("agent crash", () => {
  clusterTest("killing a replica's agent causes no failover and no mysqld restart", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const { primary, term } = getPrimaryAndTerm(before);
      const follower = [...before.members.keys()].find((name) => name !== primary) ?? "";
      const pid = await mysqldPid(follower);
      const { at } = await killPodProcess(getNamespacedPodName(follower), "agent");
      await sleep(WATCH_MS);
      await waitForClusterRecovery(before, { allowSameTerm: true });
      expect(getPrimaryAndTerm(await readClusterSnapshot(SHOP_CLUSTER))).toEqual({ primary, term });
      expect(await mysqldPid(follower)).toBe(pid);
      const writeGap = findLongestWriteGap(writers.entries(), { from: at, to: Date.now() });
      recordWriteGap("agent killed, follower", writeGap?.durationMs ?? NaN);
      expect(writeGap?.durationMs).toBeLessThan(MAX_WRITE_OUTAGE_MS);
    }),
  );

  clusterTest("killing the primary's agent loses no row, with or without a failover", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const { primary } = getPrimaryAndTerm(before);
      const { at } = await killPodProcess(getNamespacedPodName(primary), "agent");
      await sleep(WATCH_MS);
      await writers.waitForCommit(Date.now(), 30_000);
      await waitForClusterRecovery(before, { allowSameTerm: true });
      const writeGap = findLongestWriteGap(writers.entries(), { from: at, to: Date.now() });
      recordWriteGap("agent killed, leader", writeGap?.durationMs ?? NaN);
      expect(writeGap?.durationMs).toBeLessThan(MAX_WRITE_OUTAGE_MS);
    }),
  );
});

describe("a cluster restarts with every acknowledged row after", () => {
  clusterTest("all its pods are deleted", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const uids = before.pods.map(({ uid }) => uid);
      await kubectlInNamespace("delete", "pods", "--wait=false", ...before.pods.map(({ name }) => name));
      await waitForClusterRecovery(before, { allowSameTerm: false });
      const now = (await readInstancePods(SHOP_CLUSTER)).map(({ uid }) => uid);
      expect(now.filter((uid) => uids.includes(uid))).toEqual([]);
      await writers.waitForCommit(Date.now(), HEALTHY_TIMEOUT_MS);
    }),
  );

  clusterTest("all its mysqlds and agents are killed", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const running = await Promise.all(
        before.pods.map(({ instance }) => listPodProcesses(getNamespacedPodName(instance))),
      );
      const victims = running
        .flat()
        .filter((one) => matchesProcessName(one, "agent") || matchesProcessName(one, "mysqld"));
      expect(victims.length).toBe(6);
      // Find all processes before killing any, because a supervisor stops mysqld when its agent dies.
      for (const { pid } of victims) process.kill(pid, "SIGKILL");
      await waitForClusterRecovery(before, { allowSameTerm: false });
      await writers.waitForCommit(Date.now(), HEALTHY_TIMEOUT_MS);
    }),
  );
});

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
      const verdict = await checkLinearizability(checker, history);
      console.log(
        `${verdict.operations} operations, ${verdict.unknown} with unknown outcome: ${verdict.result}`,
      );
      expect(verdict).toMatchObject({ result: "ok", illegal: null });
      expect(verdict.operations).toBeGreaterThan(500);
    }
  }),
);
