/** The shape that all Porpoise custom resources share. */
import { API_VERSION } from "./names";
import type { NamespacedMetadata } from "./mysqlcluster";

export interface PorpoiseResource<Kind extends string = string, Spec = object, Status = object> {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: Kind;
  readonly metadata: NamespacedMetadata;
  readonly spec: Spec;
  readonly status?: Status;
}

/** The spec fields with which other kinds refer to a MySQLCluster. */
export interface ClusterRef {
  readonly cluster: string;
  readonly clusterNamespace?: string;
}

/** Returns the namespace of the referenced cluster, which defaults to the object's own namespace. */
export function getClusterNamespace({ metadata, spec }: PorpoiseResource<string, ClusterRef>): string {
  return spec.clusterNamespace ?? metadata.namespace;
}
