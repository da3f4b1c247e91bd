/** Runs `kubectl porpoise transactions` against a loopback cluster, with local processes for `kubectl exec`. */
import { basename, join } from "node:path";
import { resourceNames } from "../../../api/kinds/names";
import { POD_ENV, POD_PATHS } from "../../../api/wire/paths";
import { transactionsCommand } from "../../../cli/plugin/commands/transactions";
import type { CliHost, CliKubeClient, StreamingProcess } from "../../../cli/plugin/framework/command";
import { startStreamingProcess } from "../../../cli/plugin/framework/processes";
import { KUBECTL_PLUGIN_PROGRAM } from "../../../cli/plugin/framework/program";
import { runCommandLine } from "../../../cli/plugin/framework/run";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import type { PluginCommandResult } from "../plugin/program";
import type { LoopbackCluster, LoopbackInstance } from "../process/cluster";
import { POD_NODE_BINARY } from "../process/instance";

export interface SearchedCluster {
  readonly cluster: LoopbackCluster;
  readonly primary: LoopbackInstance;
  /** The file with the archiver's configuration, if the cluster has an archive. */
  readonly archiverConfig?: string;
}

/** Runs a pod's command on this machine. Any pod that is not a member's is taken to be the archiver's. */
export function startPodCommand(
  cluster: LoopbackCluster,
  pod: string,
  [, ...args]: readonly string[],
  input: Promise<string>,
): Promise<StreamingProcess> {
  const instance = cluster.instances.find(({ name }) => resourceNames.pod(name) === pod);
  // The pod's name identifies the lock of a search, and all clusters on this machine share those locks.
  const environment = { ...instance?.environment(), [POD_ENV.pod]: `${basename(cluster.directory)}-${pod}` };
  const commandLine = [
    ...Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    POD_NODE_BINARY,
    ...args.map((arg) => arg.replace(new RegExp(`^${POD_PATHS.bin}/`), join(CHECKOUT_ROOT, "dist/agent/"))),
  ];
  return startStreamingProcess("env", commandLine, input);
}

/** Has only the cluster and the archiver's pod. Benchmarks cannot load the fake API of the unit tests. */
function createApi({ cluster, primary, archiverConfig }: SearchedCluster): CliKubeClient {
  const members = cluster.instances.map(({ name }) => ({
    name,
    role: name === primary.name ? "primary" : "replica",
    ready: true,
  }));
  const command = [`${POD_PATHS.bin}/node`, `${POD_PATHS.bin}/backup.js`, "archive", archiverConfig];
  const archiver = {
    metadata: { name: "archiver" },
    spec: { containers: [{ name: "backup", command }] },
    status: { phase: "Running" },
  };
  const object = {
    metadata: { name: cluster.name, namespace: "test" },
    spec: { backup: { stores: archiverConfig === undefined ? [] : [{ name: "local" }] } },
    status: { primary: primary.name, members },
  };
  return { get: async () => object, list: async () => [archiver] } as unknown as CliKubeClient;
}

export async function runTransactionsCommand(
  searched: SearchedCluster,
  ...flags: readonly string[]
): Promise<PluginCommandResult> {
  const texts = { out: "", err: "" };
  const host: Partial<CliHost> = {
    environment: { TZ: "UTC" },
    out: { isTerminal: false, write: (text) => void (texts.out += text) },
    err: { isTerminal: false, write: (text) => void (texts.err += text) },
    nowMs: Date.now,
    signal: new AbortController().signal,
    connect: async () => ({ api: createApi(searched), namespace: "test", context: "", contexts: [] }),
    start(_, commandLine, input) {
      const pod = commandLine[commandLine.indexOf("--stdin") + 1] ?? "";
      return startPodCommand(searched.cluster, pod, commandLine.slice(commandLine.indexOf("--") + 1), input);
    },
    program: KUBECTL_PLUGIN_PROGRAM,
    commands: [transactionsCommand],
  };
  const code = await runCommandLine(["transactions", searched.cluster.name, ...flags], host as CliHost);
  return { ...texts, code };
}
