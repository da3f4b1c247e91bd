/**
 * Locates transactions in a server's binary or relay logs. The search starts at the newest file and stops as
 * early as possible, because transactions to discard were written last and a month of logs can be thousands
 * of files.
 */
import { existsSync } from "node:fs";
import { errorText } from "../../api/kinds/errorText";
import {
  countGtid,
  EMPTY,
  hasGtid,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";
import type { LogKeys } from "./encrypted";
import { scanFile, EmptyLog, Unreadable, type Transaction } from "./scan";
import { readIndex } from "./tail";

/** A run of consecutive, complete transactions. */
export interface LogRange {
  readonly file: string;
  readonly from: number;
  /** The end offset, exclusive. */
  readonly to: number;
}

export interface Located {
  /** Oldest first. */
  readonly pieces: readonly LogRange[];
  /** The number of transactions that were not found or are incomplete. */
  readonly missing: number;
  /** What could not be read, and why. */
  readonly problems: readonly string[];
}

/**
 * Returns the logs, newest first. A missing index means no logs. An interrupted clone can remove listed
 * files.
 */
async function logsOf(index: string): Promise<string[]> {
  const files = await readIndex(index).catch(() => []);
  return files.filter((file) => existsSync(file)).reverse();
}

/** Searches the files that `index` lists. Never rejects. */
export async function locate(index: string, wanted: GtidSet, keys?: LogKeys): Promise<Located> {
  const pieces: LogRange[] = [];
  const problems: string[] = [];
  let [left, missing] = [wanted, countGtid(wanted)];
  for (const file of await logsOf(index)) {
    if (left.size === 0) break;
    try {
      const { previous } = await scanFile(file, () => false, keys);
      // The transactions in PREVIOUS_GTIDS are in older files.
      const here = subtractGtid(left, previous);
      left = subtractGtid(left, here);
      const hits = here.size === 0 ? undefined : await search(file, here, keys);
      pieces.unshift(...(hits?.pieces ?? []));
      missing -= hits?.count ?? 0;
      if (hits?.problem !== undefined) problems.push(hits.problem);
    } catch (error) {
      if (!(error instanceof EmptyLog)) problems.push(errorText(error));
    }
  }
  return { pieces, missing, problems };
}

interface Hits {
  readonly pieces: readonly LogRange[];
  readonly count: number;
  /** Where the file is corrupt. Anything after that point is not included. */
  readonly problem?: string;
}

async function search(file: string, wanted: GtidSet, keys?: LogKeys): Promise<Hits> {
  const pieces: LogRange[] = [];
  let count = 0;
  let from: number | undefined;
  const close = (to: number): void => {
    if (from !== undefined) pieces.push({ file, from, to });
    from = undefined;
  };
  try {
    const note = ({ offset, gtid }: Transaction): boolean => {
      if (gtid === undefined || !hasGtid(wanted, gtid)) close(offset);
      else {
        from ??= offset;
        count += 1;
      }
      return true;
    };
    const { end } = await scanFile(file, note, keys);
    close(end);
    return { pieces, count };
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error;
    if (from !== undefined) count -= 1; // The last transaction may be incomplete.
    close(error.end);
    return { pieces, count, problem: error.message };
  }
}

export interface LoggedGtids {
  readonly gtids: GtidSet;
  /** Why the set may be incomplete. */
  readonly problem?: string;
}

const FOLD_EVERY = 1_000;

/** Returns all GTIDs in the logs of a server that can no longer start. Never rejects. */
export async function gtidsInLogs(index: string, keys?: LogKeys): Promise<LoggedGtids> {
  let problem: string | undefined;
  const note = (error: unknown): void => {
    if (!(error instanceof EmptyLog)) problem ??= errorText(error);
  };
  for (const file of await logsOf(index)) {
    let held: GtidSet | undefined;
    const names: string[] = [];
    const fold = (): void => void (held = unionGtid(held ?? EMPTY, parseGtidSet(names.splice(0).join(","))));
    await scanFile(file, () => false, keys).then(({ previous }) => (held = previous), note);
    if (held === undefined) continue; // Fall back to the previous file.
    const add = ({ gtid }: Transaction): boolean => {
      if (gtid !== undefined && names.push(gtid) >= FOLD_EVERY) fold();
      return true;
    };
    await scanFile(file, add, keys).catch(note);
    fold();
    return { gtids: held, problem };
  }
  return { gtids: EMPTY, problem };
}
