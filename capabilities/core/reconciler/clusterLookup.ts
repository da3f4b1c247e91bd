/** Finds MySQLClusters for code that runs outside a cluster's reconcile. Keys are "namespace/name". */
import { allowsNamespace } from "../../../api/kinds/allowedNamespaces";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObjectCache } from "../../../lib/kube/cache";
import { isForbiddenError } from "../../../lib/kube/errors";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";

export type CacheReader = Pick<KubeObjectCache, "get" | "list" | "isNamespaceSynced">;

const CLUSTER_TYPE = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND } as const;

export class ClusterLookup {
  constructor(
    private readonly kube: KubeClient,
    private readonly cache: CacheReader,
  ) {}

  readonly listCached = (): readonly MySQLCluster[] =>
    (this.cache.list(CLUSTER_TYPE) ?? []) as readonly MySQLCluster[];

  /** Returns null if the cluster does not exist, and undefined if the cache cannot tell. */
  readonly getCached = (key: string): MySQLCluster | null | undefined => {
    const [namespace = "", name = ""] = key.split("/");
    return this.cache.get({ ...CLUSTER_TYPE, namespace, name }) as MySQLCluster | null | undefined;
  };

  /** Returns true if the cluster is cached and accepts resources from the namespace. */
  readonly allowsNamespace = (key: string, namespace: string): boolean => {
    const cluster = this.getCached(key);
    return cluster ? allowsNamespace(cluster, namespace) : false;
  };

  /**
   * Falls back to the API server. Returns undefined if the cluster does not exist or is in a namespace that
   * Porpoise does not manage.
   */
  readonly read = async (namespace: string, name: string): Promise<MySQLCluster | undefined> => {
    const cached = this.cache.isNamespaceSynced(namespace)
      ? this.getCached(`${namespace}/${name}`)
      : undefined;
    if (cached !== undefined) return cached ?? undefined;
    return this.kube
      .get<MySQLCluster & KubeObject>({ ...CLUSTER_TYPE, namespace, name })
      .catch((error: unknown) => {
        if (isForbiddenError(error)) return undefined;
        throw error;
      });
  };
}
