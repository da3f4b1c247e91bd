/**
 * The `discarded/` directory, next to mysqld's data directory, holds transactions that a member discarded
 * because the primary does not have them. They are for an administrator to inspect: Porpoise neither replays
 * nor deletes them.
 */
import { createWriteStream } from "node:fs";
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { errorText } from "../../api/kinds/errorText";
import { containsGtid, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import { syncPath } from "../../api/wire/syncPath";
import type { LogRange } from "./locate";
import { contentsOf } from "./copyRanges";
import type { LogKeys } from "./encrypted";
import { freeBytes } from "../store/diskFull";

const MIB = 1024 ** 2;
/**
 * The limit for the whole directory. A typical tail is a few kilobytes, and the volume is needed for data.
 */
const KEPT_BYTES_MAX = 1024 * MIB;

export interface Discard {
  readonly gtids: GtidText;
  readonly pieces: readonly LogRange[];
  /** Why the ranges are incomplete. Absent if they are complete. */
  readonly lacks?: string;
}

export interface DiscardPlace {
  /** The keys for encrypted logs. The saved copy of an encrypted log is also encrypted. */
  readonly keys?: LogKeys;
  readonly directory: string;
  readonly serverUuid: string;
  readonly at: Date;
}

export interface SavedDiscard {
  readonly gtids: GtidText;
  /**
   * The outcome, which starts with "kept in", "kept in part in" or "not kept:". These prefixes are stored on
   * the volume and read back, also across releases, so they must not change.
   */
  readonly kept: string;
}

/** Returns true if every discarded transaction was saved, or if there were none. */
export const isWhole = ({ kept }: Pick<SavedDiscard, "kept">): boolean =>
  kept === "" || /^kept in (?!part )/.test(kept);

/**
 * The content of `<name>.json`. `<name>.binlog` exists only if there was something to save and enough space.
 */
interface Note extends SavedDiscard {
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
export async function saveDiscarded(
  discard: Discard,
  { directory, serverUuid, at, keys }: DiscardPlace,
): Promise<SavedDiscard> {
  const { gtids, pieces } = discard;
  const before = await findNote(directory, gtids);
  if (before !== undefined) return before;
  const base = join(directory, `${at.toISOString().replace(/[:.]/g, "-")}-${serverUuid}`);
  const kept = await save(discard, `${base}.binlog`, keys).catch(
    (error: unknown) => `not kept: ${errorText(error)}`,
  );
  const from = [...new Set(pieces.map(({ file }) => basename(file)))];
  const note: Note = { gtids, kept, from, serverUuid, at: at.toISOString() };
  await writeNote(`${base}.json`, note).catch(() => undefined); // The event reports the same outcome.
  return note;
}

async function findNote(directory: string, gtids: GtidText): Promise<Note | undefined> {
  const names = (await readdir(directory).catch(() => [])).filter((name) => name.endsWith(".json"));
  for (const name of names) {
    const text = await readFile(join(directory, name), "utf8").catch(() => "");
    const note = parseNote(text);
    if (note !== undefined && containsGtid(parseGtidSet(note.gtids), parseGtidSet(gtids))) return note;
  }
  return undefined;
}

/** Returns undefined for a record that is incomplete or has no `kept` field. */
function parseNote(text: string): Note | undefined {
  try {
    const note = JSON.parse(text) as Partial<Note>;
    return typeof note.kept === "string" && typeof note.gtids === "string" ? (note as Note) : undefined;
  } catch {
    return undefined;
  }
}

/** @throws Error that explains why no copy was saved. */
async function save({ pieces, lacks }: Discard, to: string, keys?: LogKeys): Promise<string> {
  if (pieces.length === 0) throw new Error(lacks ?? "the transactions were not found in any log");
  const directory = dirname(to);
  await mkdir(directory, { recursive: true });
  const refusal = refusalOf({
    bytes: pieces.reduce((sum, piece) => sum + piece.to - piece.from, 0),
    heldBytes: await sizeOf(directory),
    freeBytes: await freeBytes(directory),
  });
  if (refusal !== undefined) throw new Error(refusal);
  const partial = `${to}.part`;
  try {
    await pipeline(contentsOf(pieces, keys), createWriteStream(partial));
    await syncPath(partial);
    await rename(partial, to);
    await syncPath(directory);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
  const file = `${basename(directory)}/${basename(to)}`;
  return lacks === undefined ? `kept in ${file}` : `kept in part in ${file}: ${lacks}`;
}

export interface DiscardSize {
  readonly bytes: number;
  /** The current size of the directory. */
  readonly heldBytes: number;
  readonly freeBytes: number;
}

/**
 * Returns why the transactions are too large to save, or undefined if they fit. Half of the free space is
 * reserved for the mysqld start or clone that follows.
 */
export function refusalOf({ bytes, heldBytes, freeBytes }: DiscardSize): string | undefined {
  if (heldBytes + bytes > KEPT_BYTES_MAX)
    return `the transactions need ${mib(bytes)}, but discarded/ already uses ${mib(heldBytes)} of its ${mib(KEPT_BYTES_MAX)} limit`;
  if (bytes > freeBytes / 2)
    return `the transactions need ${mib(bytes)}, more than half of the ${mib(freeBytes)} free on the volume`;
  return undefined;
}

const mib = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`;

async function sizeOf(directory: string): Promise<number> {
  const sizes = (await readdir(directory)).map(async (name) => (await stat(join(directory, name))).size);
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

async function writeNote(path: string, note: Note): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, `${JSON.stringify(note, undefined, 2)}\n`);
  await syncPath(path);
  await syncPath(dirname(path));
}
