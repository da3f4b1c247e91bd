import { version as OWN } from "../../../package.json";
import { clusterNamed, clustersOf } from "../frame/clusters";
import { failureOf } from "../frame/failure";
import type { Switches } from "../frame/switches";
import { verb, type Call, type Connection } from "../frame/verb";
import {
  clusterVersions,
  controllerVersion,
  kubernetesVersion,
  versionLines,
  type ClusterVersions,
  type Version,
} from "../versions/versions";

const SWITCHES = {
  client: { type: "boolean", help: "Show only the plugin version, without contacting the API server." },
} as const satisfies Switches;

export const version = verb({
  name: "version",
  help: "Show the plugin, controller, agent and MySQL versions",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  examples: `
# Show the versions for all clusters in the current namespace
kubectl porpoise version
# Show only the plugin version
kubectl porpoise version --client`,
  async run(call) {
    const plugin: Version = { of: "kubectl porpoise", version: OWN };
    const { general, clusters } = call.switches.client ? { general: [], clusters: [] } : await asked(call);
    const all = [plugin, ...general];
    call.output.show({ versions: all, clusters }, () => versionLines(all, clusters, call.output.paint));
  },
});

interface Asked {
  readonly general: readonly Version[];
  readonly clusters: readonly ClusterVersions[];
}

/** A connection error is part of the result, so that the plugin's own version is always printed. */
async function asked(call: Call<typeof SWITCHES>): Promise<Asked> {
  const { words } = call;
  let connection: Connection;
  try {
    connection = await call.connect();
  } catch (error) {
    return { general: [{ of: "Kubernetes", why: failureOf(error).message }], clusters: [] };
  }
  const { api } = connection;
  const [name] = words;
  const clusters =
    name === undefined ? clustersOf(call).catch(() => []) : clusterNamed(call, name).then((one) => [one]);
  const [kubernetes, controller, found] = await Promise.all([
    kubernetesVersion(api),
    controllerVersion(api),
    clusters,
  ]);
  const each = await Promise.all(found.map((cluster) => clusterVersions(api, cluster)));
  return { general: [kubernetes, controller], clusters: each };
}
