/** A volume that can simulate a power cut, which loses unflushed writes as on a real disk. */
import { execFileSync } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { waitUntil } from "../kit/waits";
import type { LoopbackInstance } from "../kit/process/instance";

/**
 * EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH (fs/ext4/ext4.h): from now on nothing reaches the disk.
 */
const POWER_CUT = 'my $how = pack("L", 2); open(F, "<", $ARGV[0]) && ioctl(F, 0x8004587d, $how) or die $!';

export class PowerLossVolume {
  private readonly image: string;
  private readonly data: string;

  /** Moves a stopped instance's data onto an ext4 file system. Needs root and loop devices. */
  constructor(instance: LoopbackInstance, megabytes = 1_024) {
    this.image = join(instance.directory, "disk.img");
    this.data = join(instance.directory, "data");
    const before = `${this.data}.before`;
    execFileSync("mv", [this.data, before]);
    execFileSync("truncate", ["-s", `${megabytes}M`, this.image]);
    execFileSync("mkfs.ext4", ["-q", "-F", this.image]);
    execFileSync("mkdir", [this.data]);
    this.mount();
    rmSync(join(this.data, "lost+found"), { recursive: true });
    cpSync(before, this.data, { recursive: true });
    rmSync(before, { recursive: true });
    execFileSync("sync", ["-f", this.data]);
  }

  cutPower(): void {
    execFileSync("perl", ["-e", POWER_CUT, this.data]);
  }

  /** Remounts the volume once its last process has exited, leaving only what reached the disk. */
  async remount(): Promise<void> {
    await waitUntil("the volume to be unmounted", () => {
      execFileSync("umount", [this.data], { stdio: "ignore" });
      return true;
    });
    this.mount();
  }

  /** Unmounts lazily, because processes may still be exiting. */
  close(): void {
    execFileSync("umount", ["-l", this.data]);
  }

  private mount(): void {
    execFileSync("mount", ["-o", "loop", this.image, this.data]);
  }
}
