/**
 * Keeps the agent's program code in the page cache. Large commits fill the cache with binary logs, and the
 * kernel then evicts the parts of Node.js that have not run recently. The next use of such a part blocks the
 * event loop, and with it the heartbeats, until a busy disk has delivered the page. An unprivileged pod cannot
 * lock that much memory, so the agent reads the files on the thread pool, which marks them as recently used.
 */
import { readFileSync } from "node:fs";
import { open, readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

const CHECK_INTERVAL_MS = 2_000;
/** Less reclaim activity than this (32 MiB of 4 KiB pages) does not endanger recently used pages. */
const SCANNED_PAGES_PER_REFRESH = 8_192;
/** If the code does not fit in memory, reading it takes at most a fifth of the disk's time. */
const PAUSE_PER_READ_TIME = 4;

/** Runs for the life of the process. While the node reclaims no memory, it only reads one counter. */
export async function keepProgramCodeResident(): Promise<never> {
  const buffer = Buffer.allocUnsafe(1 << 20);
  let scannedAtRefresh = -Infinity;
  for (let pauseMs = CHECK_INTERVAL_MS; ;) {
    await sleep(pauseMs, undefined, { ref: false });
    const startMs = performance.now();
    const scanned = parseScannedFilePages(readVmstat());
    if (scanned - scannedAtRefresh >= SCANNED_PAGES_PER_REFRESH) {
      scannedAtRefresh = scanned;
      const libraries = parseSharedLibraries(await readFile("/proc/self/maps", "utf8").catch(() => ""));
      // /proc/self/exe is the running program even after an upgrade has replaced its file.
      for (const path of ["/proc/self/exe", ...libraries])
        await readAndDiscard(path, buffer).catch(() => undefined);
    }
    pauseMs = Math.max(CHECK_INTERVAL_MS, PAUSE_PER_READ_TIME * (performance.now() - startMs));
  }
}

/** The counter covers the node and all of its cgroups. Kernels before 5.8 do not have it. */
const parseScannedFilePages = (vmstat: string): number =>
  Number(/^pgscan_file (\d+)$/m.exec(vmstat)?.[1] ?? 0);

const parseSharedLibraries = (maps: string): Set<string> => new Set(maps.match(/(?<= )\/\S+\.so[.\d]*$/gm));

/** The file never blocks, and reading it on the thread pool would wake the process several times. */
function readVmstat(): string {
  try {
    return readFileSync("/proc/vmstat", "utf8");
  } catch {
    return "";
  }
}

async function readAndDiscard(path: string, buffer: Buffer): Promise<void> {
  const file = await open(path);
  try {
    while ((await file.read(buffer, 0, buffer.length)).bytesRead > 0);
  } finally {
    await file.close();
  }
}
