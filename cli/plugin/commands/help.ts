import { findCommandByName } from "../framework/run";
import { formatProgramHelp, formatCommandHelp } from "../framework/help";
import { defineCommand } from "../framework/command";

export const helpCommand = defineCommand({
  name: "help",
  help: "List the commands or show help for one",
  args: [{ name: "COMMAND", optional: true }],
  flags: {},
  examples: `
# Show help for the upgrade command
kubectl porpoise help upgrade`,
  async run({ args: [name], output, host }) {
    output.printLines(
      name === undefined
        ? formatProgramHelp(host.program, host.commands)
        : formatCommandHelp(host.program, findCommandByName(name, host)),
    );
  },
});
