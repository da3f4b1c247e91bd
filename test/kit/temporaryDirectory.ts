import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Creates a directory that is removed after the current test. Call it in a test or in `beforeEach`. */
export function createTemporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
