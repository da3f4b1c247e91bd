import { findCommandByName } from "../framework/run";
import { formatProgramHelp, formatCommandHelp } from "../framework/help";
import { defineCommand } from "../framework/command";

export const helpCommand = defineCommand({
  name: "help",
  help: "List the commands or show help for one",
  words: [{ name: "COMMAND", optional: true }],
  switches: {},
  examples: `
# Show help for the upgrade command
kubectl porpoise help upgrade`,
  async run({ words: [name], output, world }) {
    output.printLines(
      name === undefined
        ? formatProgramHelp(world.program, world.verbs)
        : formatCommandHelp(world.program, findCommandByName(name, world)),
    );
  },
});
