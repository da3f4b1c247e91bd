/** The file and kernel operations behind the disk probe. */
import { randomBytes } from "node:crypto";
import { constants, readdirSync, readFileSync } from "node:fs";
import { open, stat } from "node:fs/promises";
import { dirname } from "node:path";

/** The totals of a block device since the machine started. */
export interface DiskCounters {
  readonly operations: number;
  readonly bytes: number;
}

export interface DiskIo {
  /** Overwrites one block and flushes it, as often as `shouldWrite` allows. @throws Error if a write fails */
  write(shouldWrite: () => boolean): Promise<void>;
  /** Resolves to undefined if the file is not on a block device, as with NFS, ZFS or tmpfs. */
  readCounters(): Promise<DiskCounters | undefined>;
  /** Returns the total time that the agent's threads have waited for a CPU, or NaN if it is unknown. */
  readCpuWaitMs(): number;
}

const BLOCK_BYTES = 32 * 1_024;
const SECTOR_BYTES = 512;

export function createDiskIo(file: string): DiskIo {
  // Storage that compresses would not write a block of zeros.
  const block = randomBytes(BLOCK_BYTES);
  // The device is looked up once, because stat() on a network volume that hangs would stop the probes.
  let device: string | undefined;
  return {
    async write(shouldWrite) {
      const handle = await open(file, constants.O_WRONLY | constants.O_CREAT | constants.O_DSYNC);
      try {
        while (shouldWrite()) await handle.write(block, 0, block.length, 0);
      } finally {
        await handle.close();
      }
    },
    async readCounters() {
      try {
        device ??= formatDeviceNumber((await stat(dirname(file), { bigint: true })).dev);
        return parseDiskCounters(readFileSync("/proc/diskstats", "utf8"), device);
      } catch {
        return undefined;
      }
    },
    readCpuWaitMs,
  };
}

/** Formats `st_dev` as "major:minor" (makedev(3)). */
export function formatDeviceNumber(device: bigint): string {
  return `${(device >> 8n) & 0xfffn}:${(device & 0xffn) | ((device >> 12n) & 0xffffff00n)}`;
}

/** Finds a device in /proc/diskstats (the kernel's Documentation/admin-guide/iostats.rst). */
export function parseDiskCounters(diskstats: string, device: string): DiskCounters | undefined {
  const fields = diskstats
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .find(([major, minor]) => `${major}:${minor}` === device);
  const read = (index: number): number =>
    /^\d{1,20}$/.test(fields?.[index] ?? "") ? Number(fields?.[index]) : NaN;
  const counters = { operations: read(3) + read(7), bytes: (read(5) + read(9)) * SECTOR_BYTES };
  return Number.isNaN(counters.operations + counters.bytes) ? undefined : counters;
}

/** A write runs on a thread of libuv's pool, so the event loop's own waiting time is not enough. */
function readCpuWaitMs(): number {
  try {
    return readdirSync("/proc/self/task")
      .map((thread) => readFileSync(`/proc/self/task/${thread}/schedstat`, "utf8").split(" ")[1] ?? 0)
      .reduce<number>((sum, nanoseconds) => sum + Number(nanoseconds) / 1e6, 0);
  } catch {
    return NaN;
  }
}
