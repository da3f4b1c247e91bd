import { resolveClusterArgument, listClustersInScope } from "../framework/clusters";
import { defineCommand, type CommandInvocation } from "../framework/command";
import { fetchRelatedResources } from "../status/clusterResources";
import { formatClusterTable } from "../status/overview";
import { formatClusterStatus } from "../status/page";

const WATCH_INTERVAL_MS = 2_000;
/** Clears the terminal and its scrollback, which would otherwise fill with earlier refreshes. */
const CLEAR = "\u001b[H\u001b[2J\u001b[3J";

export const statusCommand = defineCommand({
  name: "status",
  help: "Show the status of one cluster, or list all clusters",
  args: [{ name: "CLUSTER", optional: true }],
  flags: { watch: { type: "boolean", short: "w", help: "Keep running and show changes." } },
  examples: `
# List the clusters in the current namespace
kubectl porpoise status
# Show the members, problems, backups and events of the cluster shop
kubectl porpoise status shop
# Refresh every two seconds
kubectl porpoise status shop -w`,
  async run(call) {
    let before = "";
    do {
      const shown = await fetchStatus(call);
      // Piped output is printed only on a change. A terminal is always refreshed, so that the ages advance.
      if (call.host.out.isTerminal && call.flags.watch) call.host.out.write(CLEAR);
      if (call.host.out.isTerminal || shown.fingerprint !== before)
        call.output.show(shown.data, shown.render);
      before = shown.fingerprint;
      if (call.flags.watch) await call.host.pause(WATCH_INTERVAL_MS);
    } while (call.flags.watch && !call.host.signal.aborted);
  },
});

interface StatusSnapshot {
  readonly data: object;
  readonly fingerprint: string;
  readonly render: () => readonly string[];
}

async function fetchStatus(call: CommandInvocation<typeof statusCommand.flags>): Promise<StatusSnapshot> {
  const { host, output, globalFlags } = call;
  const [name] = call.args;
  const nowMs = host.nowMs();
  if (name !== undefined) {
    const { api } = await call.connect();
    const cluster = await resolveClusterArgument(call, name);
    const facts = await fetchRelatedResources(api, cluster, nowMs);
    const fingerprint = JSON.stringify({ ...facts, nowMs: 0 });
    return { data: cluster, fingerprint, render: () => formatClusterStatus(facts, output.colourise) };
  }
  const clusters = await listClustersInScope(call);
  const shape = {
    nowMs,
    colourise: output.colourise,
    withNamespace: globalFlags["all-namespaces"],
    isWide: output.format === "wide",
  };
  const { namespace } = await call.connect();
  const none = globalFlags["all-namespaces"]
    ? "No MySQLClusters found."
    : `No MySQLClusters found in namespace ${namespace}.`;
  const render = (): readonly string[] =>
    clusters.length === 0 ? [none] : formatClusterTable(clusters, shape);
  return { data: clusters, fingerprint: JSON.stringify(clusters), render };
}
