/** Searches files for plain text that should have been encrypted, either once or while processes write them. */
import * as fs from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { constants, zstdDecompressSync } from "node:zlib";

const ZSTD_MAGIC = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);

/** Also looks into each zstd frame, at any offset. Stores and compressed transactions both use them. */
function containsText(content: Buffer, text: string): boolean {
  if (content.includes(text)) return true;
  for (let at = content.indexOf(ZSTD_MAGIC); at >= 0; at = content.indexOf(ZSTD_MAGIC, at + 1)) {
    const frame = tryDecompress(content.subarray(at));
    if (frame && containsText(frame, text)) return true;
  }
  return false;
}

/** Decompresses the frame at the start, even if it is incomplete or other bytes follow it. */
function tryDecompress(bytes: Buffer): Buffer | undefined {
  try {
    return zstdDecompressSync(bytes.subarray(0, measureFrame(bytes)), {
      finishFlush: constants.ZSTD_e_flush,
    });
  } catch {
    return undefined;
  }
}

/** Skips the frame's header and blocks (RFC 8878, section 3.1.1). The checksum is left out. */
function measureFrame(bytes: Buffer): number {
  const flags = bytes.readUInt8(4);
  const isSingleSegment = (flags & 0x20) !== 0;
  const sizeBytes = [Number(isSingleSegment), 2, 4, 8][flags >> 6] ?? 0;
  let end = 5 + Number(!isSingleSegment) + ([0, 1, 2, 4][flags & 3] ?? 0) + sizeBytes;
  while (end + 3 <= bytes.length) {
    const header = bytes.readUIntLE(end, 3);
    const isRepeatedByte = (header & 6) === 2;
    end += 3 + (isRepeatedByte ? 1 : header >> 3);
    if ((header & 1) === 1) break;
  }
  return end;
}

export async function findFilesContainingText(folder: string, text: string): Promise<string[]> {
  const found: string[] = [];
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    if (!entry.isFile()) continue;
    // mysqld may delete a file during the search.
    const content = await readFile(file).catch(() => Buffer.alloc(0));
    if (containsText(content, text)) found.push(file.slice(folder.length + 1));
  }
  return found;
}

const SWEEP_INTERVAL_MS = 2_000;
/** The harnesses give this name to the folders that stand in for a pod's memory-backed volume. */
const MEMORY_FOLDER = /^memory\b/;
/** Linux reports a write to a file that has never had a name under its inode number. */
const NAMELESS_FILE = /^#\d+$/;

interface HeldFile {
  readonly descriptor: number;
  readonly path: string;
  readonly watcher?: fs.FSWatcher;
  /** The size and time of the last change when the file was searched. */
  searchedVersion?: string;
}

/**
 * Opens each file as soon as it appears, and searches it whenever it has changed. An open file keeps its contents
 * after it is deleted, as the free blocks of a disk do, so even a file that lives only briefly is searched.
 */
export class PlainTextWatcher {
  private readonly held = new Map<number, HeldFile>();
  private readonly found = new Set<string>();
  private readonly timer = setInterval(
    () => void (this.isSweeping || this.search()),
    SWEEP_INTERVAL_MS,
  ).unref();
  private sweeps: Promise<unknown> = Promise.resolve();
  private isSweeping = false;

  constructor(private readonly text: string) {}

  /** Follows the folder and everything in it, also after a rename. */
  watch(folder: string): void {
    this.hold(folder, folder);
  }

  /** Returns every file that has contained the text so far, by the path at which it was first seen. */
  async search(): Promise<string[]> {
    await (this.sweeps = this.sweeps.then(() => this.sweep()));
    return [...this.found];
  }

  /** Searches for the last time. */
  async close(): Promise<string[]> {
    clearInterval(this.timer);
    const found = await this.search();
    for (const inode of this.held.keys()) this.release(inode);
    return found;
  }

  private hold(location: string, path: string): void {
    const descriptor = openUnlessHeld(location, this.held);
    if (descriptor === undefined) return;
    const stats = fs.fstatSync(descriptor);
    if (stats.isFile()) return void this.held.set(stats.ino, { descriptor, path });
    const folder = `/proc/self/fd/${descriptor}/`;
    const visit = (name: string): void => {
      if (MEMORY_FOLDER.test(name)) return;
      if (NAMELESS_FILE.test(name)) this.holdNamelessFile(Number(name.slice(1)), join(path, name));
      else this.hold(folder + name, join(path, name));
    };
    const watcher = fs.watch(folder, { persistent: false }, (event, name) => {
      if (name !== null && (event === "rename" || NAMELESS_FILE.test(name))) visit(name);
    });
    this.held.set(stats.ino, { descriptor, path, watcher });
    for (const name of listFolder(folder)) visit(name);
  }

  /** mysqld creates its temporary files without names, so they can be opened only through its descriptors. */
  private holdNamelessFile(inode: number, path: string): void {
    if (this.held.has(inode)) return;
    for (const pid of listDescendants(process.pid))
      for (const name of listFolder(`/proc/${pid}/fd`)) {
        const location = `/proc/${pid}/fd/${name}`;
        if (readLink(location).endsWith(`/#${inode} (deleted)`)) return this.hold(location, path);
      }
  }

  private async sweep(): Promise<void> {
    this.isSweeping = true;
    for (const [inode, file] of this.held) {
      const stats = fs.fstatSync(file.descriptor);
      const version = `${stats.size} ${stats.ctimeMs}`;
      if (version === file.searchedVersion && stats.nlink === 0) this.release(inode);
      else if (version !== file.searchedVersion && stats.isFile() && !this.found.has(file.path))
        if (containsText(await readWhole(file.descriptor, stats.size), this.text)) this.found.add(file.path);
      file.searchedVersion = version;
    }
    this.isSweeping = false;
  }

  private release(inode: number): void {
    const file = this.held.get(inode);
    this.held.delete(inode);
    file?.watcher?.close();
    if (file) fs.closeSync(file.descriptor);
  }
}

/** Opens a regular file or a folder, and follows only the links in /proc. It may have been deleted already. */
function openUnlessHeld(location: string, held: ReadonlyMap<number, unknown>): number | undefined {
  try {
    const stats = /^\/proc\/\d+\//.test(location) ? fs.statSync(location) : fs.lstatSync(location);
    if (held.has(stats.ino) || !(stats.isFile() || stats.isDirectory())) return undefined;
    return fs.openSync(location, "r");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

async function readWhole(descriptor: number, size: number): Promise<Buffer> {
  const { buffer, bytesRead } = await promisify(fs.read)(descriptor, Buffer.allocUnsafe(size), 0, size, 0);
  return buffer.subarray(0, bytesRead);
}

/** Returns `fallback` if the process or file has gone. */
function unlessGone<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

const listFolder = (folder: string): string[] => unlessGone(() => fs.readdirSync(folder), []);
const readLink = (link: string): string => unlessGone(() => fs.readlinkSync(link), "");

function listDescendants(pid: number): number[] {
  const children = unlessGone(() => fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"), "");
  return (children.match(/\d+/g) ?? []).map(Number).flatMap((child) => [child, ...listDescendants(child)]);
}
