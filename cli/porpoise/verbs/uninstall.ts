import { confirm, isInteractive, YES } from "../../plugin/acts/confirm";
import { EXIT } from "../../plugin/frame/failure";
import { verb, type Verb } from "../../plugin/frame/verb";
import { look, refusal, report, uninstall as remove } from "../installation/uninstall";

export const uninstall = verb({
  name: "uninstall",
  help: "Remove the operator, keeping clusters, data and CRDs",
  switches: {
    "keep-clusters": {
      type: "boolean",
      help: "Proceed even if clusters exist. They keep running without an operator.",
    },
    "dry-run": { type: "boolean", help: "Only list what would be removed and what would be kept." },
    ...YES,
  },
  examples: `
# Preview what would be removed
porpoise uninstall --dry-run
# Remove the operator and leave the existing clusters running
porpoise uninstall --keep-clusters`,
  async run(call) {
    const { connect, output, switches, world } = call;
    const { api, context } = await connect();
    const found = await look(api);
    output.lines([`context ${context}`, ...report(found)]);
    if (switches["dry-run"]) return EXIT.done;
    const refused = refusal(found, switches["keep-clusters"] ? "keep" : world.environment["CLUSTERS"]);
    if (refused !== undefined) {
      output.note(refused);
      return EXIT.failed;
    }
    if (isInteractive(world)) await confirm(call, "uninstall");
    await remove(api, found, (line) => output.lines([line]));
    output.lines([
      "Porpoise was uninstalled. If you reinstall it, it resumes managing the resources that were kept",
    ]);
    return EXIT.done;
  },
}) as Verb;
