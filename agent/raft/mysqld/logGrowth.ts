/**
 * Extends the time that the probe may take before the disk counts as hung. A large transaction is written and
 * flushed in one piece at commit, and all others wait behind it: 300 MB takes 15 s at 20 MB/s
 * (docs/adr/0009).
 */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";

/** The size of the newest binary log. */
export interface BinlogGrowth {
  /** The size when commits last completed. Later bytes may not be on disk yet. */
  readonly committedBytes: number;
  readonly currentBytes: number;
}

/**
 * Less growth earns no extra time: any usable disk writes it within the normal limit, and small transactions
 * can add up to it.
 */
const LARGE_BYTES = 64 * 2 ** 20;
/** A slower disk counts as hung. */
const MIN_BYTES_PER_SECOND = 4 * 2 ** 20;

/**
 * `last` is undefined for the first sample. `hasCommitted` means that commits have completed since the last
 * one.
 */
export function updateBinlogGrowth(
  last: BinlogGrowth | undefined,
  currentBytes: number,
  hasCommitted: boolean,
): BinlogGrowth {
  if (last === undefined) return { committedBytes: currentBytes, currentBytes };
  const isNewFile = currentBytes < last.currentBytes;
  if (isNewFile) return { committedBytes: 0, currentBytes };
  return { committedBytes: hasCommitted ? last.currentBytes : last.committedBytes, currentBytes };
}

export function computeLargeCommitGraceMs(growth: BinlogGrowth | undefined): number {
  const grown = growth === undefined ? 0 : growth.currentBytes - growth.committedBytes;
  return grown < LARGE_BYTES ? 0 : (grown / MIN_BYTES_PER_SECOND) * 1_000;
}

/** @throws Error if there is no binary log yet */
export async function findNewestBinlogPath(datadir: string): Promise<string> {
  const names = (await readFile(resolve(datadir, "binlog.index"), "utf8")).trimEnd().split("\n");
  return resolve(datadir, names.at(-1) ?? "");
}
