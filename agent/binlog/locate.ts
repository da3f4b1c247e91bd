/**
 * Locates transactions in a server's binary or relay logs. The search starts at the newest file and stops as
 * early as possible, because transactions to discard were written last and a month of logs can be thousands
 * of files.
 */
import { pathExists } from "../../utils/pathExists";
import { getErrorMessage } from "../../utils/errorMessage";
import {
  countGtids,
  EMPTY_GTID_SET,
  hasGtid,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { BinlogKeyLookup } from "../../lib/keyring/encryptedLog";
import { scanBinlogFile, EmptyBinlogError, UnreadableBinlogError, type BinlogTransaction } from "./scan";
import { readBinlogIndex } from "./tail";

/** A run of consecutive, complete transactions. */
export interface BinlogRange {
  readonly file: string;
  readonly from: number;
  /** The end offset, exclusive. */
  readonly to: number;
}

export interface LocatedTransactions {
  /** Oldest first. */
  readonly ranges: readonly BinlogRange[];
  /** The number of transactions that were not found or are incomplete. */
  readonly missingCount: number;
  readonly problems: readonly string[];
}

/** Newest first. A missing index means no logs. An interrupted clone can remove listed files. */
async function listLogs(index: string): Promise<string[]> {
  const files = await readBinlogIndex(index).catch(() => []);
  const exists = await Promise.all(files.map(pathExists));
  return files.filter((_, at) => exists[at]).reverse();
}

/** Searches the files that `index` lists. Never rejects. */
export async function locateTransactions(
  index: string,
  wanted: GtidSet,
  keys?: BinlogKeyLookup,
): Promise<LocatedTransactions> {
  const ranges: BinlogRange[] = [];
  const problems: string[] = [];
  let [left, missingCount] = [wanted, countGtids(wanted)];
  for (const file of await listLogs(index)) {
    if (left.size === 0) break;
    try {
      const { previousGtids } = await scanBinlogFile(file, () => false, keys);
      // The transactions in PREVIOUS_GTIDS are in older files.
      const here = subtractGtidSet(left, previousGtids);
      left = subtractGtidSet(left, here);
      const hits = here.size === 0 ? undefined : await search(file, here, keys);
      ranges.unshift(...(hits?.ranges ?? []));
      missingCount -= hits?.count ?? 0;
      if (hits?.problem !== undefined) problems.push(hits.problem);
    } catch (error) {
      if (!(error instanceof EmptyBinlogError)) problems.push(getErrorMessage(error));
    }
  }
  return { ranges, missingCount, problems };
}

interface SearchResult {
  readonly ranges: readonly BinlogRange[];
  readonly count: number;
  /** Where the file is corrupt. Anything after that point is not included. */
  readonly problem?: string;
}

async function search(file: string, wanted: GtidSet, keys?: BinlogKeyLookup): Promise<SearchResult> {
  const ranges: BinlogRange[] = [];
  let count = 0;
  let from: number | undefined;
  const close = (to: number): void => {
    if (from !== undefined) ranges.push({ file, from, to });
    from = undefined;
  };
  try {
    const visit = ({ offset, gtid }: BinlogTransaction): boolean => {
      if (gtid === undefined || !hasGtid(wanted, gtid)) close(offset);
      else {
        from ??= offset;
        count += 1;
      }
      return true;
    };
    const { endOffset } = await scanBinlogFile(file, visit, keys);
    close(endOffset);
    return { ranges, count };
  } catch (error) {
    if (!(error instanceof UnreadableBinlogError)) throw error;
    if (from !== undefined) count -= 1; // The last transaction may be incomplete.
    close(error.endOffset);
    return { ranges, count, problem: error.message };
  }
}

export interface LoggedGtids {
  readonly gtids: GtidSet;
  readonly problem?: string;
}

const MERGE_BATCH_SIZE = 1_000;

/** Returns all GTIDs in the logs of a server that can no longer start. Never rejects. */
export async function readGtidsFromLogs(index: string, keys?: BinlogKeyLookup): Promise<LoggedGtids> {
  let problem: string | undefined;
  const recordProblem = (error: unknown): void => {
    if (!(error instanceof EmptyBinlogError)) problem ??= getErrorMessage(error);
  };
  for (const file of await listLogs(index)) {
    let gtids: GtidSet | undefined;
    const names: string[] = [];
    const fold = (): void =>
      void (gtids = unionGtidSets(gtids ?? EMPTY_GTID_SET, parseGtidSet(names.splice(0).join(","))));
    await scanBinlogFile(file, () => false, keys).then(
      ({ previousGtids }) => (gtids = previousGtids),
      recordProblem,
    );
    if (gtids === undefined) continue; // Fall back to the previous file.
    const add = ({ gtid }: BinlogTransaction): boolean => {
      if (gtid !== undefined && names.push(gtid) >= MERGE_BATCH_SIZE) fold();
      return true;
    };
    await scanBinlogFile(file, add, keys).catch(recordProblem);
    fold();
    return { gtids, problem };
  }
  return { gtids: EMPTY_GTID_SET, problem };
}
