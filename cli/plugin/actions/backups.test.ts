import { expect, test } from "vitest";
import { buildSucceededBackup } from "../../../test/kit/plugin/sampleActions";
import { getBackupProgress } from "./backups";

test.each([
  [{ base: { name: "sunday", path: "5e0c/base/1" } }, "5Mi (differential, base sunday)"],
  [{ noDifferential: "There is no base." }, "It is a full backup. There is no base."],
])("the result of a backup with %o says which type was taken", (details, expected) => {
  const backup = buildSucceededBackup("monday", "2026-11-16T02:30:00Z");
  const progress = getBackupProgress({ ...backup, status: { phase: "Succeeded", size: "5Mi", ...details } });
  expect(JSON.stringify(progress)).toContain(expected);
});
