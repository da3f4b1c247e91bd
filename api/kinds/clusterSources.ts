/** The clusters in other namespaces whose data a MySQLCluster asks for. Pure. */
import type { Approval } from "./access";
import type { MySQLCluster } from "./mysqlcluster";
import type { Path } from "./problem";

export interface ClusterSource {
  readonly action: Approval["action"];
  readonly path: Path;
  readonly name: string;
  readonly namespace: string;
  /** "namespace/name" */
  readonly cluster: string;
}

type Requester = Pick<MySQLCluster, "metadata" | "spec">;

export function foreignSources({ metadata, spec }: Requester): ClusterSource[] {
  const fields = [
    { action: "clone", path: ["spec", "bootstrap", "clone"], source: spec.bootstrap?.clone },
    { action: "replicate", path: ["spec", "replicaOf"], source: spec.replicaOf },
  ] as const;
  return fields.flatMap(({ action, path, source }) => {
    const { cluster: name, namespace = metadata.namespace } = source ?? {};
    if (name === undefined || namespace === metadata.namespace) return [];
    return [{ action, path, name, namespace, cluster: `${namespace}/${name}` }];
  });
}

export const isSameRequest = (a: Approval, b: Approval): boolean =>
  a.action === b.action && a.cluster === b.cluster;

/** The sources that a creation or an update introduces. */
export function addedSources(next: Requester, previous?: Requester): ClusterSource[] {
  const before = previous ? foreignSources(previous) : [];
  return foreignSources(next).filter((source) => !before.some((one) => isSameRequest(one, source)));
}
