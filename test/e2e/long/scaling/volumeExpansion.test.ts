/**
 * Tests manual expansion, automatic expansion of full volumes, and a change of StorageClass under load. The
 * disks expand online, as cloud disks do.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../../sandbox/csi";
import { fillVolume } from "../../../../sandbox/faults";
import { kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  waitForHealthyCluster,
  readCluster,
  readInstancePods,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { waitFor } from "../../../kit/waits";
import { patchClusterSpec, switchPrimaryTo } from "../../support/members";
import { expectNoRestartOrFailover, snapshotClusterPods } from "../../support/operatorUpgrade";
import {
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const GROWS: ClusterRef = { namespace: E2E_NAMESPACE, name: "grows" };
const waitUntilUp = () => waitForHealthyCluster(GROWS, { deadlineMs: HEALTHY_TIMEOUT_MS });
/** Covers three consecutive clones. */
const REPLACEMENT_TIMEOUT_MS = 600_000;
/** Writes stop from the time the disks fill up until the first volumes have expanded. */
const MAX_DISK_FULL_OUTAGE_MS = 60_000;

beforeAll(async () => {
  await startCsiDriver();
  const storage = { size: "1536Mi", storageClass: CSI_STORAGE_CLASSES.growing, autoGrow: { max: "4Gi" } };
  await applyCluster(GROWS, { instances: 3, storage });
  await waitUntilUp();
}, 600_000);
afterAll(() => deleteCluster(GROWS), 150_000);

/** Waits until every volume has the minimum size and no expansion is pending. */
async function awaitVolumes(minMib: number, deadlineMs: number): Promise<void> {
  await waitFor(`volumes of ${minMib} MiB`, { deadlineMs, intervalMs: 500 }, async () => {
    const { volumes = [] } = (await readCluster(GROWS))?.status ?? {};
    const text = JSON.stringify(volumes);
    const isDone = volumes.every(({ has, waitsFor }) => waitsFor === undefined && mebibytes(has) >= minMib);
    return volumes.length === 3 && isDone ? { value: undefined } : text;
  });
}

const mebibytes = (size: string): number => Number.parseFloat(size) * (size.endsWith("Gi") ? 1_024 : 1);

clusterTest(
  "increasing storage.size expands all volumes without a restart or failover",
  () =>
    runWithWriters({ ref: GROWS, instanceCount: 3, waitUntilSettled: waitUntilUp }, async (writers) => {
      const before = await snapshotClusterPods(GROWS);
      const at = Date.now();
      await patchClusterSpec(GROWS, { storage: { size: "2Gi" } });
      await awaitVolumes(2_048, HEALTHY_TIMEOUT_MS);
      await writers.waitForCommit(Date.now(), 30_000);
      checkWriteGap("volumes grow by the spec", writers, at);
      await expectNoRestartOrFailover(GROWS, before);
    }),
  GROWS,
);

clusterTest(
  "full volumes expand automatically and writes resume, even while the cluster is paused",
  () =>
    runWithWriters({ ref: GROWS, instanceCount: 3, waitUntilSettled: waitUntilUp }, async (writers) => {
      const { primary } = getPrimaryAndTerm(await waitUntilUp());
      const switched = Date.now();
      await switchPrimaryTo(GROWS, primary === "grows-0" ? "grows-1" : "grows-0");
      await writers.waitForCommit(Date.now(), 30_000);
      checkWriteGap("baseline switchover for full volumes", writers, switched);
      await patchClusterSpec(GROWS, { paused: true });
      const at = Date.now();
      try {
        for (const name of ["grows-0", "grows-1", "grows-2"])
          await fillVolume(getNamespacedPodName(name, GROWS), "/data");
        await writers.waitForCommit(Date.now() + 5_000, MAX_DISK_FULL_OUTAGE_MS);
        checkWriteGap("every volume full", writers, at, MAX_DISK_FULL_OUTAGE_MS);
      } finally {
        await patchClusterSpec(GROWS, { paused: false });
      }
      await awaitVolumes(2_049, HEALTHY_TIMEOUT_MS);
      expect((await readCluster(GROWS))?.spec.storage?.size).toBe("2Gi");
    }),
  GROWS,
);

clusterTest(
  "changing the StorageClass replaces every instance's volume",
  () =>
    runWithWriters({ ref: GROWS, instanceCount: 3, waitUntilSettled: waitUntilUp }, async (writers) => {
      await waitUntilUp();
      const at = Date.now();
      await patchClusterSpec(GROWS, { storage: { storageClass: CSI_STORAGE_CLASSES.fixed } });
      await waitFor(
        "volumes of the other class",
        { deadlineMs: REPLACEMENT_TIMEOUT_MS, intervalMs: 1_000 },
        async () => {
          const { volumes = [], pending } = (await readCluster(GROWS))?.status ?? {};
          const isDone =
            volumes.length === 3 && volumes.every((one) => one.storageClass === CSI_STORAGE_CLASSES.fixed);
          return isDone ? { value: undefined } : JSON.stringify(pending ?? volumes);
        },
      );
      await waitUntilUp();
      checkWriteGap("another StorageClass", writers, at);
      expect(await readInstancePods(GROWS)).toHaveLength(3);
      const claims = ["-n", E2E_NAMESPACE, "get", "pvc", "-l", "porpoise.dev/cluster=grows"];
      const path = "jsonpath={.items[*].spec.storageClassName}";
      expect(await kubectl([...claims, "-o", path])).toBe(
        [1, 2, 3].map(() => CSI_STORAGE_CLASSES.fixed).join(" "),
      );
    }),
  GROWS,
);
