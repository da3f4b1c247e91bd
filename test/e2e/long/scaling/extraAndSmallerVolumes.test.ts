/**
 * Adds a log volume and then shrinks the data volumes under load. Like cloud disks, the disks can expand
 * online but cannot shrink.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../../sandbox/csi";
import { kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import {
  kubectlInNamespace,
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const LEAN: ClusterRef = { namespace: E2E_NAMESPACE, name: "lean" };
const waitUntilUp = () => waitForHealthyCluster(LEAN, { deadlineMs: HEALTHY_TIMEOUT_MS });
/** Covers three consecutive restarts or clones. */
const ROLLING_MS = 420_000;

beforeAll(async () => {
  await startCsiDriver();
  const storage = { size: "3Gi", storageClass: CSI_STORAGE_CLASSES.growing };
  await applyCluster(LEAN, { instances: 3, storage });
  await waitUntilUp();
}, 600_000);
afterAll(() => deleteCluster(LEAN), 150_000);

/** Waits until every volume satisfies `isDone` and no change is pending. */
async function awaitVolumes(
  description: string,
  isDone: (name: string, has: string) => boolean,
): Promise<void> {
  await waitFor(description, { deadlineMs: ROLLING_MS, intervalMs: 1_000 }, async () => {
    const { status, metadata } = (await readCluster(LEAN)) ?? {};
    const { volumes = [], pending = [], phase } = status ?? {};
    const isSeen = status?.observedGeneration === metadata?.generation;
    const isSettled = isSeen && phase === "Ready" && pending.length === 0;
    const isPresent = volumes.length >= 3 && volumes.every(({ name, has }) => isDone(name, has));
    return isSettled && isPresent ? { value: undefined } : JSON.stringify({ phase, pending, volumes });
  });
}

clusterTest(
  "an extra volume is rolled out to every pod and holds the slow query log",
  () =>
    runWithWriters({ ref: LEAN, instanceCount: 3, waitUntilSettled: waitUntilUp }, async (writers) => {
      const { primary } = getPrimaryAndTerm(await waitUntilUp());
      const switched = Date.now();
      await switchPrimaryTo(LEAN, primary === "lean-0" ? "lean-1" : "lean-0");
      await writers.waitForCommit(Date.now(), 30_000);
      checkWriteGap("baseline switchover for volume changes", writers, switched);
      const at = Date.now();
      const extra = [
        { name: "logs", size: "300Mi", storageClass: CSI_STORAGE_CLASSES.growing, mountPath: "/logs" },
      ];
      const config = { slow_query_log: true, slow_query_log_file: "/logs/slow.log" };
      await patchClusterSpec(LEAN, { storage: { extra }, config });
      await waitFor("six volumes", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 }, async () => {
        const { volumes = [] } = (await readCluster(LEAN))?.status ?? {};
        return volumes.length === 6 ? { value: undefined } : `${volumes.length} volumes`;
      });
      await awaitVolumes("the logs' volumes in use", () => true);
      await waitUntilUp();
      checkWriteGap("a volume for the logs", writers, at);
      for (const name of ["lean-0", "lean-1", "lean-2"]) {
        const [, pod = ""] = getNamespacedPodName(name, LEAN).split("/");
        const exec = ["-n", E2E_NAMESPACE, "exec", pod, "-c", "mysql", "--"];
        expect(await kubectl([...exec, "sh", "-c", "df -P /logs | tail -1; ls /logs"])).toMatch(
          / \/logs\n(.*\n)*slow\.log/,
        );
      }
    }),
  LEAN,
);

clusterTest(
  "shrinking volumes requires the allow annotation and then rebuilds each instance",
  () =>
    runWithWriters({ ref: LEAN, instanceCount: 3, waitUntilSettled: waitUntilUp }, async (writers) => {
      await expect(patchClusterSpec(LEAN, { storage: { size: "2Gi" } })).rejects.toThrow(
        /volumes cannot shrink/,
      );
      const at = Date.now();
      await kubectlInNamespace("annotate", "mysqlcluster", "lean", "porpoise.dev/allow=shrink");
      await patchClusterSpec(LEAN, { storage: { size: "2Gi" } });
      await awaitVolumes("smaller volumes", (name, has) => !name.startsWith("data-") || has === "2Gi");
      await waitUntilUp();
      checkWriteGap("smaller volumes", writers, at);
      const claims = ["-n", E2E_NAMESPACE, "get", "pvc", "-l", "porpoise.dev/cluster=lean"];
      const path = "jsonpath={.items[*].status.capacity.storage}";
      expect((await kubectl([...claims, "-o", path])).split(" ").sort()).toEqual([
        ...["2Gi", "2Gi", "2Gi"],
        ...["300Mi", "300Mi", "300Mi"],
      ]);
    }),
  LEAN,
);
