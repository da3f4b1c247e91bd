import { setTimeout as wait } from "node:timers/promises";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { Secret } from "../../../lib/kube/objects";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { CLI_EXIT_CODES, CliError, createUsageError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import { buildKubectlConnectionFlags } from "../framework/kubectl";
import { runUntilStopped } from "../framework/kubectlProcess";
import { LOOPBACK, PortForwarder, selectInstances } from "../portForward/forwarder";
import { openKubectlTunnel } from "../portForward/tunnel";

/** Not 3306, so that a program that expects a local MySQL server does not reach the cluster by accident. */
const DEFAULT_PORT = 13_306;
const POLL_INTERVAL_MS = 1_000;
const CONNECTION_WAIT_MS = 30_000;

const FLAGS = {
  port: {
    type: "string",
    valueName: "PORT",
    help: `Local port to listen on, or 0 for any. Defaults to ${DEFAULT_PORT}, or to a free port if that is in use.`,
  },
  replica: { type: "boolean", help: "Forward to the ready replicas instead of the primary." },
} as const satisfies FlagDefinitions;

type Invocation = CommandInvocation<typeof FLAGS>;

export const portForwardCommand = defineCommand({
  name: "port-forward",
  help: "Forward a local port to the primary or the replicas",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  description: [
    `Listens on ${LOOPBACK} until you press Ctrl-C, and prints how to connect. After a failover or switchover, it closes the connections to the former primary and sends new ones to the new primary.`,
  ],
  examples: `
# Connect local clients to the primary of shop
kubectl porpoise port-forward shop
# Connect them to the replicas, on port 3307
kubectl porpoise port-forward shop --replica --port=3307`,
  async run(call) {
    const { port: requested, replica } = call.flags;
    if (requested !== undefined && (!/^\d+$/.test(requested) || Number(requested) > 65_535))
      throw createUsageError(`--port must be an integer from 0 to 65535; got ${requested}`);
    const cluster = await resolveClusterArgument(call, call.args[0]);
    const { name, namespace } = cluster.metadata;
    const [first] = selectInstances(cluster, replica);
    if (first === undefined)
      throw new CliError(
        `cluster ${name} has no ${replica ? "ready replica; omit --replica to use the primary" : 'primary; run "kubectl porpoise status" to see why'}`,
      );
    const flags = [...(await buildKubectlConnectionFlags(call)), `--namespace=${namespace}`];
    await runUntilStopped(call.host.signal, async (signal) => {
      const forwarder = new PortForwarder({
        toReplicas: replica,
        openTunnel: (instance) => openKubectlTunnel(resourceNames.pod(instance), flags, signal),
        report: (line) => call.output.printNotice(line),
        waitMs: CONNECTION_WAIT_MS,
      });
      try {
        const port = await listen(forwarder, requested);
        await forwarder.ensureTunnel(first);
        forwarder.follow(cluster);
        await printConnectionDetails(call, cluster, port, flags);
        call.output.printNotice("Press Ctrl-C to stop forwarding.");
        await followCluster(call, cluster, forwarder, signal);
      } finally {
        forwarder.close();
      }
    });
  },
});

async function listen(forwarder: PortForwarder, requested: string | undefined): Promise<number> {
  try {
    return await forwarder.listen(Number(requested ?? DEFAULT_PORT));
  } catch (error) {
    if (requested === undefined) return forwarder.listen(0);
    throw new CliError(
      `cannot use port ${requested} (${getErrorMessage(error)}); choose another with --port`,
    );
  }
}

/** The password is not printed, because terminals are logged and shared. The commands work in any shell. */
async function printConnectionDetails(
  call: Invocation,
  { metadata, spec }: MySQLCluster,
  port: number,
  flags: readonly string[],
): Promise<void> {
  const { api } = await call.connect();
  const secret = resourceNames.appSecret(metadata.name);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: metadata.namespace, name: secret };
  const stored = await api.get<Secret>(ref).catch(() => undefined);
  const read = (key: string, fallback = "app"): string =>
    Buffer.from(stored?.data?.[key] ?? "", "base64").toString() || fallback;
  const [user, database] = [
    read("username", spec.bootstrap?.init?.owner),
    read("database", spec.bootstrap?.init?.database),
  ];
  const quote = (word: string): string =>
    /^[\w@%+=:,./-]+$/.test(word) ? word : `"${word.replace(/["$`]/g, "\\$&")}"`;
  call.output.show({ host: LOOPBACK, port, user, database, secret }, () => [
    `Host       ${LOOPBACK}`,
    `Port       ${port}`,
    `User       ${user}`,
    `Database   ${database}`,
    `Password   kubectl get secret ${secret} ${flags.map(quote).join(" ")} -o "go-template={{.data.password | base64decode}}"`,
    `Connect    mysql --host=${LOOPBACK} --port=${port} ${quote(`--user=${user}`)} --password ${quote(database)}`,
  ]);
}

/** While the API server does not respond, connections keep going to the last known instances. */
async function followCluster(
  call: Invocation,
  { apiVersion, kind, metadata: { name, namespace, uid } }: MySQLCluster,
  forwarder: PortForwarder,
  signal: AbortSignal,
): Promise<void> {
  const { api } = await call.connect();
  let isFailing = false;
  while (await wait(POLL_INTERVAL_MS, true, { signal }).catch(() => false)) {
    const cluster = await api
      .get<MySQLCluster>({ apiVersion, kind, namespace, name })
      .catch((error: unknown) => {
        if (!isFailing)
          call.output.printNotice(`Cannot follow failovers at the moment: ${getErrorMessage(error)}`);
        return "unknown" as const;
      });
    isFailing = cluster === "unknown";
    if (cluster === "unknown") continue;
    if (!cluster || cluster.metadata.uid !== uid)
      throw new CliError(`cluster ${name} was deleted`, CLI_EXIT_CODES.absent);
    forwarder.follow(cluster);
  }
}
