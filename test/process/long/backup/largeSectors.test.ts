import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runHostCommand } from "../../../../scripts/lib/run";
import {
  getDirectoryStore,
  prepareBackupJobConfig,
  startBackupJobProcess,
} from "../../../kit/backup/backupJob";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

test("backs up pages of 1 KiB through a scratch volume with sectors of 4 KiB", async () => {
  const cluster = await startRelaxedCluster({ subnet: 241, members: 1 });
  onTestFinished(() => cluster.close());
  const source = await cluster.waitForPrimary({ limitMs: 200_000 });
  await source.sql("CREATE DATABASE shop");
  await source.sql("CREATE TABLE shop.small (id INT PRIMARY KEY) KEY_BLOCK_SIZE=1");

  const config = prepareBackupJobConfig(cluster, source, {
    store: getDirectoryStore(cluster),
    uid: "11111111",
  });
  const image = join(cluster.directory, "scratch.img");
  await runHostCommand("mkfs.ext4", ["-b", "4096", image, "1G"]);
  const device = (await runHostCommand("losetup", ["--find", "--show", "--sector-size=4096", image])).trim();
  onTestFinished(async () => void (await runHostCommand("losetup", ["--detach", device])));
  await runHostCommand("mount", [device, config.scratch]);
  onTestFinished(async () => void (await runHostCommand("umount", ["--lazy", config.scratch])));

  const { code, result } = await startBackupJobProcess(cluster.directory, "backup", config).exit;
  expect(code, JSON.stringify(result)).toBe(0);
});
