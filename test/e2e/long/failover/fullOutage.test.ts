/** Stops all members simultaneously and checks that the cluster restarts automatically. */
import { describe, expect } from "vitest";
import { readInstancePods } from "../../../kit/cluster/read";
import { matchesProcessName, listPodProcesses } from "../../../../sandbox/faults";
import { kubectl } from "../../../../sandbox/kube";
import {
  E2E_NAMESPACE,
  getNamespacedPodName,
  SHOP_CLUSTER,
  clusterTest,
  runUnderWriteLoad,
  HEALTHY_TIMEOUT_MS,
  waitForClusterRecovery,
  ensureHealthyCluster,
} from "../../sharedCluster";

describe("a cluster restarts with every acknowledged row after", () => {
  clusterTest("all its pods are deleted", () =>
    runUnderWriteLoad({}, async (writers) => {
      const before = await ensureHealthyCluster();
      const uids = before.pods.map(({ uid }) => uid);
      await kubectl([
        "-n",
        E2E_NAMESPACE,
        "delete",
        "pods",
        "--wait=false",
        ...before.pods.map(({ name }) => name),
      ]);
      await waitForClusterRecovery(before, { sameTerm: false });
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
      await waitForClusterRecovery(before, { sameTerm: false });
      await writers.waitForCommit(Date.now(), HEALTHY_TIMEOUT_MS);
    }),
  );
});
