/**
 * Finds the tail of a previous primary's binary log: the transactions that the elected leader does not have
 * (protocol.md, The previous primary; mysql.md, Rewinding).
 *
 * Only the last file may be truncated. No other file can contain transactions that the engine has not
 * committed, because log rotation waits for them. Truncation is also impossible if a transaction to keep
 * follows an errant one, since it would remove both.
 */
import { readFile } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { formatGtidSet, hasGtid, subtractGtidSet, type GtidSet, type GtidText } from "../../api/mysql/gtid";
import { formatGtidList } from "../../api/mysql/binlog";
import type { BinlogKeyLookup } from "../../lib/keyring/encryptedLog";
import { scanBinlogFile, UnreadableBinlogError, type BinlogTransaction } from "./scan";

export type BinlogTail =
  | { readonly kind: "none" }
  | {
      readonly kind: "truncate";
      readonly file: string;
      /** The file's new length. */
      readonly offset: number;
      readonly errantGtids: GtidText;
    }
  | { readonly kind: "impossible"; readonly reason: string; readonly errantGtids: GtidText };

/** Returns the paths in order. Relative ones are resolved against the index's directory. */
export async function readBinlogIndex(index: string): Promise<string[]> {
  const lines = (await readFile(index, "utf8")).split("\n").filter((line) => line !== "");
  return lines.map((line) => (isAbsolute(line) ? line : join(dirname(index), line)));
}

/** `keep` has the GTIDs to keep. Reads only the last file, whose PREVIOUS_GTIDS covers the others. */
export async function findErrantTail(
  index: string,
  keep: GtidSet,
  keys?: BinlogKeyLookup,
): Promise<BinlogTail> {
  const file = (await readBinlogIndex(index)).at(-1);
  if (file === undefined) return { kind: "none" };
  const transactions: BinlogTransaction[] = [];
  let errantSeen = false;
  try {
    const visit = (transaction: BinlogTransaction): boolean => {
      errantSeen ||= !isKept(transaction, keep);
      if (errantSeen) transactions.push(transaction); // Only the tail is held in memory.
      return true;
    };
    const { previousGtids } = await scanBinlogFile(file, visit, keys);
    return classifyTail({ file, keep, earlierErrant: subtractGtidSet(previousGtids, keep), transactions });
  } catch (error) {
    if (error instanceof UnreadableBinlogError)
      return { kind: "impossible", reason: error.message, errantGtids: "" };
    throw error;
  }
}

function isKept({ gtid }: BinlogTransaction, keep: GtidSet): boolean {
  return gtid !== undefined && hasGtid(keep, gtid);
}

interface FoundTail {
  readonly file: string;
  readonly keep: GtidSet;
  readonly earlierErrant: GtidSet;
  /** The first errant transaction and all that follow it. */
  readonly transactions: readonly BinlogTransaction[];
}

function classifyTail({ file, keep, earlierErrant, transactions }: FoundTail): BinlogTail {
  const names = transactions.flatMap(({ gtid }) => (gtid === undefined ? [] : [gtid]));
  const errantGtids = formatGtidList(names.filter((gtid) => !hasGtid(keep, gtid)));
  const impossible = (reason: string, all = errantGtids): BinlogTail => ({
    kind: "impossible",
    reason,
    errantGtids: all,
  });
  if (earlierErrant.size > 0) {
    const all = formatGtidList([formatGtidSet(earlierErrant), errantGtids]);
    return impossible("an earlier binary log contains transactions that the primary does not have", all);
  }
  const [first] = transactions;
  if (first === undefined) return { kind: "none" };
  if (names.length < transactions.length)
    return impossible("the end of the binary log contains transactions without a GTID");
  if (transactions.some((transaction) => isKept(transaction, keep)))
    return impossible("an errant transaction is followed by transactions that the primary has");
  return { kind: "truncate", file, offset: first.offset, errantGtids };
}
