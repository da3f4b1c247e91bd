import type { OptionValue } from "../../../api/kinds/mysqlcluster";
import { ACT, carryOut } from "../acts/act";
import { operationAct, operationOf, readTiming, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { misused } from "../frame/failure";
import { verb } from "../frame/verb";
import { typed } from "../options/typed";

export const reconfigure = verb({
  name: "reconfigure",
  help: "Set options of MySQL, and put them back if an instance refuses them",
  words: [{ name: "CLUSTER" }, { name: "OPTION", many: true }],
  switches: { ...TIMING, ...ACT },
  more: `
kubectl porpoise reconfigure shop max_connections=800
kubectl porpoise reconfigure shop max_connections=800 innodb_page_cleaners=4 --dry-run    what it would do`,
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
 * @throws Failure if it is not an assignment
 */
function optionOf(word: string): [option: string, value: OptionValue] {
  const at = word.indexOf("=");
  if (at < 1) throw misused(`an option is written as max_connections=800; got ${JSON.stringify(word)}`);
  return [word.slice(0, at), typed(word.slice(at + 1))];
}
