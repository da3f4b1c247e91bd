/** Summarises the agents' logs for each failed end-to-end test, because CI keeps only its own log. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { summariseAgentLogs } from "./agentLogSummary";
import { CHECKOUT_ROOT } from "../lib/directories";

/** Each failed test leaves a folder here (test/e2e/diagnostics.ts). The next run deletes them. */
const EVIDENCE = join(CHECKOUT_ROOT, "out", "e2e-failure");
/** Enough lines to show a failed switchover and what preceded it. */
const MAX_LINES_PER_TEST = 40;

export function summariseFailedTestLogs(): readonly string[] {
  if (!existsSync(EVIDENCE)) return [];
  return readdirSync(EVIDENCE).map((test) => {
    const folder = join(EVIDENCE, test);
    const logs = readdirSync(folder)
      .filter((file) => file.endsWith(".log"))
      .map((file) => ({ pod: basename(file, ".log"), text: readFileSync(join(folder, file), "utf8") }));
    return [`agent logs of ${test}`, ...summariseAgentLogs(logs, MAX_LINES_PER_TEST)].join("\n      ");
  });
}
