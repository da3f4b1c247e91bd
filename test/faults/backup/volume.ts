/** A separate tmpfs file system, which returns real errors when it is full or read-only. */
import { mkdirSync, statfsSync } from "node:fs";
import { waitUntil } from "../../kit/faults/command";
import { runHostCommand } from "../../../scripts/lib/run";

/** Remounting read-only fails while a file is open for writing, so it is retried for this long. */
const READ_ONLY_MS = 20_000;

export class TmpfsVolume {
  private constructor(
    readonly path: string,
    private readonly megabytes: number,
  ) {}

  static async mount(path: string, megabytes: number): Promise<TmpfsVolume> {
    mkdirSync(path, { recursive: true });
    await runHostCommand("mount", ["-t", "tmpfs", "-o", `size=${megabytes}M`, "none", path]);
    return new TmpfsVolume(path, megabytes);
  }

  /** Shrinks the file system so that only `leaveBytes` remain free. */
  async fill(leaveBytes: number): Promise<void> {
    const tries = { left: 5 };
    // Retry, because writes continue and a file system cannot shrink below its contents.
    await waitUntil(`${this.path} to become full`, () => this.shrink(leaveBytes * (6 - tries.left), tries), {
      limitMs: 5_000,
    });
  }

  private async shrink(leaveBytes: number, tries: { left: number }): Promise<boolean> {
    const { blocks, bfree, bsize } = statfsSync(this.path);
    const kib = Math.ceil(((blocks - bfree) * bsize + leaveBytes) / 1_024);
    tries.left = Math.max(1, tries.left - 1);
    return this.remount(`size=${kib}k`);
  }

  async restoreSize(): Promise<void> {
    await runHostCommand("mount", ["-o", `remount,size=${this.megabytes}M`, this.path]);
  }

  async remountReadOnly(): Promise<void> {
    await waitUntil(`${this.path} to become read-only`, () => this.remount("ro"), { limitMs: READ_ONLY_MS });
  }

  async remountWritable(): Promise<void> {
    await runHostCommand("mount", ["-o", "remount,rw", this.path]);
  }

  async close(): Promise<void> {
    await runHostCommand("umount", ["-l", this.path]);
  }

  private remount(options: string): Promise<boolean> {
    return runHostCommand("mount", ["-o", `remount,${options}`, this.path]).then(
      () => true,
      () => false,
    );
  }
}
