/**
 * A store whose retention policy forbids deletion still accepts backups. The write-test object stays in it.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { BackupConfig } from "../../api/wire/backups";
import { openStore } from "../store/open";
import { Kept, StoreError, type Store } from "../store/store";
import { madeOnce } from "./backup";
import { objectsIn } from "./storedBackups";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "kept-"));
  for (const key of ["repl-username", "repl-password"]) writeFileSync(join(folder, key), "x");
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Starts a backup in a store that rejects deletions with this error. */
async function begin(refusal: StoreError): Promise<readonly string[]> {
  const directory = await openStore({ kind: "directory", path: join(folder, "store") });
  const store: Store = Object.assign(Object.create(directory) as Store, {
    delete: async (keys: readonly string[]) => {
      const there = (await objectsIn(directory, "")).map(({ key }) => key);
      if (keys.some((key) => there.includes(key))) throw refusal;
    },
  });
  const progress = { phase: () => undefined, add: () => undefined, at: () => undefined };
  const config = { path: "a/base/b", scratch: join(folder, "scratch"), account: folder } as BackupConfig;
  return madeOnce(
    config,
    { store, progress, signal: new AbortController().signal },
    {
      read: () => Promise.resolve(undefined),
      make: async () => (await objectsIn(store, "a/base/b")).map(({ key }) => key),
    },
  );
}

test("starts a backup when a retention policy prevents deletion", async () => {
  expect(await begin(new Kept("not before tomorrow"))).toEqual(["a/base/b/begun"]);
});

test("fails a backup without delete permission, since old backups could never be removed", async () => {
  await expect(begin(new StoreError("these credentials may not do this"))).rejects.toThrow("may not do this");
});
