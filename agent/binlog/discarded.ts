/**
 * The `discarded/` directory, next to mysqld's data directory, holds transactions that a member discarded
 * because the primary does not have them. They are for an administrator to inspect: Porpoise neither replays
 * nor deletes them.
 */
import { createWriteStream } from "node:fs";
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { tryParseJson } from "../../utils/tryParseJson";
import { getErrorMessage } from "../../utils/errorMessage";
import { containsGtidSet, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import { fsyncPath } from "../../utils/fsyncPath";
import type { BinlogRange } from "./locate";
import { streamLogRanges } from "./copyRanges";
import type { BinlogKeyLookup } from "../../lib/keyring/encryptedLog";
import { readFreeDiskBytes } from "../store/diskFull";

const MIB = 1024 ** 2;
/** A typical tail is a few kilobytes, and the volume is needed for data. */
const MAX_DIRECTORY_BYTES = 1024 * MIB;

export interface TransactionsToDiscard {
  readonly gtids: GtidText;
  readonly ranges: readonly BinlogRange[];
  readonly incompleteReason?: string;
}

export interface DiscardDestination {
  /** The keys for encrypted logs. The saved copy of an encrypted log is also encrypted. */
  readonly keys?: BinlogKeyLookup;
  readonly directory: string;
  readonly serverUuid: string;
  readonly discardedAt: Date;
}

export interface DiscardOutcome {
  readonly gtids: GtidText;
  /**
   * The outcome, which starts with "kept in", "kept in part in" or "not kept:". These prefixes are stored on
   * the volume and read back, also across releases, so they must not change.
   */
  readonly kept: string;
}

export const isDiscardFullySaved = ({ kept }: Pick<DiscardOutcome, "kept">): boolean =>
  kept === "" || /^kept in (?!part )/.test(kept);

/**
 * The content of `<name>.json`. `<name>.binlog` exists only if there was something to save and enough space.
 */
interface DiscardRecord extends DiscardOutcome {
  /** The names of the logs that contained the transactions. */
  readonly from: readonly string[];
  readonly serverUuid: string;
  readonly at: string;
}

/**
 * Saves the ranges to `<directory>/<timestamp>-<server uuid>.binlog`, a standalone log that `mysqlbinlog` can
 * read, with a record that lists the GTIDs. Both are on disk when the promise resolves. A record from an
 * earlier attempt is preserved, because it may cover transactions that have since been removed.
 *
 * Never rejects: the member must rejoin whether or not a copy could be saved.
 */
export async function saveDiscardedTransactions(
  discard: TransactionsToDiscard,
  { directory, serverUuid, discardedAt, keys }: DiscardDestination,
): Promise<DiscardOutcome> {
  const { gtids, ranges } = discard;
  const before = await findDiscardRecord(directory, gtids);
  if (before !== undefined) return before;
  const base = join(directory, `${discardedAt.toISOString().replace(/[:.]/g, "-")}-${serverUuid}`);
  const kept = await save(discard, `${base}.binlog`, keys).catch(
    (error: unknown) => `not kept: ${getErrorMessage(error)}`,
  );
  const from = [...new Set(ranges.map(({ file }) => basename(file)))];
  const record: DiscardRecord = { gtids, kept, from, serverUuid, at: discardedAt.toISOString() };
  await writeRecord(`${base}.json`, record).catch(() => undefined); // The event reports the same outcome.
  return record;
}

export async function findDiscardRecord(
  directory: string,
  gtids: GtidText,
): Promise<DiscardRecord | undefined> {
  const names = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith(".json"));
  for (const name of names) {
    const text = await readFile(join(directory, name), "utf8").catch(() => "");
    const record = parseRecord(text);
    if (record !== undefined && containsGtidSet(parseGtidSet(record.gtids), parseGtidSet(gtids)))
      return record;
  }
  return undefined;
}

/** Returns undefined for a record that is incomplete or has no `kept` field. */
function parseRecord(text: string): DiscardRecord | undefined {
  const record = tryParseJson(text) as DiscardRecord | null | undefined;
  return typeof record?.kept === "string" && typeof record.gtids === "string" ? record : undefined;
}

/** @throws Error that explains why no copy was saved. */
async function save(
  { ranges, incompleteReason }: TransactionsToDiscard,
  to: string,
  keys?: BinlogKeyLookup,
): Promise<string> {
  if (ranges.length === 0) throw new Error(incompleteReason ?? "the transactions were not found in any log");
  const directory = dirname(to);
  await mkdir(directory, { recursive: true });
  const spaceError = checkDiscardSpace({
    neededBytes: ranges.reduce((sum, range) => sum + range.to - range.from, 0),
    usedBytes: await measureDirectory(directory),
    freeBytes: await readFreeDiskBytes(directory),
  });
  if (spaceError !== undefined) throw new Error(spaceError);
  const partial = `${to}.part`;
  try {
    await pipeline(streamLogRanges(ranges, keys), createWriteStream(partial));
    await fsyncPath(partial);
    await rename(partial, to);
    await fsyncPath(directory);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
  const file = `${basename(directory)}/${basename(to)}`;
  return incompleteReason === undefined ? `kept in ${file}` : `kept in part in ${file}: ${incompleteReason}`;
}

export interface DiscardSpaceUsage {
  readonly neededBytes: number;
  readonly usedBytes: number;
  readonly freeBytes: number;
}

/**
 * Returns why the transactions are too large to save, or undefined if they fit. Half of the free space is
 * reserved for the mysqld start or clone that follows.
 */
export function checkDiscardSpace({
  neededBytes,
  usedBytes,
  freeBytes,
}: DiscardSpaceUsage): string | undefined {
  if (usedBytes + neededBytes > MAX_DIRECTORY_BYTES)
    return `the transactions need ${formatMib(neededBytes)}, but discarded/ already uses ${formatMib(usedBytes)} of its ${formatMib(MAX_DIRECTORY_BYTES)} limit`;
  if (neededBytes > freeBytes / 2)
    return `the transactions need ${formatMib(neededBytes)}, more than half of the ${formatMib(freeBytes)} free on the volume`;
  return undefined;
}

const formatMib = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`;

async function measureDirectory(directory: string): Promise<number> {
  const sizes = (await readdir(directory)).map(async (name) => (await stat(join(directory, name))).size);
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

async function writeRecord(path: string, record: DiscardRecord): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, `${JSON.stringify(record, undefined, 2)}\n`);
  await fsyncPath(path);
  await fsyncPath(dirname(path));
}
