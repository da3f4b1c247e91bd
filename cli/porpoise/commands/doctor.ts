import { CliError } from "../../plugin/framework/errors";
import { defineCommand, type CliCommand } from "../../plugin/framework/command";
import { diagnoseWebhooks } from "../installation/doctor";

export const doctorCommand = defineCommand({
  name: "doctor",
  help: "Check that MySQLClusters can be created",
  switches: {},
  description: [
    "Submits a test MySQLCluster as a dry run. If it does not pass the admission webhooks, the command explains why.",
  ],
  examples: `
# Check the installation in the current context
porpoise doctor`,
  async run({ connect, output }) {
    const { api } = await connect();
    const obstacle = await diagnoseWebhooks(api, (line) => output.printNotice(line));
    if (obstacle) throw new CliError(obstacle.what);
    output.printLines(["The admission webhooks are working: a test MySQLCluster passed a dry run"]);
  },
}) as CliCommand;
