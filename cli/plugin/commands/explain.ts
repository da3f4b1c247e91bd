import { API_VERSION } from "../../../api/kinds/names";
import { MYSQLCLUSTER_KIND, type MySQLCluster, type MysqlOptionValue } from "../../../api/kinds/mysqlcluster";
import { KubeError } from "../../../lib/kube/port";
import { resolveClusterArgument } from "../framework/clusters";
import { toCliError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { explainMysqlOption, formatOptionExplanation } from "../options/explainOption";
import { parseOptionInput } from "../options/parseValue";

const FLAGS = {
  offline: { type: "boolean", help: "Do not look up a cluster when CLUSTER is omitted." },
} as const satisfies FlagDefinitions;

export const explainCommand = defineCommand({
  name: "explain",
  help: "Describe a MySQL option",
  args: [{ name: "OPTION" }, { name: "CLUSTER", optional: true }],
  flags: FLAGS,
  description: [
    "Shows what the option does, whether changing it requires a restart, and its value on the cluster.",
  ],
  examples: `
# Describe an option
kubectl porpoise explain max_connections
# Preview the effect of a change on the cluster shop without applying it
kubectl porpoise explain max_connections=800 shop`,
  async run(call) {
    const [word = "", name] = call.args;
    const [option = "", value] = splitOnce(word);
    const cluster = await findOptionalCluster(call, name);
    const explanation = explainMysqlOption(option, cluster);
    const answer =
      value === undefined || !cluster
        ? []
        : await dryRunConfigChange(call, cluster, { [option]: parseOptionInput(value) });
    call.output.show({ ...explanation, ...(answer.length > 0 && { answer }) }, () =>
      formatOptionExplanation(explanation, answer),
    );
  },
});

const splitOnce = (word: string): string[] => {
  const at = word.indexOf("=");
  return at < 0 ? [word] : [word.slice(0, at), word.slice(at + 1)];
};

/**
 * Without a name, returns the namespace's only cluster. An option can also be explained without a cluster.
 */
async function findOptionalCluster(
  call: CommandInvocation<typeof FLAGS>,
  name: string | undefined,
): Promise<MySQLCluster | undefined> {
  if (name !== undefined) return resolveClusterArgument(call, name);
  if (call.flags.offline) return undefined;
  try {
    return await resolveClusterArgument(call, undefined);
  } catch (error) {
    call.output.printNotice(`The current value is not shown: ${toCliError(error).message}`);
    return undefined;
  }
}

/** Returns the admission webhook's response to the change. */
async function dryRunConfigChange(
  call: CommandInvocation<typeof FLAGS>,
  { metadata: { namespace, name } }: MySQLCluster,
  config: Readonly<Record<string, MysqlOptionValue>>,
): Promise<string[]> {
  const plan: string[] = [];
  const { api } = await call.host.connect(call.globalFlags, (text) => void plan.push(text));
  const ref = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND, namespace, name };
  try {
    await api.dryRunPatch(ref, { spec: { config } });
    return ["", "The change would be accepted:", ...plan.map((line) => `  ${line}`)];
  } catch (error) {
    if (!(error instanceof KubeError) || ![400, 422].includes(error.status)) throw error;
    const message = error.reason.replace(/^admission webhook "[^"]*" denied the request: /, "");
    return ["", "The change would be rejected:", ...message.split("\n").map((line) => `  ${line}`)];
  }
}
