/**
 * Tests manual expansion, automatic expansion of full volumes, and a change of StorageClass under load. The
 * disks expand online, as cloud disks do.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { DISKS, startDisks } from "../../../sandbox/disks";
import { fillVolume } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { awaitHealthy, readCluster, readPods, type ClusterRef } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { patchSpec, switchTo } from "../members";
import { expectUntouched, snapshot } from "../release";
import { NAMESPACE, podOf, scenario, WHOLE_MS, writingTo } from "../shop";
import { noteGap } from "../silence";

const GROWS: ClusterRef = { namespace: NAMESPACE, name: "grows" };
const whole = () => awaitHealthy(GROWS, { deadlineMs: WHOLE_MS });
/** Covers three consecutive clones. */
const EXCHANGE_MS = 600_000;
/** Writes stop from the time the disks fill up until the first volumes have expanded. */
const FULL_MAX_MS = 60_000;

beforeAll(async () => {
  await startDisks();
  const storage = { size: "1536Mi", storageClass: DISKS.growing, autoGrow: { max: "4Gi" } };
  await applyCluster(GROWS, { instances: 3, storage });
  await whole();
}, 600_000);
afterAll(() => deleteCluster(GROWS), 150_000);

/** Waits until every volume has the minimum size and no expansion is pending. */
async function awaitVolumes(leastMib: number, deadlineMs: number): Promise<void> {
  await waitFor(`volumes of ${leastMib} MiB`, { deadlineMs, everyMs: 500 }, async () => {
    const { volumes = [] } = (await readCluster(GROWS))?.status ?? {};
    const text = JSON.stringify(volumes);
    const isDone = volumes.every(({ has, waitsFor }) => waitsFor === undefined && mebibytes(has) >= leastMib);
    return volumes.length === 3 && isDone ? { value: undefined } : text;
  });
}

const mebibytes = (size: string): number => Number.parseFloat(size) * (size.endsWith("Gi") ? 1_024 : 1);

scenario(
  "increasing storage.size expands all volumes without a restart or failover",
  () =>
    writingTo({ ref: GROWS, copies: 3, settled: whole }, async (writers) => {
      const before = await snapshot(GROWS);
      const at = Date.now();
      await patchSpec(GROWS, { storage: { size: "2Gi" } });
      await awaitVolumes(2_048, WHOLE_MS);
      await writers.awaitOk(Date.now(), 30_000);
      noteGap("volumes grow by the spec", writers, at);
      await expectUntouched(GROWS, before);
    }),
  GROWS,
);

scenario(
  "full volumes expand automatically and writes resume, even while the cluster is paused",
  () =>
    writingTo({ ref: GROWS, copies: 3, settled: whole }, async (writers) => {
      const { primary } = leadershipOf(await whole());
      const switched = Date.now();
      await switchTo(GROWS, primary === "grows-0" ? "grows-1" : "grows-0");
      await writers.awaitOk(Date.now(), 30_000);
      noteGap("baseline switchover for full volumes", writers, switched);
      await patchSpec(GROWS, { paused: true });
      const at = Date.now();
      try {
        for (const name of ["grows-0", "grows-1", "grows-2"]) await fillVolume(podOf(name, GROWS), "/data");
        await writers.awaitOk(Date.now() + 5_000, FULL_MAX_MS);
        noteGap("every volume full", writers, at, FULL_MAX_MS);
      } finally {
        await patchSpec(GROWS, { paused: false });
      }
      await awaitVolumes(2_049, WHOLE_MS);
      expect((await readCluster(GROWS))?.spec.storage?.size).toBe("2Gi");
    }),
  GROWS,
);

scenario(
  "changing the StorageClass replaces every instance's volume",
  () =>
    writingTo({ ref: GROWS, copies: 3, settled: whole }, async (writers) => {
      await whole();
      const at = Date.now();
      await patchSpec(GROWS, { storage: { storageClass: DISKS.fixed } });
      await waitFor("volumes of the other class", { deadlineMs: EXCHANGE_MS, everyMs: 1_000 }, async () => {
        const { volumes = [], pending } = (await readCluster(GROWS))?.status ?? {};
        const isDone = volumes.length === 3 && volumes.every((one) => one.storageClass === DISKS.fixed);
        return isDone ? { value: undefined } : JSON.stringify(pending ?? volumes);
      });
      await whole();
      noteGap("another StorageClass", writers, at);
      expect(await readPods(GROWS)).toHaveLength(3);
      const claims = ["-n", NAMESPACE, "get", "pvc", "-l", "porpoise.dev/cluster=grows"];
      const path = "jsonpath={.items[*].spec.storageClassName}";
      expect(await kubectl([...claims, "-o", path])).toBe([1, 2, 3].map(() => DISKS.fixed).join(" "));
    }),
  GROWS,
);
