/** Reads the lines that are appended to a file, and follows the file across rotations. */
import { open, rename, rm, stat, type FileHandle } from "node:fs/promises";
import { LineSplitter } from "./lines";

export interface FileReadPosition {
  readonly inode: number;
  readonly offset: number;
}

export interface TailedLines {
  readonly lines: readonly string[];
  readonly isAtEnd: boolean;
}

export const getRotatedLogPath = (path: string): string => `${path}.1`;

const NO_FILE = { ino: 0, size: 0 };

const CHUNK_BYTES = 256 * 1024;

export class FileTailer {
  private lines = new LineSplitter();

  /** Resumes at `position`, or starts at the current end of the file if it is undefined. */
  constructor(
    readonly path: string,
    public position?: FileReadPosition,
  ) {}

  /** Reads the next chunk. A missing file counts as empty. @throws Error if the file cannot be read */
  async read(): Promise<TailedLines> {
    const file = await openIfExists(this.path);
    try {
      const { ino: inode, size } = (await file?.stat()) ?? NO_FILE;
      this.position ??= { inode, offset: size };
      if (this.position.inode !== inode) return await this.readRotatedFile(inode);
      if (file === undefined) return { lines: [], isAtEnd: true };
      // The file was truncated.
      if (size < this.position.offset) this.position = { inode, offset: 0 };
      return await this.readFrom(file, inode);
    } finally {
      await file?.close();
    }
  }

  /** A rotation loses bytes if the previously rotated file is still being read. */
  async countBytesLostByRotation(): Promise<number> {
    const [now, former] = await Promise.all(
      [this.path, getRotatedLogPath(this.path)].map((path) => stat(path).catch(() => undefined)),
    );
    if (former === undefined || former.ino !== this.position?.inode) return 0;
    return former.size - this.position.offset + (now?.size ?? 0);
  }

  /** Reads the rest of the rotated file, then moves to the start of its replacement. */
  private async readRotatedFile(next: number): Promise<TailedLines> {
    const file = await openIfExists(getRotatedLogPath(this.path));
    try {
      if (file !== undefined && (await file.stat()).ino === this.position?.inode) {
        const chunk = await this.readFrom(file, this.position.inode);
        if (!chunk.isAtEnd) return chunk;
        this.position = { inode: next, offset: 0 };
        return { ...chunk, isAtEnd: false };
      }
      this.lines = new LineSplitter();
      this.position = { inode: next, offset: 0 };
      return { lines: [], isAtEnd: false };
    } finally {
      await file?.close();
    }
  }

  private async readFrom(file: FileHandle, inode: number): Promise<TailedLines> {
    const offset = this.position?.offset ?? 0;
    const { bytesRead, buffer } = await file.read(Buffer.alloc(CHUNK_BYTES), 0, CHUNK_BYTES, offset);
    this.position = { inode, offset: offset + bytesRead };
    return { lines: this.lines.push(buffer.subarray(0, bytesRead)), isAtEnd: bytesRead < CHUNK_BYTES };
  }
}

/**
 * Renames the file, replacing the previously rotated one. The writer keeps writing to the renamed file until
 * `reopen` makes it open a new one.
 */
export async function rotateLogFile(path: string, reopen: () => Promise<void>): Promise<void> {
  await rm(getRotatedLogPath(path), { force: true });
  await rename(path, getRotatedLogPath(path));
  await reopen();
}

async function openIfExists(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, "r");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
