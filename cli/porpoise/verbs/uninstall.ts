import { confirm, isInteractive, YES } from "../../plugin/acts/confirm";
import { EXIT } from "../../plugin/frame/failure";
import { verb, type Verb } from "../../plugin/frame/verb";
import { look, refusal, report, uninstall as remove } from "../installation/uninstall";

export const uninstall = verb({
  name: "uninstall",
  help: "Take Porpoise away, but no cluster, no data and no kind",
  switches: {
    "keep-clusters": { type: "boolean", help: "also while there are clusters, which then serve on alone" },
    "dry-run": { type: "boolean", help: "say what would go and what would stay" },
    ...YES,
  },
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
    output.lines(["Porpoise is not installed any more; the next installation takes up again what stayed"]);
    return EXIT.done;
  },
}) as Verb;
