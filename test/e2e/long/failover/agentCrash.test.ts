/** Kills an agent while its mysqld is running. */
import { describe, expect } from "vitest";
import { findLongestWriteGap } from "../../../kit/clients/outage";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { readClusterSnapshot } from "../../../kit/cluster/read";
import { sleep } from "../../../kit/waits";
import { killPodProcess, listPodProcesses } from "../../../../sandbox/faults";
import {
  MAX_WRITE_OUTAGE_MS,
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  waitForClusterRecovery,
  ensureHealthyCluster,
} from "../../sharedCluster";
import { recordWriteGap } from "../../writeGapResults";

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
      await waitForClusterRecovery(before, { sameTerm: true });
      expect(getPrimaryAndTerm(await readClusterSnapshot(SHOP_CLUSTER))).toEqual({ primary, term });
      expect(await mysqldPid(follower)).toBe(pid);
      const silence = findLongestWriteGap(writers.entries(), { from: at, to: Date.now() });
      recordWriteGap("agent killed, follower", silence?.ms ?? NaN);
      expect(silence?.ms).toBeLessThan(MAX_WRITE_OUTAGE_MS);
    }),
  );

  clusterTest("killing the primary's agent loses no row, with or without a failover", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const { primary } = getPrimaryAndTerm(before);
      const { at } = await killPodProcess(getNamespacedPodName(primary), "agent");
      await sleep(WATCH_MS);
      await writers.waitForCommit(Date.now(), 30_000);
      await waitForClusterRecovery(before, { sameTerm: true });
      const silence = findLongestWriteGap(writers.entries(), { from: at, to: Date.now() });
      recordWriteGap("agent killed, leader", silence?.ms ?? NaN);
      expect(silence?.ms).toBeLessThan(MAX_WRITE_OUTAGE_MS);
    }),
  );
});
