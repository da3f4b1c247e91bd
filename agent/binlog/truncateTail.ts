/**
 * Removes the tail of a binary log after saving it, so that an administrator can inspect discarded
 * transactions.
 */
import { open } from "node:fs/promises";
import { saveDiscardedTransactions, type DiscardDestination } from "./discarded";
import type { BinlogTail } from "./tail";

/**
 * Saves the tail (discarded.ts), then truncates the log. mysqld must be stopped. An interrupted call can be
 * repeated.
 * @returns a message that says whether and where the tail was saved
 */
export async function truncateBinlogTail(
  tail: Extract<BinlogTail, { kind: "truncate" }>,
  destination: DiscardDestination,
): Promise<string> {
  const log = await open(tail.file, "r+");
  try {
    const { size } = await log.stat();
    const range = { file: tail.file, from: tail.offset, to: size };
    const { kept } = await saveDiscardedTransactions(
      { gtids: tail.errantGtids, ranges: [range] },
      destination,
    );
    await log.truncate(tail.offset);
    await log.sync();
    return kept;
  } finally {
    await log.close();
  }
}
