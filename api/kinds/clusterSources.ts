/** The clusters in other namespaces whose data a MySQLCluster asks for. Pure. */
import type { AccessApproval } from "./access";
import type { MySQLCluster } from "./mysqlcluster";
import type { FieldPath } from "./problem";

export interface CrossNamespaceSource {
  readonly action: AccessApproval["action"];
  readonly path: FieldPath;
  readonly name: string;
  readonly namespace: string;
  /** "namespace/name" */
  readonly cluster: string;
}

type Requester = Pick<MySQLCluster, "metadata" | "spec">;

export function listCrossNamespaceSources({ metadata, spec }: Requester): CrossNamespaceSource[] {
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

export const isSameAccessRequest = (a: AccessApproval, b: AccessApproval): boolean =>
  a.action === b.action && a.cluster === b.cluster;

export function listAddedClusterSources(next: Requester, previous?: Requester): CrossNamespaceSource[] {
  const before = previous ? listCrossNamespaceSources(previous) : [];
  return listCrossNamespaceSources(next).filter(
    (source) => !before.some((one) => isSameAccessRequest(one, source)),
  );
}
