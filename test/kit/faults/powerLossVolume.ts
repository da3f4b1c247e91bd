/** Gives a loopback instance a volume that loses unflushed writes in a power cut, as a real disk does. */
import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { Ext4Volume } from "./ext4Volume";
import type { LoopbackInstance } from "../process/instance";

/** The instance must be stopped. */
export async function moveToPowerLossVolume(
  { directory }: LoopbackInstance,
  megabytes = 1_024,
): Promise<Ext4Volume> {
  const data = join(directory, "data");
  const before = `${data}.before`;
  await rename(data, before);
  const volume = await Ext4Volume.create(join(directory, "disk.img"), data, megabytes);
  await cp(before, data, { recursive: true });
  await rm(before, { recursive: true });
  await volume.flush();
  return volume;
}
