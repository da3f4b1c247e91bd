/**
 * Reads the version of each component. A failed lookup is reported in its row and does not fail the command.
 */
import type { V1Deployment } from "@kubernetes/client-node";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { listDeclaredMembers } from "../../../api/kinds/members";
import { CONTROLLER_PODS, resourceNames } from "../../../api/kinds/names";
import { AGENT_HEALTH_PORT } from "../../../api/wire/agent";
import type { TypedKubeObject, Pod } from "../../../lib/kube/objects";
import { toCliError } from "../framework/errors";
import { formatTextTable, UNKNOWN_PLACEHOLDER, type TextColouriser } from "../framework/output";
import type { CliKubeClient } from "../framework/command";

export interface ComponentVersion {
  /** For example "agent of shop-0". */
  readonly component: string;
  readonly version?: string;
  readonly unknownReason?: string;
}

export interface ClusterVersions {
  readonly cluster: string;
  readonly versions: readonly ComponentVersion[];
}

async function tryReadVersion(
  component: string,
  read: () => Promise<string | undefined>,
): Promise<ComponentVersion> {
  try {
    return { component, version: await read() };
  } catch (error) {
    return { component, unknownReason: toCliError(error).message };
  }
}

export const fetchKubernetesVersion = (api: CliKubeClient): Promise<ComponentVersion> =>
  tryReadVersion(
    "Kubernetes",
    async () => ((await api.read("/version")) as { readonly gitVersion?: string }).gitVersion,
  );

type Deployment = TypedKubeObject<V1Deployment>;

/** Returns the Deployment's version label, or its image if it has none. */
export const fetchControllerVersion = (api: CliKubeClient): Promise<ComponentVersion> =>
  tryReadVersion("controller", async () => {
    const { namespace, app: name } = CONTROLLER_PODS;
    const found = await api.get<Deployment>({ apiVersion: "apps/v1", kind: "Deployment", namespace, name });
    if (!found) throw new Error(`Deployment ${namespace}/${name} not found`);
    const [container] = found.spec?.template.spec?.containers ?? [];
    return found.metadata.labels?.["app.kubernetes.io/version"] ?? container?.image;
  });

export async function fetchClusterVersions(
  api: CliKubeClient,
  cluster: MySQLCluster,
): Promise<ClusterVersions> {
  const { metadata, status } = cluster;
  const mysql: ComponentVersion = { component: "MySQL", version: status?.version };
  const agents = listDeclaredMembers(cluster).map(({ name }) =>
    tryReadVersion(`agent of ${name}`, () =>
      fetchAgentVersion(api, metadata.namespace, resourceNames.pod(name)),
    ),
  );
  return {
    cluster: `${metadata.namespace}/${metadata.name}`,
    versions: [mysql, ...(await Promise.all(agents))],
  };
}

/** Requests hang if a network policy blocks the API server. */
const AGENT_TIMEOUT_MS = 3_000;

/** Queries the agent, because it can be newer than its pod's image. Falls back to that image. */
async function fetchAgentVersion(
  api: CliKubeClient,
  namespace: string,
  name: string,
): Promise<string | undefined> {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}:${AGENT_HEALTH_PORT}/proxy/status`;
  const reported = await api.read(path, AGENT_TIMEOUT_MS).then(
    (status) => (status as { readonly agentVersion?: string }).agentVersion,
    () => undefined,
  );
  if (reported !== undefined) return reported;
  const pod = await api.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace, name });
  if (!pod) throw new Error(`pod ${name} not found`);
  return pod.spec?.initContainers?.[0]?.image;
}

export function formatVersionTable(
  components: readonly ComponentVersion[],
  clusters: readonly ClusterVersions[],
  colourise: TextColouriser,
): string[] {
  const row = ({ component, version, unknownReason }: ComponentVersion, indent = ""): string[] => [
    `${indent}${component}`,
    version ?? `${UNKNOWN_PLACEHOLDER}${unknownReason === undefined ? "" : `: ${unknownReason}`}`,
  ];
  return formatTextTable([
    ...components.map((one) => row(one)),
    ...clusters.flatMap(({ cluster, versions }) => [
      [colourise("strong", cluster)],
      ...versions.map((one) => row(one, "  ")),
    ]),
  ]);
}
