import { names } from "../../../api/kinds/names";
import { refOf, type Pod } from "../../../kube/objects";
import { DRY_RUN, tryOut } from "../acts/act";
import { follow } from "../acts/follow";
import { deletion } from "../acts/names";
import { clusterNamed } from "../frame/clusters";
import { EXIT, failureOf } from "../frame/failure";
import { connectionFlags, runKubectl } from "../frame/kubectl";
import { verb, type Call } from "../frame/verb";
import { DEBIAN, toolboxPod } from "../toolbox/pod";
import { toolboxProgress } from "../toolbox/progress";

const SWITCHES = {
  account: {
    type: "string",
    value: "USER",
    help: "MySQLUser to log in as. Defaults to the application account.",
  },
  image: {
    type: "string",
    value: "IMAGE",
    help: `Image that already contains the tools. By default they are installed into ${DEBIAN} at startup.`,
  },
  ...DRY_RUN,
} as const;

export const toolbox = verb({
  name: "toolbox",
  help: "Open a shell with mysqldump, mydumper, sysbench and Percona Toolkit",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  rest: "COMMAND [ARGS...]",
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
    const cluster = await clusterNamed(call, call.words[0]);
    const { account, image } = call.switches;
    const secret = account === undefined ? names.appSecret(cluster.metadata.name) : `${account}-mysql`;
    const pod = toolboxPod({ cluster, secret, image }, call.world.nowMs());
    if (call.switches["dry-run"]) return tryOut(call, pod);
    const { api } = await call.connect();
    await api.create(pod);
    try {
      const cancel = deletion("pod", { name: pod.metadata.name, namespace: cluster.metadata.namespace });
      const isReady = await follow(call, pod, { progressOf: toolboxProgress, cancel });
      return isReady ? await enter(call, pod) : EXIT.interrupted;
    } finally {
      await api.delete(refOf(pod)).catch((error: unknown) => call.output.note(failureOf(error).message));
    }
  },
});

async function enter(
  { world, common, connect, rest }: Call<typeof SWITCHES>,
  { metadata }: Pod,
): Promise<number> {
  const isTerminal = world.inputIsTerminal && world.out.isTerminal;
  const terminal = isTerminal ? ["--stdin", "--tty"] : ["--stdin"];
  const into = [`--namespace=${metadata.namespace}`, ...terminal, metadata.name, "--container=toolbox", "--"];
  const command = rest.length > 0 ? rest : ["sh", "-c", "exec $(command -v bash || echo sh)"];
  return runKubectl(world, ["exec", ...(await connectionFlags({ common, connect })), ...into, ...command]);
}
