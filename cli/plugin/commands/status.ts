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
  words: [{ name: "CLUSTER", optional: true }],
  switches: { watch: { type: "boolean", short: "w", help: "Keep running and show changes." } },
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
      if (call.world.out.isTerminal && call.switches.watch) call.world.out.write(CLEAR);
      if (call.world.out.isTerminal || shown.state !== before) call.output.show(shown.data, shown.page);
      before = shown.state;
      if (call.switches.watch) await call.world.pause(WATCH_INTERVAL_MS);
    } while (call.switches.watch && !call.world.signal.aborted);
  },
});

interface StatusSnapshot {
  readonly data: object;
  readonly state: string;
  readonly page: () => readonly string[];
}

async function fetchStatus(call: CommandInvocation<typeof statusCommand.switches>): Promise<StatusSnapshot> {
  const { world, output, common } = call;
  const [name] = call.words;
  const nowMs = world.nowMs();
  if (name !== undefined) {
    const { api } = await call.connect();
    const cluster = await resolveClusterArgument(call, name);
    const facts = await fetchRelatedResources(api, cluster, nowMs);
    const state = JSON.stringify({ ...facts, nowMs: 0 });
    return { data: cluster, state, page: () => formatClusterStatus(facts, output.paint) };
  }
  const clusters = await listClustersInScope(call);
  const shape = {
    nowMs,
    paint: output.paint,
    withNamespace: common["all-namespaces"],
    isWide: output.format === "wide",
  };
  const { namespace } = await call.connect();
  const none = common["all-namespaces"]
    ? "No MySQLClusters found."
    : `No MySQLClusters found in namespace ${namespace}.`;
  const page = (): readonly string[] =>
    clusters.length === 0 ? [none] : formatClusterTable(clusters, shape);
  return { data: clusters, state: JSON.stringify(clusters), page };
}
