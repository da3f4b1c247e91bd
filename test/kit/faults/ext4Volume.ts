/** An ext4 file system on a loop device, whose unflushed writes can be discarded. Needs root. */
import { execFile } from "node:child_process";
import { mkdir, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { waitUntil } from "../waits";

const run = promisify(execFile);

/**
 * EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH (fs/ext4/ext4.h): from now on nothing reaches the disk.
 */
const POWER_CUT = 'my $how = pack("L", 2); open(F, "<", $ARGV[0]) && ioctl(F, 0x8004587d, $how) or die $!';

export class Ext4Volume {
  private constructor(
    private readonly image: string,
    readonly mountPoint: string,
  ) {}

  static async create(image: string, mountPoint: string, megabytes: number): Promise<Ext4Volume> {
    await run("truncate", ["-s", `${megabytes}M`, image]);
    // Without blocks reserved for root, the volume is full for every user at the same time.
    await run("mkfs.ext4", ["-q", "-F", "-m", "0", image]);
    const volume = new Ext4Volume(image, mountPoint);
    await volume.mount();
    await rm(join(mountPoint, "lost+found"), { recursive: true });
    return volume;
  }

  async flush(): Promise<void> {
    await run("sync", ["-f", this.mountPoint]);
  }

  async cutPower(): Promise<void> {
    await run("perl", ["-e", POWER_CUT, this.mountPoint]);
  }

  /** Remounts the volume once its last process has exited, leaving only what reached the disk. */
  async remount(): Promise<void> {
    await waitUntil("the volume to be unmounted", () => run("umount", [this.mountPoint]).then(() => true));
    // This also removes the copies of the mount in other mount namespaces, which keep the page cache alive.
    await rmdir(this.mountPoint);
    await waitUntil(
      "the loop device to be released",
      async () => (await run("losetup", ["-j", this.image])).stdout === "",
    );
    await this.mount();
  }

  /** Unmounts lazily, because processes may still be exiting. */
  async close(): Promise<void> {
    await run("umount", ["-l", this.mountPoint]);
  }

  private async mount(): Promise<void> {
    await mkdir(this.mountPoint, { recursive: true });
    await run("mount", ["-o", "loop", this.image, this.mountPoint]);
  }
}
