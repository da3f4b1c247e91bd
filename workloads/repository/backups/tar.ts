/** Packs a data directory into a tar stream and unpacks it. */
import { once } from "node:events";
import { constants, mkdir, open, readdir, stat } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";
import { extract, pack, type Header } from "tar-stream";
import { readAll, writeFileWithBackgroundSync } from "../../store/syncedFile";
import { fsyncPath } from "../../../utils/fsyncPath";
import { mapAhead } from "../../../utils/mapAhead";
import { allocateBlock, BLOCK_BYTES } from "./blockPool";

const TAR_RECORD_BYTES = 512;
/** Files are synced concurrently, because a schema may have thousands of small ones. */
const MAX_PENDING_SYNCS = 16;
/** The kernel does not read ahead of direct I/O. */
const CONCURRENT_READS = 2;

/**
 * Files that belong to one server rather than to its data, or that every start recreates. A copied `auto.cnf`
 * would give two servers the same UUID, and old doublewrite files would write stale pages into new data
 * (docs/design/mysql.md, Clone).
 */
const SERVER_LOCAL_FILES =
  /^(auto\.cnf|mysqld-auto\.cnf|.*\.pem|ib_buffer_pool|ibtmp\d+|#innodb_temp|#clone|#ib_.*dblwr|binlog\..*|relay[.-].*|.*\.(sock|lock|pid|err))$/;

/** Checks a top-level name in the data directory. Users choose the names of tablespace files, such as `relay.ibd`. */
export const isIncludedInBackup = (name: string): boolean =>
  /\.ib[du]$/.test(name) || !SERVER_LOCAL_FILES.test(name);

export interface DataDirectoryEntry {
  /** The slash-separated path relative to the data directory. */
  readonly name: string;
  readonly bytes: number;
  readonly isDirectory: boolean;
}

/** An entry that is being restored. Its content must be read to the end before the next entry. */
export interface StreamedEntry extends Pick<DataDirectoryEntry, "name" | "bytes"> {
  /** Absent for a directory. */
  readonly content?: AsyncIterable<Buffer>;
}

/** A piece of the uncompressed stream of a backup. */
export interface StreamPiece {
  readonly bytes: Buffer;
  /** The block of a file that the bytes encode. Absent for what lies between the files. */
  readonly block?: Buffer;
}

/**
 * Yields a file's blocks, of which only the last is shorter than BLOCK_BYTES. A stage must not keep a block that it
 * has passed on, because the last stage releases it.
 */
export type DataFileReader = (entry: DataDirectoryEntry) => AsyncIterable<Buffer>;

/**
 * Whole blocks bypass the page cache where the file system allows it. Filling the cache and copying from it would
 * take a sixth of an upload's CPU time, and would displace the cached files of other pods.
 */
export const createDataFileReader = (directory: string): DataFileReader =>
  async function* ({ name, bytes }) {
    const path = join(directory, name);
    const file = await open(path);
    const direct =
      bytes < BLOCK_BYTES
        ? undefined
        : await open(path, constants.O_RDONLY | constants.O_DIRECT).catch(() => undefined);
    const createSizeError = (): Error =>
      new Error(`the size of ${name} changed from ${bytes} bytes during the backup. Take it again`);
    const readBlock = async (position: number): Promise<Buffer> => {
      const block = allocateBlock(Math.min(BLOCK_BYTES, bytes - position));
      const isRead =
        direct && block.length === BLOCK_BYTES && (await readAll(direct, block, position).catch(() => false));
      // Some file systems refuse direct I/O only at the read. Any other error occurs again here.
      if (!isRead && !(await readAll(file, block, position))) throw createSizeError();
      return block;
    };
    const positions = Array.from({ length: Math.ceil(bytes / BLOCK_BYTES) }, (_, at) => at * BLOCK_BYTES);
    try {
      yield* mapAhead(positions, readBlock, CONCURRENT_READS);
      if ((await file.stat()).size !== bytes) throw createSizeError();
    } finally {
      await Promise.all([file.close(), direct?.close()]);
    }
  };

/**
 * Lists everything to back up, with each folder before its contents. The order is part of the stored format
 * (docs/design/differential-format.md).
 */
export async function listDataDirectory(directory: string): Promise<DataDirectoryEntry[]> {
  const found: DataDirectoryEntry[] = [];
  const walk = async (below: string): Promise<void> => {
    const all = await readdir(join(directory, below), { withFileTypes: true });
    const names = all.sort((a, b) => (a.name < b.name ? -1 : 1));
    for (const each of names) {
      if (below === "" && !isIncludedInBackup(each.name)) continue;
      const name = below === "" ? each.name : `${below}/${each.name}`;
      if (each.isDirectory()) {
        found.push({ name, bytes: 0, isDirectory: true });
        await walk(name);
      } else if (each.isFile())
        found.push({ name, bytes: (await stat(join(directory, name))).size, isDirectory: false });
      else
        throw new Error(
          `cannot back up ${join(directory, name)}: it is neither a regular file nor a directory`,
        );
    }
  };
  await walk("");
  return found;
}

/** Streams the entries as a tar archive. The files must not change in the meantime. */
export async function* packDataDirectory(
  entries: readonly DataDirectoryEntry[],
  readFile: DataFileReader,
): AsyncGenerator<StreamPiece> {
  for (const entry of entries) {
    const { name, bytes: size, isDirectory } = entry;
    const header: TarHeader = isDirectory
      ? { name, type: "directory", mode: 0o750 }
      : { name, size, mode: 0o640 };
    yield { bytes: await encodeTarHeader(header) };
    if (isDirectory) continue;
    for await (const block of readFile(entry)) yield { bytes: block, block };
    const padding = (TAR_RECORD_BYTES - (size % TAR_RECORD_BYTES)) % TAR_RECORD_BYTES;
    if (padding > 0) yield { bytes: Buffer.alloc(padding) };
  }
  yield { bytes: Buffer.alloc(2 * TAR_RECORD_BYTES) };
}

type TarHeader = Partial<Header> & Pick<Header, "name">;

/** Takes the header from an archive that is then discarded, because the library has no function for it alone. */
async function encodeTarHeader(header: TarHeader): Promise<Buffer> {
  const tar = pack();
  tar.entry(header).on("error", () => undefined);
  await once(tar, "readable");
  const records: Buffer[] = [];
  for (let record; (record = tar.read() as Buffer | null);) records.push(record);
  tar.destroy();
  return Buffer.concat(records);
}

interface Emitter {
  once(event: "drain" | "close", listener: () => void): unknown;
}

const waitForDrain = (stream: Emitter): Promise<void> =>
  new Promise((resolve) => stream.once("drain", () => resolve()));

/**
 * Returns a function that awaits one step at a time and rejects if the stream closes, because it will never
 * drain after that. Racing each step against one long-lived promise would retain memory for every chunk.
 */
function guardAgainstClose(stream: Emitter): (step: Promise<void>) => Promise<void> {
  let failure: Error | undefined;
  let rejectStep: ((error: Error) => void) | undefined;
  stream.once("close", () => {
    failure = new Error("the tar stream was closed prematurely");
    rejectStep?.(failure);
  });
  return (step) =>
    new Promise((resolve, reject) => {
      rejectStep = reject;
      step.then(resolve, reject);
      if (failure) reject(failure);
    });
}

export const unpackDataDirectory = (
  source: AsyncIterable<Buffer>,
  directory: string,
  maxBytes: number,
): Promise<void> => writeDataDirectory(readTarEntries(source), directory, maxBytes);

/** @throws Error for an entry that is neither a file nor a directory */
export async function* readTarEntries(source: AsyncIterable<Buffer>): AsyncGenerator<StreamedEntry> {
  const tar = extract();
  const feeding = feed(source, tar);
  feeding.catch((error: Error) => tar.destroy(error));
  for await (const entry of tar) {
    const { name, type, size: bytes = 0 } = entry.header;
    if (type === "directory") {
      yield { name, bytes };
      entry.resume();
    } else if (type === "file") yield { name, bytes, content: entry as AsyncIterable<Buffer> };
    else
      throw new Error(
        `the backup contains ${name} of type ${String(type)}, but only files and directories are allowed`,
      );
  }
  await feeding;
}

/**
 * Writes the entries into an empty directory and syncs everything to disk.
 * @throws Error if an entry is outside the directory or the files exceed `maxBytes` in total
 */
export async function writeDataDirectory(
  entries: AsyncIterable<StreamedEntry>,
  directory: string,
  maxBytes: number,
): Promise<void> {
  const folders = new Set([directory]);
  const pendingSyncs: Promise<void>[] = [];
  let bytes = 0;
  for await (const { name, bytes: size, content } of entries) {
    const path = resolveEntryPath(directory, name);
    bytes += size;
    if (bytes > maxBytes)
      throw new Error(
        `the backup contains more than the ${maxBytes} bytes stated in its manifest. It may have been tampered with, so restore another backup`,
      );
    await mkdir(content ? dirname(path) : path, { recursive: true, mode: 0o750 });
    if (content) pendingSyncs.push((await writeFileWithBackgroundSync(path, content, 0o640)).whenSynced);
    if (pendingSyncs.length > MAX_PENDING_SYNCS) await pendingSyncs.shift();
    folders.add(dirname(path));
  }
  await Promise.all(pendingSyncs);
  for (const folder of folders) await fsyncPath(folder);
}

function resolveEntryPath(directory: string, name: string): string {
  const inside = normalize(name);
  if (inside.startsWith("/") || inside.split("/").includes(".."))
    throw new Error(`the backup contains a path outside the data directory: ${name}`);
  return join(directory, inside);
}

async function feed(source: AsyncIterable<Buffer>, tar: ReturnType<typeof extract>): Promise<void> {
  const whileOpen = guardAgainstClose(tar);
  for await (const chunk of source) if (!tar.write(chunk)) await whileOpen(waitForDrain(tar));
  tar.end(null);
}
