/**
 * Reads the version of each component. A failed lookup is reported in its row and does not fail the command.
 */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { membersOf } from "../../../api/kinds/members";
import { CONTROLLER, names } from "../../../api/kinds/names";
import { HEALTH_PORT } from "../../../api/wire/agent";
import type { KubeObject, Pod } from "../../../kube/objects";
import { failureOf } from "../frame/failure";
import { table, UNKNOWN, type Paint } from "../frame/output";
import type { Api } from "../frame/verb";

export interface Version {
  /** The component, such as "agent of shop-0". */
  readonly of: string;
  readonly version?: string;
  /** The reason why the version is unknown. */
  readonly why?: string;
}

export interface ClusterVersions {
  readonly cluster: string;
  readonly versions: readonly Version[];
}

async function known(of: string, ask: () => Promise<string | undefined>): Promise<Version> {
  try {
    return { of, version: await ask() };
  } catch (error) {
    return { of, why: failureOf(error).message };
  }
}

export const kubernetesVersion = (api: Api): Promise<Version> =>
  known(
    "Kubernetes",
    async () => ((await api.read("/version")) as { readonly gitVersion?: string }).gitVersion,
  );

interface Deployment extends KubeObject {
  readonly spec?: {
    readonly template?: { readonly spec?: { readonly containers?: readonly { image?: string }[] } };
  };
}

/** Returns the Deployment's version label, or its image if it has none. */
export const controllerVersion = (api: Api): Promise<Version> =>
  known("controller", async () => {
    const { namespace, app: name } = CONTROLLER;
    const found = await api.get<Deployment>({ apiVersion: "apps/v1", kind: "Deployment", namespace, name });
    if (!found) throw new Error(`Deployment ${namespace}/${name} not found`);
    const [container] = found.spec?.template?.spec?.containers ?? [];
    return found.metadata.labels?.["app.kubernetes.io/version"] ?? container?.image;
  });

export async function clusterVersions(api: Api, cluster: MySQLCluster): Promise<ClusterVersions> {
  const { metadata, status } = cluster;
  const mysql: Version = { of: "MySQL", version: status?.version };
  const agents = membersOf(cluster).map(({ name }) =>
    known(`agent of ${name}`, () => agentVersion(api, metadata.namespace, names.pod(name))),
  );
  return {
    cluster: `${metadata.namespace}/${metadata.name}`,
    versions: [mysql, ...(await Promise.all(agents))],
  };
}

/** Requests hang if a network policy blocks the API server. */
const AGENT_MS = 3_000;

/** Queries the agent, because it can be newer than its pod's image. Falls back to that image. */
async function agentVersion(api: Api, namespace: string, name: string): Promise<string | undefined> {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}:${HEALTH_PORT}/proxy/status`;
  const told = await api.read(path, AGENT_MS).then(
    (status) => (status as { readonly agentVersion?: string }).agentVersion,
    () => undefined,
  );
  if (told !== undefined) return told;
  const pod = await api.get<Pod>({ apiVersion: "v1", kind: "Pod", namespace, name });
  if (!pod) throw new Error(`pod ${name} not found`);
  return pod.spec?.initContainers?.[0]?.image;
}

export function versionLines(
  general: readonly Version[],
  clusters: readonly ClusterVersions[],
  paint: Paint,
): string[] {
  const row = ({ of, version, why }: Version, indent = ""): string[] => [
    `${indent}${of}`,
    version ?? `${UNKNOWN}${why === undefined ? "" : `: ${why}`}`,
  ];
  return table([
    ...general.map((one) => row(one)),
    ...clusters.flatMap(({ cluster, versions }) => [
      [paint("strong", cluster)],
      ...versions.map((one) => row(one, "  ")),
    ]),
  ]);
}
