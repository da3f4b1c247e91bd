import { expect, test } from "vitest";
import { findFeatureTestFolders } from "./features";

test("a feature runs only the Vitest projects in which it has tests", () => {
  expect(findFeatureTestFolders("backup", (folder) => folder.includes("/long/"))).toEqual([
    { project: "process-long", folder: "test/process/long/backup/" },
    { project: "e2e-long", folder: "test/e2e/long/backup/" },
  ]);
});

test.each(["", "backups", "long", ".."])("FEATURE=%j is rejected with the list of features", (feature) => {
  expect(() => findFeatureTestFolders(feature)).toThrow("FEATURE must be one of accounts, backup, tls,");
});

test("a feature without any tests is an error instead of a passing run", () => {
  expect(() => findFeatureTestFolders("tls", () => false)).toThrow("has no process or end-to-end tests");
});
