/** Keeps the evidence of a trial that went wrong, before its cluster is repaired or deleted. */
import { mkdirSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { saveFailureDiagnostics } from "../../e2e/support/diagnostics";
import type { ClusterRef } from "../../kit/cluster/read";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";

/** Saves the members' logs, events and statuses in `out/<name>-<time>`, and returns that folder. */
export async function keepMemberLogs(ref: ClusterRef, name: string, cause: unknown): Promise<string> {
  const folder = nameLogFolder(name);
  mkdirSync(dirname(folder), { recursive: true });
  // The next end-to-end run would delete the folder in which the diagnostics are first saved.
  renameSync(await saveFailureDiagnostics(name, ref, cause), folder);
  return folder;
}

export const nameLogFolder = (name: string): string =>
  join(TEST_OUTPUT_DIRECTORY, `${name}-${new Date().toISOString().replace(/\W/g, "")}`);
