/** Maps watch events to clusters, and decides whether and when they trigger a reconcile. */
import { createHash } from "node:crypto";
import { LRUCache } from "lru-cache";
import { ANNOTATION, LABEL } from "../../api/kinds/labels";

export interface WatchedKubeObject {
  readonly kind?: string;
  readonly metadata?: {
    readonly name?: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly generation?: number;
    readonly deletionTimestamp?: unknown;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  /** Read only for Porpoise's own kinds. */
  readonly spec?: { readonly cluster?: unknown; readonly clusterNamespace?: string };
}

/**
 * Returns "namespace/name" of the cluster that an object is, belongs to or refers to. A MySQLOperation or
 * MySQLUser may refer to a cluster in another namespace. Objects created by the controller and the agents
 * have the cluster label.
 */
export function getClusterKeyForObject({ kind, metadata, spec }: WatchedKubeObject): string | undefined {
  if (metadata?.namespace === undefined) return undefined;
  if (kind === "MySQLCluster") return `${metadata.namespace}/${metadata.name ?? ""}`;
  if (kind?.startsWith("MySQL") && typeof spec?.cluster === "string")
    return `${spec.clusterNamespace ?? metadata.namespace}/${spec.cluster}`;
  const name = metadata.labels?.[LABEL.cluster];
  return name === undefined ? undefined : `${metadata.namespace}/${name}`;
}

/** When to reconcile: immediately, after a failover, or after a switchover regardless of other changes. */
export type ReconcileUrgency = "now" | "afterFailover" | "afterSwitchover";

/**
 * Agents write EndpointSlices during a failover, and a primary whose pod is deleted switches over. The
 * controller has no part in either, and reconciling would only compete with the election for CPU and the API
 * server.
 */
export function getReconcileUrgency({ kind, metadata }: WatchedKubeObject): ReconcileUrgency {
  if (kind === "EndpointSlice") return "afterFailover";
  const isPrimary = kind === "Pod" && metadata?.labels?.[LABEL.role] === "primary";
  return isPrimary && metadata.deletionTimestamp !== undefined ? "afterSwitchover" : "now";
}

/**
 * Returns a filter that is true if a pod's change needs a reconcile. Job and archiver pods report progress
 * every two seconds, for hours or indefinitely, so only their phase and deletion count. Progress is read at
 * the next reconcile anyway.
 */
export function createJobPodChangeFilter(): (object: WatchedKubeObject) => boolean {
  const seen = createFingerprintCache();
  return (object) => {
    const { name, namespace, annotations, deletionTimestamp } = object.metadata ?? {};
    if (annotations?.[ANNOTATION.job] === undefined) return true;
    const { status } = object as { readonly status?: { readonly phase?: string } };
    const key = `${namespace ?? ""}/${name ?? ""}`;
    const fingerprint = `${status?.phase ?? ""} ${String(deletionTimestamp ?? "")}`;
    const hasChanged = seen.get(key) !== fingerprint;
    if (deletionTimestamp === undefined) seen.set(key, fingerprint);
    else seen.delete(key);
    return hasChanged;
  };
}

const MAX_TRACKED_OBJECTS = 50_000;

/** An evicted object's next event counts as a change. Unlike `max`, `maxSize` allocates nothing in advance. */
const createFingerprintCache = (maxSize = MAX_TRACKED_OBJECTS): LRUCache<string, string> =>
  new LRUCache({ maxSize, sizeCalculation: () => 1 });

/**
 * Returns a filter that is true only for changes by users or other controllers. A watch also delivers the
 * controller's own status patches, each of which would otherwise trigger another reconcile (pepr.md,
 * Watches).
 */
export function createStatusUpdateFilter(maxObjects?: number): (object: WatchedKubeObject) => boolean {
  const seen = createFingerprintCache(maxObjects);
  return (object) => {
    const { name, namespace, uid, generation, deletionTimestamp, finalizers, labels, annotations } =
      object.metadata ?? {};
    const key = `${object.kind ?? ""} ${namespace ?? ""}/${name ?? ""}`;
    const fingerprint = createHash("sha1")
      .update(JSON.stringify([uid, generation, deletionTimestamp, finalizers, labels, annotations]))
      .digest("base64");
    const known = seen.get(key);
    seen.set(key, fingerprint);
    return known !== fingerprint;
  };
}
