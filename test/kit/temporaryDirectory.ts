import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Creates a directory that is removed after the current test. Call it in a test or in `beforeEach`. */
export function createTemporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-"));
  // A write that is still in progress can add a file after the directory has been listed.
  onTestFinished(() => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
  return directory;
}
