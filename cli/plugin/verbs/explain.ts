import { API_VERSION } from "../../../api/kinds/names";
import { MYSQLCLUSTER_KIND, type MySQLCluster, type OptionValue } from "../../../api/kinds/mysqlcluster";
import { KubeError } from "../../../kube/port";
import { clusterNamed } from "../frame/clusters";
import { failureOf } from "../frame/failure";
import type { Switches } from "../frame/switches";
import { verb, type Call } from "../frame/verb";
import { explained, linesOf } from "../options/explained";
import { typed } from "../options/typed";

const SWITCHES = {
  offline: { type: "boolean", help: "Do not look up a cluster when CLUSTER is omitted." },
} as const satisfies Switches;

export const explain = verb({
  name: "explain",
  help: "Describe a MySQL option",
  words: [{ name: "OPTION" }, { name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  description: [
    "Shows what the option does, whether changing it requires a restart, and its value on the cluster.",
  ],
  examples: `
# Describe an option
kubectl porpoise explain max_connections
# Preview the effect of a change on the cluster shop without applying it
kubectl porpoise explain max_connections=800 shop`,
  async run(call) {
    const [word = "", name] = call.words;
    const [option = "", value] = splitOnce(word);
    const cluster = await clusterToShow(call, name);
    const about = explained(option, cluster);
    const answer =
      value === undefined || !cluster ? [] : await tried(call, cluster, { [option]: typed(value) });
    call.output.show({ ...about, ...(answer.length > 0 && { answer }) }, () => linesOf(about, answer));
  },
});

const splitOnce = (word: string): string[] => {
  const at = word.indexOf("=");
  return at < 0 ? [word] : [word.slice(0, at), word.slice(at + 1)];
};

/**
 * Without a name, returns the namespace's only cluster. An option can also be explained without a cluster.
 */
async function clusterToShow(
  call: Call<typeof SWITCHES>,
  name: string | undefined,
): Promise<MySQLCluster | undefined> {
  if (name !== undefined) return clusterNamed(call, name);
  if (call.switches.offline) return undefined;
  try {
    return await clusterNamed(call, undefined);
  } catch (error) {
    call.output.note(`The current value is not shown: ${failureOf(error).message}`);
    return undefined;
  }
}

/** Returns the admission webhook's response to the change. */
async function tried(
  call: Call<typeof SWITCHES>,
  { metadata: { namespace, name } }: MySQLCluster,
  config: Readonly<Record<string, OptionValue>>,
): Promise<string[]> {
  const plan: string[] = [];
  const { api } = await call.world.connect(call.common, (text) => void plan.push(text));
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name };
  try {
    await api.tryPatch(ref, { spec: { config } });
    return ["", "The change would be accepted:", ...plan.map((line) => `  ${line}`)];
  } catch (error) {
    if (!(error instanceof KubeError) || ![400, 422].includes(error.status)) throw error;
    const said = error.reason.replace(/^admission webhook "[^"]*" denied the request: /, "");
    return ["", "The change would be rejected:", ...said.split("\n").map((line) => `  ${line}`)];
  }
}
