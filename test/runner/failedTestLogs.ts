/** Summarises the agents' logs for each failed end-to-end test, because CI keeps only its own log. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { summariseAgentLogs } from "./agentLogSummary";
import { FAILURE_DIAGNOSTICS_DIR } from "../kit/cluster/e2eRun";

/** Enough lines to show a failed switchover and what preceded it. */
const MAX_LINES_PER_TEST = 40;

export function summariseFailedTestLogs(): readonly string[] {
  if (!existsSync(FAILURE_DIAGNOSTICS_DIR)) return [];
  return readdirSync(FAILURE_DIAGNOSTICS_DIR).map((test) => {
    const folder = join(FAILURE_DIAGNOSTICS_DIR, test);
    const logs = readdirSync(folder)
      .filter((file) => file.endsWith(".log"))
      .map((file) => ({ pod: basename(file, ".log"), text: readFileSync(join(folder, file), "utf8") }));
    return [`agent logs of ${test}`, ...summariseAgentLogs(logs, MAX_LINES_PER_TEST)].join("\n      ");
  });
}
