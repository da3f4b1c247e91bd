/** Delivers the events of the bounded informers (lib/kube/cache.ts) to the capabilities' watch handlers. */
import { getErrorMessage } from "../utils/errorMessage";
import { API_VERSION } from "../api/kinds/names";
import { KubeObjectCache } from "../lib/kube/cache";
import { isUnknownKindError, isForbiddenError } from "../lib/kube/errors";
import type { InformerHooks } from "../lib/kube/informer";
import type { ControllerLogger } from "../lib/kube/log";
import type { KubeObject } from "../lib/kube/objects";
import type { KubeListQuery, KubeWatchSource } from "../lib/kube/port";
import type { WatchedNamespaces, NamespaceAccessListener } from "../lib/kube/scope";
import { getClusterKeyForObject, getReconcileUrgency, type ReconcileUrgency } from "../lib/kube/watchEvents";
import type { WatchHealthTracker, WatchHealthReporter } from "../lib/kube/watchHealth";

/** `enqueue` takes a cluster's "namespace/name" and ignores undefined. Call it before the handler returns. */
export type WatchHandler<T = KubeObject> = (
  object: T,
  enqueue: (clusterKey: string | undefined) => void,
) => void;

/** Handlers receive every event of their kind, including those that another watch's query selected. */
export interface Watch {
  readonly query: KubeListQuery;
  /** Selects the objects that have a cluster's label, and serves the reconcilers' reads from the cache. */
  readonly isOwned?: true;
  /** Called for each object in the informer's initial list. */
  readonly onListed?: WatchHandler;
  /** Called when an object is created, updated or deleted. */
  readonly onChanged: WatchHandler;
  /** Called after `onChanged` when an object is deleted. */
  readonly onDeleted?: WatchHandler;
}

const enqueueOwner: WatchHandler = (object, enqueue) => enqueue(getClusterKeyForObject(object));

/** Watches the Kubernetes objects that belong to clusters. By default, a change enqueues the owning cluster. */
export function watchOwned(apiVersion: string, kind: string, onChanged = enqueueOwner): Watch {
  return { query: { apiVersion, kind }, isOwned: true, onChanged };
}

/** Watches one of Porpoise's kinds, including existing objects. The handler sees only what `trim` keeps. */
export function watchResource<T = KubeObject>(
  { kind, trim }: { readonly kind: string; readonly trim: (object: KubeObject) => unknown },
  handler: WatchHandler<T>,
): Watch {
  const handle: WatchHandler = (object, enqueue) => handler(object as T, enqueue);
  const query = { apiVersion: API_VERSION, kind, trim: (object: KubeObject) => trim(object) as KubeObject };
  return { query, onListed: handle, onChanged: handle };
}

/** Lists each owned kind once, so that the capabilities that watch it share an informer. */
export function listCachedKinds(watches: readonly Watch[]): readonly KubeListQuery[] {
  const queries = watches.filter(({ isOwned }) => isOwned).map(({ query }) => query);
  return [...new Map(queries.map((query) => [`${query.apiVersion} ${query.kind}`, query])).values()];
}

export interface WatchCacheOptions {
  readonly watches: readonly Watch[];
  /** An empty list means all namespaces. */
  readonly namespaces: WatchedNamespaces;
  readonly namespaceAccess: NamespaceAccessListener;
  readonly log: ControllerLogger;
  /** Tracks the health of the watches for the liveness probe. */
  readonly watchHealth: WatchHealthTracker;
  /** Called after the cache has been updated, at most once per event and cluster. */
  enqueue(clusterKey: string, urgency: ReconcileUrgency): void;
}

/** Creates the controller's cache. No watch opens until its `start` is called. */
export function createWatchCache(source: KubeWatchSource, options: WatchCacheOptions): KubeObjectCache {
  const { watches, namespaces, enqueue } = options;
  const dispatch = (event: "onListed" | "onChanged" | "onDeleted") => (object: KubeObject) => {
    const keys = new Set<string | undefined>();
    for (const watch of watches)
      if (watch.query.kind === object.kind) watch[event]?.(object, (key) => keys.add(key));
    for (const key of keys) if (key !== undefined) enqueue(key, getReconcileUrgency(object));
  };
  return new KubeObjectCache(source, namespaces, {
    hooks: {
      ...createHealthHooks(options),
      onInitialObject: dispatch("onListed"),
      onChange: dispatch("onChanged"),
      onDelete: dispatch("onDeleted"),
    },
    kinds: listCachedKinds(watches),
    notifyOnlyQueries: watches.filter(({ isOwned }) => !isOwned).map(({ query }) => query),
  });
}

/** A namespace that denies access (403) is reported, and does not affect the watches of other namespaces. */
function createHealthHooks({
  watchHealth,
  namespaceAccess,
  log,
}: WatchCacheOptions): Pick<InformerHooks, "onActivity" | "onError" | "onMissedChange"> {
  const healthByWatch = new Map<string, WatchHealthReporter>();
  const track = (query: KubeListQuery): WatchHealthReporter => {
    const name = formatWatchName(query);
    const health = healthByWatch.get(name) ?? watchHealth.register(name);
    healthByWatch.set(name, health);
    return health;
  };
  return {
    onActivity(query) {
      track(query).recordActivity();
      if (query.namespace !== undefined) namespaceAccess.onGranted(query.namespace, formatWatchName(query));
    },
    onError(query, error) {
      // Tracking also starts on a failure, so that the probe notices a watch that has never opened.
      const health = track(query);
      const watch = formatWatchName(query);
      if (isForbiddenError(error) || isUnknownKindError(error)) health.recordDenied();
      if (isForbiddenError(error) && query.namespace !== undefined)
        namespaceAccess.onDenied(query.namespace, watch, error);
      else log.warn({ watch, error: getErrorMessage(error) }, "watch lost; reconnecting");
    },
    onMissedChange: (query) => track(query).recordMissedChange(),
  };
}

/** The name is also a metric label value. */
const formatWatchName = ({ kind, namespace }: KubeListQuery): string =>
  namespace === undefined ? `cache of ${kind}` : `cache of ${kind} in ${namespace}`;
