import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { createDiskIo, formatDeviceNumber, parseDiskCounters, type DiskIo } from "./diskIo";
import { DISK_PROBE_INTERVAL_MS, DiskProbe } from "./diskProbe";

/** A disk whose writes advance a simulated clock. Each write is one operation of 1,000 bytes. */
function createSimulatedDisk() {
  const disk = { nowMs: 0, writeMs: 1, cpuWaitMs: 0, operations: 0, otherLoad: 0, error: "", hangs: false };
  let totalCpuWaitMs = 0;
  const io: DiskIo = {
    async write(shouldWrite) {
      if (disk.hangs) await new Promise(() => undefined);
      if (disk.error !== "") throw new Error(disk.error);
      while (shouldWrite()) {
        disk.nowMs += disk.writeMs + disk.cpuWaitMs;
        totalCpuWaitMs += disk.cpuWaitMs;
        disk.operations += 1;
      }
    },
    readCounters: async () => ({ operations: disk.operations, bytes: disk.operations * 1_000 }),
    readCpuWaitMs: () => totalCpuWaitMs,
  };
  const log = vi.fn();
  const probe = new DiskProbe(io, () => disk.nowMs, log);
  const run = async (intervals: number, change: Partial<typeof disk> = {}) => {
    Object.assign(disk, change);
    for (let interval = 0; interval < intervals; interval++) {
      const endMs = disk.nowMs + DISK_PROBE_INTERVAL_MS;
      await probe.tick();
      await new Promise((resolve) => setImmediate(resolve));
      disk.operations += (disk.otherLoad * DISK_PROBE_INTERVAL_MS) / 1_000;
      disk.nowMs = endMs;
    }
    return probe.status;
  };
  return { disk, probe, log, run };
}

test("the disk probe reports a slow disk after three slow writes, and clears it only when it is clearly faster", async () => {
  const { run } = createSimulatedDisk();
  expect(await run(5)).toBeUndefined();
  expect(await run(1)).toMatchObject({ fsyncMs: 1, slowForMs: undefined });
  expect(await run(3, { writeMs: 300 })).toMatchObject({ fsyncMs: 1, slowForMs: undefined });
  expect(await run(1)).toMatchObject({ fsyncMs: 300, slowForMs: 5_000 });
  expect(await run(6, { writeMs: 70 })).toMatchObject({ fsyncMs: 70, slowForMs: 35_000 });
  expect(await run(4, { writeMs: 5 })).toMatchObject({ fsyncMs: 5, slowForMs: undefined });
});

test("the disk probe does not mistake a shortage of CPU for a slow disk", async () => {
  const { run } = createSimulatedDisk();
  expect(await run(8, { cpuWaitMs: 400 })).toMatchObject({ fsyncMs: 1, slowForMs: undefined });
});

test("the disk probe counts a write that hangs as slow", async () => {
  const { run } = createSimulatedDisk();
  await run(6);
  expect(await run(4, { hangs: true })).toMatchObject({ fsyncMs: 5_000, slowForMs: 5_000 });
});

test("the disk probe reports a load that has ended for as long as the latency that it caused", async () => {
  const { run } = createSimulatedDisk();
  await run(8, { writeMs: 300, otherLoad: 500 });
  for (let interval = 0; interval < 8; interval++) {
    const status = await run(1, { writeMs: 1, otherLoad: 0 });
    if (status?.slowForMs !== undefined) expect(status.load?.operationsPerSecond).toBeGreaterThan(500);
  }
  expect(await run(1)).toMatchObject({ slowForMs: undefined, load: { operationsPerSecond: 1 } });
});

test("the disk probe logs a lasting error once and reports no latency meanwhile", async () => {
  const { run, log } = createSimulatedDisk();
  await run(6);
  expect(await run(4, { error: "EIO" })).toBeUndefined();
  expect(log.mock.calls).toEqual([["the disk probe failed", { error: "EIO" }]]);
});

test.each([
  { name: "measures a slow disk for two seconds", writeMs: 10, operationsPerSecond: 100 },
  { name: "does not extrapolate from a burst that ends early", writeMs: 0, operationsPerSecond: 2_048 },
])("the disk test $name, at most once a minute", async ({ writeMs, operationsPerSecond }) => {
  const { disk, probe, run } = createSimulatedDisk();
  await run(6, { writeMs });
  await probe.runTest();
  expect(probe.status?.tested).toEqual({ operationsPerSecond, bytesPerSecond: operationsPerSecond * 1_000 });
  const { operations } = disk;
  await probe.runTest();
  expect(disk.operations).toBe(operations);
  expect((await run(12))?.tested).toBeUndefined();
});

test("finds a device's reads and writes in /proc/diskstats", () => {
  const text =
    "   7       1 loop1 5 0 16 9 30 4 100 77 0 60 86\n 259     300 nvme0n1 1 0 2 0 3 0 4 0 0 0 0\n";
  expect(parseDiskCounters(text, "7:1")).toEqual({ operations: 35, bytes: 116 * 512 });
  expect(parseDiskCounters(text, formatDeviceNumber(0x11032cn))).toEqual({ operations: 4, bytes: 6 * 512 });
  expect(parseDiskCounters(text, "0:45")).toBeUndefined();
  expect(parseDiskCounters("7 1 loop1 5 0", "7:1")).toBeUndefined();
});

test("repeated disk probe writes overwrite one block of a real file", async () => {
  const directory = createTemporaryDirectory();
  const file = join(directory, "disk-probe");
  let writes = 0;
  await createDiskIo(file).write(() => writes++ < 3);
  expect((await stat(file)).size).toBe(32_768);
});

test("the counters are read without touching the volume again", async () => {
  const directory = createTemporaryDirectory();
  const io = createDiskIo(join(directory, "probe"));
  const isOnBlockDevice = (await io.readCounters()) !== undefined;
  await rm(directory, { recursive: true });
  expect((await io.readCounters()) !== undefined).toBe(isOnBlockDevice);
});
