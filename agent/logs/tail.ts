/** Reads the lines that are appended to a file, and follows the file across rotations. */
import { open, rename, rm, stat, type FileHandle } from "node:fs/promises";
import { Lines } from "./lines";

export interface Position {
  readonly inode: number;
  readonly offset: number;
}

export interface Piece {
  readonly lines: readonly string[];
  /** The read reached the end of the file. */
  readonly isAtEnd: boolean;
}

export const formerOf = (path: string): string => `${path}.1`;

const NO_FILE = { ino: 0, size: 0 };

const PIECE_BYTES = 256 * 1024;

export class Tail {
  private lines = new Lines();

  /** Resumes at `position`, or starts at the current end of the file if it is undefined. */
  constructor(
    readonly path: string,
    public position?: Position,
  ) {}

  /** Reads the next chunk. A missing file counts as empty. @throws Error if the file cannot be read */
  async read(): Promise<Piece> {
    const file = await openIfThere(this.path);
    try {
      const { ino: inode, size } = (await file?.stat()) ?? NO_FILE;
      this.position ??= { inode, offset: size };
      if (this.position.inode !== inode) return await this.readFormer(inode);
      if (file === undefined) return { lines: [], isAtEnd: true };
      // The file was truncated.
      if (size < this.position.offset) this.position = { inode, offset: 0 };
      return await this.readFrom(file, inode);
    } finally {
      await file?.close();
    }
  }

  /**
   * Returns how many bytes a rotation would skip now, because the previously rotated file is still being
   * read.
   */
  async missedByCut(): Promise<number> {
    const [now, former] = await Promise.all(
      [this.path, formerOf(this.path)].map((path) => stat(path).catch(() => undefined)),
    );
    if (former === undefined || former.ino !== this.position?.inode) return 0;
    return former.size - this.position.offset + (now?.size ?? 0);
  }

  /** Reads the rest of the rotated file, then moves to the start of its replacement. */
  private async readFormer(next: number): Promise<Piece> {
    const file = await openIfThere(formerOf(this.path));
    try {
      if (file !== undefined && (await file.stat()).ino === this.position?.inode) {
        const piece = await this.readFrom(file, this.position.inode);
        if (!piece.isAtEnd) return piece;
        this.position = { inode: next, offset: 0 };
        return { ...piece, isAtEnd: false };
      }
      this.lines = new Lines();
      this.position = { inode: next, offset: 0 };
      return { lines: [], isAtEnd: false };
    } finally {
      await file?.close();
    }
  }

  private async readFrom(file: FileHandle, inode: number): Promise<Piece> {
    const offset = this.position?.offset ?? 0;
    const { bytesRead, buffer } = await file.read(Buffer.alloc(PIECE_BYTES), 0, PIECE_BYTES, offset);
    this.position = { inode, offset: offset + bytesRead };
    return { lines: this.lines.push(buffer.subarray(0, bytesRead)), isAtEnd: bytesRead < PIECE_BYTES };
  }
}

/**
 * Renames the file, replacing the previously rotated one. The writer keeps writing to the renamed file until
 * `reopen` makes it open a new one.
 */
export async function cut(path: string, reopen: () => Promise<void>): Promise<void> {
  await rm(formerOf(path), { force: true });
  await rename(path, formerOf(path));
  await reopen();
}

async function openIfThere(path: string): Promise<FileHandle | undefined> {
  try {
    return await open(path, "r");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
