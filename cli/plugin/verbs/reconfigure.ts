import type { OptionValue } from "../../../api/kinds/mysqlcluster";
import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { misused } from "../frame/failure";
import { verb } from "../frame/verb";
import { typed } from "../options/typed";

export const reconfigure = verb({
  name: "reconfigure",
  help: "Change MySQL options",
  words: [{ name: "CLUSTER" }, { name: "OPTION", many: true }],
  switches: { ...TIMING, ...ACT },
  description: ["Each OPTION has the form name=value. If an instance rejects the change, it is rolled back."],
  examples: `
# Raise the connection limit of the cluster shop
kubectl porpoise reconfigure shop max_connections=800
# Preview the effect of changing two options
kubectl porpoise reconfigure shop max_connections=800 innodb_page_cleaners=4 --dry-run`,
  async run(call) {
    const [name, ...options] = call.words;
    const config = Object.fromEntries(options.map(optionOf));
    const cluster = await clusterNamed(call, name);
    const details = { type: "reconfigure", reconfigure: { config }, ...readTiming(call.switches) } as const;
    return carryOut(call, operationAct(operationOf(cluster, details, call.world.nowMs())));
  },
});

/**
 * Parses an argument such as "sql_mode=ANSI,TRADITIONAL".
 * @throws CliError if it is not an assignment
 */
function optionOf(word: string): [option: string, value: OptionValue] {
  const at = word.indexOf("=");
  if (at < 1)
    throw misused(
      `an option must have the form name=value, for example max_connections=800; got ${JSON.stringify(word)}`,
    );
  return [word.slice(0, at), typed(word.slice(at + 1))];
}
