/**
 * Brings `state.json` to the disk, so that a power cut leaves the old text or the new one. Elections wait for
 * it, three times in a row.
 *
 * A new file takes five calls, each of which waits for a thread on busy CPUs, and two commits of the file
 * system's journal. A change within the first sector is written in place: one wait, and no journal.
 */
import { constants } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { replaceFile } from "../../api/wire/replaceFile";
import { freeBytes as freeOnDisk } from "./diskFull";
import { SECTOR } from "./record";

interface Written {
  readonly handle: FileHandle;
  readonly bytes: Buffer;
}

export class StateFile {
  /** Undefined: what the file holds is not known. */
  private written: Written | undefined;

  constructor(
    private readonly path: string,
    private readonly freeBytes = freeOnDisk,
  ) {}

  /** One at a time. @throws the error of the file system */
  async write(text: string): Promise<void> {
    const bytes = Buffer.from(text);
    const { written } = this;
    this.written = undefined;
    if (written !== undefined && (await this.overwrite(written, bytes))) {
      this.written = { ...written, bytes };
      return;
    }
    written?.handle.close().catch(() => undefined);
    await replaceFile(this.path, bytes, { synced: "contentAndName" });
    this.written = { handle: await open(this.path, constants.O_WRONLY | constants.O_DSYNC), bytes };
  }

  /**
   * Whether that is enough. Not where somebody has removed or replaced the file. Nor on a full disk: its
   * member must not get elected (diskFull.ts).
   */
  private async overwrite({ handle, bytes: before }: Written, bytes: Buffer): Promise<boolean> {
    if (bytes.length !== before.length || !bytes.subarray(SECTOR).equals(before.subarray(SECTOR)))
      return false;
    const [written, found, free] = await Promise.all([
      handle.write(bytes, 0, bytes.length, 0).catch(() => undefined), // A new file says why.
      handle.stat().catch(() => undefined),
      this.freeBytes(this.path).catch(() => 0),
    ]);
    return (
      written?.bytesWritten === bytes.length && found?.size === bytes.length && found.nlink > 0 && free > 0
    );
  }
}
