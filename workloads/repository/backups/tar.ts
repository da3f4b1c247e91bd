/** Packs a data directory into a tar stream and unpacks it. */
import { createReadStream } from "node:fs";
import { mkdir, readdir, stat } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";
import { extract, pack, type Pack } from "tar-stream";
import { writeFileWithBackgroundSync } from "../../store/syncedFile";
import { fsyncPath } from "../../../utils/fsyncPath";

const CHUNK_BYTES = 2 ** 20;
/** Files are synced concurrently, because a schema may have thousands of small ones. */
const MAX_PENDING_SYNCS = 16;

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

export type DataFileReader = (entry: DataDirectoryEntry) => AsyncIterable<Buffer>;

export const createDataFileReader =
  (directory: string): DataFileReader =>
  ({ name, bytes }) =>
    createReadStream(join(directory, name), { highWaterMark: Math.min(CHUNK_BYTES, bytes + 1) });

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
  directory: string,
  entries: readonly DataDirectoryEntry[],
  readFile = createDataFileReader(directory),
): AsyncGenerator<Buffer> {
  const tar = pack();
  const filling = writeEntries(tar, readFile, entries).catch((error: unknown) =>
    tar.destroy(error instanceof Error ? error : new Error(String(error))),
  );
  try {
    yield* tar as AsyncIterable<Buffer>;
  } finally {
    tar.destroy(null);
    await filling;
  }
}

async function writeEntries(
  tar: Pack,
  readFile: DataFileReader,
  entries: readonly DataDirectoryEntry[],
): Promise<void> {
  const whileOpen = guardAgainstClose(tar);
  for (const { name, bytes, isDirectory } of entries) {
    if (isDirectory) {
      tar.entry({ name, type: "directory", mode: 0o750 });
      continue;
    }
    let sink: ReturnType<Pack["entry"]> | undefined;
    const taken = new Promise<void>((resolve, reject) => {
      sink = tar.entry({ name, size: bytes, mode: 0o640 }, (error) => (error ? reject(error) : resolve()));
    });
    taken.catch(() => undefined);
    // A failed archive passes its error on to the open entry, where it would be an uncaught exception.
    sink?.on("error", () => undefined);
    const file = readFile({ name, bytes, isDirectory });
    for await (const chunk of file) if (sink?.write(chunk) === false) await whileOpen(waitForDrain(sink));
    sink?.end(null);
    await whileOpen(taken);
  }
  tar.finalize();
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
