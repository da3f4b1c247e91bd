import { resourceNames } from "../../../api/kinds/names";
import { toObjectRef, type Pod } from "../../../lib/kube/objects";
import { DRY_RUN_FLAG, printDryRun } from "../actions/runAction";
import { SHORT_WAIT_LIMIT_MS, waitForCompletion } from "../actions/waitForCompletion";
import { formatKubectlDelete } from "../actions/names";
import { resolveClusterArgument } from "../framework/clusters";
import { CLI_EXIT_CODES, toCliError } from "../framework/errors";
import { buildKubectlConnectionFlags, runKubectl } from "../framework/kubectl";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { DEFAULT_TOOLBOX_IMAGE, buildToolboxPod } from "../toolbox/pod";
import { getToolboxProgress } from "../toolbox/progress";

const FLAGS = {
  account: {
    type: "string",
    valueName: "USER",
    help: "MySQLUser to log in as. Defaults to the application account.",
  },
  image: {
    type: "string",
    valueName: "IMAGE",
    help: `Image that already contains the tools. By default they are installed into ${DEFAULT_TOOLBOX_IMAGE} at startup.`,
  },
  ...DRY_RUN_FLAG,
} as const;

export const toolboxCommand = defineCommand({
  name: "toolbox",
  help: "Open a shell with mysqldump, mydumper, sysbench and Percona Toolkit",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  trailingArgsName: "COMMAND [ARGS...]",
  description: [
    "Starts a pod and deletes it when you exit. The tools are configured to log in to the primary. To connect to the replicas, use -h $REPLICAS.",
  ],
  examples: `
# Open a shell for the cluster shop
kubectl porpoise toolbox shop
# Dump a database to a local file
kubectl porpoise toolbox shop -- mysqldump app > app.sql
# Change a table online as the MySQLUser admin
kubectl porpoise toolbox shop --account=admin -- \\
  pt-online-schema-change --alter "ADD COLUMN note text" D=app,t=orders --execute`,
  async run(call) {
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { account, image } = call.flags;
    const secret =
      account === undefined ? resourceNames.appSecret(cluster.metadata.name) : `${account}-mysql`;
    const pod = buildToolboxPod({ cluster, secret, image }, call.host.nowMs());
    if (call.flags["dry-run"]) return printDryRun(call, pod);
    const { api } = await call.connect();
    await api.create(pod);
    try {
      const cancelCommand = formatKubectlDelete("pod", { ...cluster.metadata, name: pod.metadata.name });
      const isReady = await waitForCompletion(call, pod, {
        getProgress: getToolboxProgress,
        cancelCommand,
        timeoutMs: SHORT_WAIT_LIMIT_MS,
      });
      return isReady ? await execInToolbox(call, pod) : CLI_EXIT_CODES.interrupted;
    } finally {
      await api
        .delete(toObjectRef(pod))
        .catch((error: unknown) => call.output.printNotice(toCliError(error).message));
    }
  },
});

async function execInToolbox(
  { host, globalFlags, connect, trailingArgs }: CommandInvocation<typeof FLAGS>,
  { metadata }: Pod,
): Promise<number> {
  const isTerminal = host.inputIsTerminal && host.out.isTerminal;
  const terminal = isTerminal ? ["--stdin", "--tty"] : ["--stdin"];
  const into = [`--namespace=${metadata.namespace}`, ...terminal, metadata.name, "--container=toolbox", "--"];
  const command = trailingArgs.length > 0 ? trailingArgs : ["sh", "-c", "exec $(command -v bash || echo sh)"];
  const flags = await buildKubectlConnectionFlags({ globalFlags, connect });
  return runKubectl(host, ["exec", ...flags, ...into, ...command]);
}
