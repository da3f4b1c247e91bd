/**
 * How long a row may take to commit before its disk counts as hung. A large transaction is written and
 * flushed as a whole when it commits, and all others wait behind it: 300 MB take a disk of 20 MB/s 15 s
 * (docs/adr/0009).
 */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";

/** Bytes of the newest binary log. */
export interface LogGrowth {
  /** Size when commits were last seen to finish; what came since may not be on the disk yet. */
  readonly before: number;
  readonly bytes: number;
}

/**
 * Any useful disk writes less than that within the usual limit, and many small transactions may add up to it.
 */
const LARGE_BYTES = 64 * 2 ** 20;
/** A disk that writes less in a second is as good as hung. */
const SLOWEST_BYTES = 4 * 2 ** 20;

/**
 * After a look at the log; `last` undefined: the first one. `passed`: commits have finished since the last
 * look.
 */
export function growthAfter(last: LogGrowth | undefined, bytes: number, passed: boolean): LogGrowth {
  if (last === undefined) return { before: bytes, bytes };
  const isNewFile = bytes < last.bytes;
  if (isNewFile) return { before: 0, bytes };
  return { before: passed ? last.bytes : last.before, bytes };
}

/** More time for the disk than usual, ms. */
export function graceMs(growth: LogGrowth | undefined): number {
  const grown = growth === undefined ? 0 : growth.bytes - growth.before;
  return grown < LARGE_BYTES ? 0 : (grown / SLOWEST_BYTES) * 1_000;
}

/** Its path. @throws Error when there is none yet */
export async function newestLog(datadir: string): Promise<string> {
  const names = (await readFile(resolve(datadir, "binlog.index"), "utf8")).trimEnd().split("\n");
  return resolve(datadir, names.at(-1) ?? "");
}
