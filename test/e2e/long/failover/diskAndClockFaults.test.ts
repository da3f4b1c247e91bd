/**
 * Injects slow disks, hung disks and clock jumps on Kubernetes, by preloading test/faults/members/shim.c into every
 * process of the pods.
 */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { measureFaultImpact, getPrimaryAndTerm } from "../../../kit/faults/incident";
import type { ClusterStateSnapshot } from "../../../kit/cluster/snapshot";
import { sleep, waitFor } from "../../../kit/waits";
import {
  resolvePodPathOnHost,
  matchesProcessName,
  killPodProcess,
  listPodProcesses,
} from "../../../../sandbox/faults";
import { buildPreloadShim, PreloadShimControl } from "../../../faults/members/shim";
import { MAX_HANG_OUTAGE_MS, checkWriteGap } from "../../support/writeGap";
import {
  E2E_NAMESPACE,
  getNamespacedPodName,
  clusterTest,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";

const SHAKY: ClusterRef = { namespace: E2E_NAMESPACE, name: "shaky" };
const [LIBRARY, CONTROL] = ["shim.so", "shim.control"];
const env = [
  { name: "LD_PRELOAD", value: `/data/${LIBRARY}` },
  { name: "SHIM_CONTROL", value: `/data/${CONTROL}` },
];

const shims = new Map<string, PreloadShimControl>();
const waitUntilUp = (): Promise<ClusterStateSnapshot> =>
  waitForHealthyCluster(SHAKY, { deadlineMs: HEALTHY_TIMEOUT_MS });
const getShim = (instance: string): PreloadShimControl => {
  const shim = shims.get(instance);
  if (shim === undefined) throw new Error(`${instance} has no shim`);
  return shim;
};

beforeAll(async () => {
  await applyCluster(SHAKY, { instances: 3, pod: { env } });
  const { pods } = await waitUntilUp();
  const directory = mkdtempSync(join(tmpdir(), "shim-"));
  const library = await buildPreloadShim(directory);
  for (const { instance } of pods) {
    const pod = getNamespacedPodName(instance, SHAKY);
    const data = await resolvePodPathOnHost(pod, "/data");
    copyFileSync(library, join(data, LIBRARY));
    shims.set(instance, new PreloadShimControl(library, join(data, CONTROL)));
    // Restart the container so that it loads the library.
    const { pids } = await killPodProcess(pod, "supervisor");
    await waitFor("the old processes to exit", { deadlineMs: 60_000 }, () =>
      pids.some((pid) => existsSync(`/proc/${pid}`)) ? "a process is still running" : { value: undefined },
    );
    await waitUntilUp();
    const mysqld = (await listPodProcesses(pod)).find((process) => matchesProcessName(process, "mysqld"));
    expect(readFileSync(`/proc/${mysqld?.pid}/maps`, "utf8")).toContain(LIBRARY);
  }
  rmSync(directory, { recursive: true });
}, 3 * HEALTHY_TIMEOUT_MS);

afterAll(async () => {
  for (const shim of shims.values()) shim.close();
  await deleteCluster(SHAKY);
}, 150_000);

clusterTest(
  "a slow disk on the primary loses no row, with or without a failover",
  () =>
    runWithWriters({ ref: SHAKY, instanceCount: 3 }, async (writers) => {
      const shim = getShim(getPrimaryAndTerm(await waitUntilUp()).primary);
      const at = Date.now();
      shim.slowFsync(300);
      await sleep(5_000);
      shim.slowFsync(0);
      await writers.waitForCommit(Date.now(), 30_000);
      await waitUntilUp();
      checkWriteGap("slow disk", writers, at);
    }),
  SHAKY,
);

clusterTest(
  "a hung disk on the primary causes a failover",
  () =>
    runWithWriters({ ref: SHAKY, instanceCount: 3 }, async (writers) => {
      const at = Date.now();
      const { before, after } = await measureFaultImpact(SHAKY, writers, ({ instance }) => {
        getShim(instance).slowFsync(20_000);
        return Promise.resolve({ at, undo: () => Promise.resolve(getShim(instance).slowFsync(0)) });
      });
      expect(after.primary).not.toBe(before.primary);
      checkWriteGap("disk hangs", writers, at, MAX_HANG_OUTAGE_MS);
    }),
  SHAKY,
);

clusterTest(
  "moving the primary's clock an hour forward and a day back causes no failover",
  () =>
    runWithWriters({ ref: SHAKY, instanceCount: 3 }, async (writers) => {
      const start = await waitUntilUp();
      const { primary, term } = getPrimaryAndTerm(start);
      const shim = getShim(primary);
      const ip = start.pods.find(({ instance }) => instance === primary)?.ip ?? "";
      for (const hours of [1, -23, 0]) {
        shim.setClockOffset(hours * 3_600_000);
        const session = await connectWithCredentials(await readApplicationCredentials(SHAKY), ip, 5_000);
        const [[row]] = await session.query<RowDataPacket[]>("SELECT UNIX_TIMESTAMP() seconds");
        session.destroy();
        expect((Number(row?.["seconds"]) - Date.now() / 1_000) / 3_600).toBeCloseTo(hours, 1);
        await sleep(2_000);
        await writers.waitForCommit(Date.now(), 10_000);
      }
      expect(getPrimaryAndTerm(await waitUntilUp())).toEqual({ primary, term });
    }),
  SHAKY,
);
