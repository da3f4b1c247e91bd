import { verbNamed } from "../frame/run";
import { overview, pageOf } from "../frame/help";
import { verb } from "../frame/verb";

export const help = verb({
  name: "help",
  help: "List the commands or show help for one",
  words: [{ name: "COMMAND", optional: true }],
  switches: {},
  examples: `
# Show help for the upgrade command
kubectl porpoise help upgrade`,
  async run({ words: [name], output, world }) {
    output.lines(
      name === undefined
        ? overview(world.program, world.verbs)
        : pageOf(world.program, verbNamed(name, world)),
    );
  },
});
