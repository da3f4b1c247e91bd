import { randomBytes } from "node:crypto";
import { CLI_EXIT_CODES, CliError, createUsageError } from "../../plugin/framework/errors";
import { defineCommand, type CliCommand, type CommandInvocation } from "../../plugin/framework/command";
import type { FlagDefinitions } from "../../plugin/framework/flags";
import { runAcceptanceChecks } from "../acceptance/checks";
import { ACCEPTANCE_FLAGS, parseAcceptanceOptions } from "../acceptance/options";
import { formatAcceptanceReport } from "../acceptance/report";
import { diagnoseWebhooks } from "../installation/doctor";

const FLAGS = {
  acceptance: { type: "boolean", help: "Run the acceptance test, to which the other flags apply." },
  ...ACCEPTANCE_FLAGS,
} as const satisfies FlagDefinitions;

export const doctorCommand = defineCommand({
  name: "doctor",
  help: "Check that MySQLClusters can be created, or test the whole platform",
  flags: FLAGS,
  description: [
    "Submits a test MySQLCluster as a dry run. If it does not pass the admission webhooks, the command explains why.",
    "With --acceptance, it creates a real cluster in a temporary namespace, and tests the image, fsync and network latency, the Services, failover, volume expansion, backup and point-in-time recovery. It deletes the namespace, its volumes and its folder in the store afterwards, also after Ctrl-C.",
  ],
  examples: `
# Check the installation in the current context
porpoise doctor
# Test a StorageClass
porpoise doctor --acceptance --storage-class=gp3
# Also test an image and a backup store, and print the results as JSON
porpoise doctor --acceptance --storage-class=gp3 --mysql-image=percona/percona-server:8.4 --store=retail/backups -o json`,
  async run(call) {
    const { acceptance, ...others } = call.flags;
    if (acceptance) return runAcceptanceTest(call);
    const [stray] = Object.entries(others).find(([, value]) => [value ?? []].flat().length > 0) ?? [];
    if (stray !== undefined) throw createUsageError(`--${stray} requires --acceptance`);
    const { api } = await call.connect();
    const diagnosis = await diagnoseWebhooks(api, (line) => call.output.printNotice(line));
    if (diagnosis) throw new CliError(diagnosis.problem);
    call.output.printLines(["The admission webhooks are working: a test MySQLCluster passed a dry run"]);
    return CLI_EXIT_CODES.done;
  },
}) as CliCommand;

async function runAcceptanceTest(call: CommandInvocation<typeof FLAGS>): Promise<number> {
  const { output, host } = call;
  const options = parseAcceptanceOptions(call.flags, `porpoise-acceptance-${randomBytes(4).toString("hex")}`);
  const { api, context } = await call.connect();
  const { namespace } = options;
  output.printNotice(`Testing context ${context} in the temporary namespace ${namespace}`);
  const checks = await runAcceptanceChecks({ ...options, call, api, state: {} });
  const passed = !host.signal.aborted && checks.every(({ result }) => result !== "fail");
  // Standard output is written only after the cleanup, because a closed pipe ends the process.
  output.show({ passed, context, namespace, checks }, () => formatAcceptanceReport(checks, output.colourise));
  return passed ? CLI_EXIT_CODES.done : CLI_EXIT_CODES.failed;
}
