import { version as OWN } from "../../../package.json";
import { resolveClusterArgument, listClustersInScope } from "../framework/clusters";
import { toCliError } from "../framework/errors";
import type { FlagDefinitions } from "../framework/flags";
import { defineCommand, type CommandInvocation, type KubeconfigConnection } from "../framework/command";
import {
  fetchClusterVersions,
  fetchControllerVersion,
  fetchKubernetesVersion,
  formatVersionTable,
  type ClusterVersions,
  type ComponentVersion,
} from "../versions/versions";

const FLAGS = {
  client: { type: "boolean", help: "Show only the plugin version, without contacting the API server." },
} as const satisfies FlagDefinitions;

export const versionCommand = defineCommand({
  name: "version",
  help: "Show the plugin, controller, agent and MySQL versions",
  args: [{ name: "CLUSTER", optional: true }],
  flags: FLAGS,
  examples: `
# Show the versions for all clusters in the current namespace
kubectl porpoise version
# Show only the plugin version
kubectl porpoise version --client`,
  async run(call) {
    const plugin: ComponentVersion = { component: "kubectl porpoise", version: OWN };
    const { components, clusters } = call.flags.client
      ? { components: [], clusters: [] }
      : await fetchServerVersions(call);
    const all = [plugin, ...components];
    call.output.show({ versions: all, clusters }, () =>
      formatVersionTable(all, clusters, call.output.colourise),
    );
  },
});

interface ServerVersions {
  readonly components: readonly ComponentVersion[];
  readonly clusters: readonly ClusterVersions[];
}

/** A connection error is part of the result, so that the plugin's own version is always printed. */
async function fetchServerVersions(call: CommandInvocation<typeof FLAGS>): Promise<ServerVersions> {
  let connection: KubeconfigConnection;
  try {
    connection = await call.connect();
  } catch (error) {
    const unknownReason = toCliError(error).message;
    return { components: [{ component: "Kubernetes", unknownReason }], clusters: [] };
  }
  const { api } = connection;
  const [name] = call.args;
  const clusters =
    name === undefined
      ? listClustersInScope(call).catch(() => [])
      : resolveClusterArgument(call, name).then((one) => [one]);
  const [kubernetes, controller, found] = await Promise.all([
    fetchKubernetesVersion(api),
    fetchControllerVersion(api),
    clusters,
  ]);
  const each = await Promise.all(found.map((cluster) => fetchClusterVersions(api, cluster)));
  return { components: [kubernetes, controller], clusters: each };
}
