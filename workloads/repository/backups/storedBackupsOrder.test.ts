import { expect, test } from "vitest";
import type { BackupObjectStore } from "../../store/store";
import { listBaseBackupPaths } from "./storedBackups";

const PATHS = ["5e0c/base/20260103T023000Z-00000001", "5e0c/base/20260202T023000Z-00000002"];

test.each([
  ["by name", ["2026-01-03T02:31:00Z", "2026-02-02T02:31:00Z"], PATHS],
  [
    "by name after they were copied in another order",
    ["2026-06-02T00:00:00Z", "2026-06-01T00:00:00Z"],
    PATHS,
  ],
  [
    "by upload if a wrong clock named one",
    ["2026-01-03T02:31:00Z", "2026-01-02T02:31:00Z"],
    [...PATHS].reverse(),
  ],
])("orders a folder's backups %s", async (_title, uploads, expected) => {
  const objects = PATHS.map((path, at) => ({
    key: `${path}/manifest.json`,
    bytes: 1,
    storedAt: new Date(uploads[at] ?? 0),
  }));
  const store: Pick<BackupObjectStore, "list"> = {
    async *list(prefix) {
      yield* objects.filter(({ key }) => key.startsWith(prefix));
    },
  };
  expect(await listBaseBackupPaths(store as BackupObjectStore, "5e0c")).toEqual(expected);
});
