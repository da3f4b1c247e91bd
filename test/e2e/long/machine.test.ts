/**
 * Injects slow disks, hung disks and clock jumps on Kubernetes, by preloading test/faults/shim.c into every
 * process of the pods.
 */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import { appAccess, connectTo } from "../../../testkit/clients/access";
import { awaitHealthy, type ClusterRef } from "../../../testkit/cluster/read";
import { applyCluster, deleteCluster } from "../../../testkit/cluster/create";
import { incident, leadershipOf } from "../../../testkit/faults/incident";
import type { View } from "../../../testkit/cluster/view";
import { sleep, waitFor } from "../../../testkit/waits";
import { insidePod, isProcess, killInPod, podProcesses } from "../../../sandbox/faults";
import { buildShim, Shim } from "../../faults/shim";
import { HANG_MAX_MS, noteGap } from "../silence";
import { NAMESPACE, podOf, scenario, WHOLE_MS, writingTo } from "../shop";

const SHAKY: ClusterRef = { namespace: NAMESPACE, name: "shaky" };
const [LIBRARY, CONTROL] = ["shim.so", "shim.control"];
const env = [
  { name: "LD_PRELOAD", value: `/data/${LIBRARY}` },
  { name: "SHIM_CONTROL", value: `/data/${CONTROL}` },
];

const shims = new Map<string, Shim>();
const whole = (): Promise<View> => awaitHealthy(SHAKY, { deadlineMs: WHOLE_MS });
const shimOf = (instance: string): Shim => {
  const shim = shims.get(instance);
  if (shim === undefined) throw new Error(`${instance} has no shim`);
  return shim;
};

beforeAll(async () => {
  await applyCluster(SHAKY, { instances: 3, pod: { env } });
  const { pods } = await whole();
  const directory = mkdtempSync(join(tmpdir(), "shim-"));
  const library = await buildShim(directory);
  for (const { instance } of pods) {
    const pod = podOf(instance, SHAKY);
    const data = await insidePod(pod, "/data");
    copyFileSync(library, join(data, LIBRARY));
    shims.set(instance, new Shim(library, join(data, CONTROL)));
    // Restart the container so that it loads the library.
    const { pids } = await killInPod(pod, "supervisor");
    await waitFor("the old processes to exit", { deadlineMs: 60_000 }, () =>
      pids.some((pid) => existsSync(`/proc/${pid}`)) ? "a process is still running" : { value: undefined },
    );
    await whole();
    const mysqld = (await podProcesses(pod)).find((process) => isProcess(process, "mysqld"));
    expect(readFileSync(`/proc/${mysqld?.pid}/maps`, "utf8")).toContain(LIBRARY);
  }
  rmSync(directory, { recursive: true });
}, 3 * WHOLE_MS);

afterAll(async () => {
  for (const shim of shims.values()) shim.close();
  await deleteCluster(SHAKY);
}, 150_000);

scenario(
  "a slow disk on the primary loses no row, with or without a failover",
  () =>
    writingTo({ ref: SHAKY, copies: 3 }, async (writers) => {
      const shim = shimOf(leadershipOf(await whole()).primary);
      const at = Date.now();
      shim.slowFsync(300);
      await sleep(5_000);
      shim.slowFsync(0);
      await writers.awaitOk(Date.now(), 30_000);
      await whole();
      noteGap("slow disk", writers, at);
    }),
  SHAKY,
);

scenario(
  "a hung disk on the primary causes a failover",
  () =>
    writingTo({ ref: SHAKY, copies: 3 }, async (writers) => {
      const at = Date.now();
      const { before, after } = await incident(SHAKY, writers, ({ instance }) => {
        shimOf(instance).slowFsync(20_000);
        return Promise.resolve({ at, undo: () => Promise.resolve(shimOf(instance).slowFsync(0)) });
      });
      expect(after.primary).not.toBe(before.primary);
      noteGap("disk hangs", writers, at, HANG_MAX_MS);
    }),
  SHAKY,
);

scenario(
  "moving the primary's clock an hour forward and a day back causes no failover",
  () =>
    writingTo({ ref: SHAKY, copies: 3 }, async (writers) => {
      const start = await whole();
      const { primary, term } = leadershipOf(start);
      const shim = shimOf(primary);
      const ip = start.pods.find(({ instance }) => instance === primary)?.ip ?? "";
      for (const hours of [1, -23, 0]) {
        shim.moveClock(hours * 3_600_000);
        const session = await connectTo(await appAccess(SHAKY), ip, 5_000);
        const [[row]] = await session.query<RowDataPacket[]>("SELECT UNIX_TIMESTAMP() seconds");
        session.destroy();
        expect((Number(row?.["seconds"]) - Date.now() / 1_000) / 3_600).toBeCloseTo(hours, 1);
        await sleep(2_000);
        await writers.awaitOk(Date.now(), 10_000);
      }
      expect(leadershipOf(await whole())).toEqual({ primary, term });
    }),
  SHAKY,
);
