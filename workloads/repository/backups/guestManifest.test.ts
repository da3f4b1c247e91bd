import { expect, test } from "vitest";
import { describeManifest, isDurable } from "../../../api/plan/recoverable";
import type { BackupManifest } from "../../../api/wire/backups";
import { verifyManifestSignature } from "../catalog/encryption";
import { openBackupStore } from "../../store/open";
import { storeBackupManifest } from "../../backup/physical";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { SAMPLE_BACKUP_MANIFEST } from "../../../test/samples/backupManifest";
import { readManifestText } from "./storedBackups";

const PATH = "5e0c/base/20261121T023000Z-4b0c1a5e";
const MANIFEST = { ...SAMPLE_BACKUP_MANIFEST, dataBytes: 0, storedBytes: 0, parts: [] };

test.each([
  ["the owner's backup is durable", undefined, true],
  ["a guest's backup is not durable", true, false],
] as const)("by its signed manifest, %s", async (_, isGuest, expected) => {
  const folder = createTemporaryDirectory();
  const store = await openBackupStore({ kind: "directory", path: folder });
  const progress = { startPhase: () => undefined, addBytes: () => undefined, setBytes: () => undefined };
  const dependencies = { store, progress, signal: new AbortController().signal };
  const key = Buffer.alloc(32, 1);
  await storeBackupManifest(MANIFEST, {
    config: { path: PATH, scratch: folder, isGuest },
    dependencies,
    key,
  });
  const stored = JSON.parse((await readManifestText(store, PATH)) ?? "") as BackupManifest;
  verifyManifestSignature(PATH, stored, key);
  expect(isDurable(describeManifest(PATH, stored))).toBe(expected);
});
