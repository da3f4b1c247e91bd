import { join } from "node:path";
import { expect, test } from "vitest";
import { bundleEntryPoint } from "../../../../scripts/images/bundle";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { startBackupJobProcess } from "../../../kit/backup/backupJob";
import { SampleBackupStore } from "../../../samples/differentialStore";

test("a restore that is terminated before its download reports the signal", async () => {
  const backups = await SampleBackupStore.create();
  const path = "shop/base/1";
  await backups.backUp(path, { ibdata1: Buffer.alloc(1) });
  const directory = backups.writeFiles({});
  const bundle = join(directory, "backup.js");
  await bundleEntryPoint(CHECKOUT_ROOT, "workloads/main.ts", bundle);
  // Terminates the Job while it waits for `mysqld --version`.
  const mysqld = ["sh", "-c", 'kill -TERM "$PPID"; exec sleep 60'];
  const config = { store: { kind: "directory", path: backups.locate() }, path, data: directory, mysqld };
  expect(await startBackupJobProcess(directory, "restore", config, { bundle }).exit).toEqual({
    code: 1,
    result: { error: "the Job was terminated by SIGTERM" },
  });
});

test("a Job fails if its command can never finish", async () => {
  const backups = await SampleBackupStore.create();
  const directory = backups.writeFiles({
    "hang.cjs": Buffer.from('require("node:fs/promises").readdir = () => new Promise(() => {});'),
  });
  const bundle = join(directory, "backup.js");
  await bundleEntryPoint(CHECKOUT_ROOT, "workloads/main.ts", bundle);
  const env = { NODE_OPTIONS: `--require ${join(directory, "hang.cjs")}` };
  const config = { store: { kind: "directory", path: directory } };
  expect(await startBackupJobProcess(directory, "list", config, { bundle, env }).exit).toEqual({
    code: 1,
    result: { error: "the Job stopped before its command had finished" },
  });
});
