/**
 * A store whose retention policy forbids deletion still accepts backups. The write-test object stays in it.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import type { BackupJobConfig } from "../../../api/wire/backups";
import { openBackupStore } from "../../store/open";
import { RetentionPolicyError, StoreError, type BackupObjectStore } from "../../store/store";
import { runBackupOnce } from "../../backup/physical";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { listStoreObjects } from "./storedBackups";

let folder: string;
beforeEach(() => {
  folder = createTemporaryDirectory();
  for (const key of ["repl-username", "repl-password"]) writeFileSync(join(folder, key), "x");
});

/** Starts a backup in a store that rejects deletions with this error. */
async function startBackup(refusal: StoreError): Promise<readonly string[]> {
  const directory = await openBackupStore({ kind: "directory", path: join(folder, "store") });
  const store: BackupObjectStore = Object.assign(Object.create(directory) as BackupObjectStore, {
    delete: async (keys: readonly string[]) => {
      const there = (await listStoreObjects(directory, "")).map(({ key }) => key);
      if (keys.some((key) => there.includes(key))) throw refusal;
    },
  });
  const progress = { startPhase: () => undefined, addBytes: () => undefined, setBytes: () => undefined };
  const config = { path: "a/base/b", scratch: join(folder, "scratch"), account: folder } as BackupJobConfig;
  return runBackupOnce(
    config,
    { store, progress, signal: new AbortController().signal },
    {
      read: () => Promise.resolve(undefined),
      create: async () => (await listStoreObjects(store, "a/base/b")).map(({ key }) => key),
    },
  );
}

test("starts a backup when a retention policy prevents deletion", async () => {
  expect(await startBackup(new RetentionPolicyError("not before tomorrow"))).toEqual(["a/base/b/begun"]);
});

test("fails a backup without delete permission, since old backups could never be removed", async () => {
  await expect(startBackup(new StoreError("these credentials may not do this"))).rejects.toThrow(
    "may not do this",
  );
});
