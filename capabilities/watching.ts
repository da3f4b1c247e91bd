/** Delivers the events of the bounded informers (kube/cache.ts) to the capabilities' watch handlers. */
import { errorText } from "../api/kinds/errorText";
import { API_VERSION } from "../api/kinds/names";
import { Cache } from "../kube/cache";
import { isAbsentKind, isRefusal } from "../kube/errors";
import type { InformerHooks } from "../kube/informer";
import type { Log } from "../kube/log";
import type { KubeObject } from "../kube/objects";
import type { Query, Watchable } from "../kube/port";
import type { Namespaces, RefusalListener } from "../kube/scope";
import { clusterOf, hasteOf, type Haste } from "../kube/watchEvents";
import type { WatchBoard, WatchSigns } from "../kube/watches";

/** `enqueue` takes a cluster's "namespace/name" and ignores undefined. Call it before the handler returns. */
export type WatchHandler<T = KubeObject> = (
  object: T,
  enqueue: (clusterKey: string | undefined) => void,
) => void;

/** Handlers receive every event of their kind, including those that another watch's query selected. */
export interface Watch {
  readonly query: Query;
  /** Selects the objects that have a cluster's label, and serves the reconcilers' reads from the cache. */
  readonly isOwned?: true;
  /** Called for each object in the informer's initial list. */
  readonly onListed?: WatchHandler;
  /** Called when an object is created, updated or deleted. */
  readonly onChanged: WatchHandler;
  /** Called after `onChanged` when an object is deleted. */
  readonly onDeleted?: WatchHandler;
}

const enqueueOwner: WatchHandler = (object, enqueue) => enqueue(clusterOf(object));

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
export function listCachedKinds(watches: readonly Watch[]): readonly Query[] {
  const queries = watches.filter(({ isOwned }) => isOwned).map(({ query }) => query);
  return [...new Map(queries.map((query) => [`${query.apiVersion} ${query.kind}`, query])).values()];
}

export interface WatchCacheOptions {
  readonly watches: readonly Watch[];
  /** An empty list means all namespaces. */
  readonly namespaces: Namespaces;
  readonly refusals: RefusalListener;
  readonly log: Log;
  /** Tracks the health of the watches for the liveness probe. */
  readonly board: WatchBoard;
  /** Called after the cache has been updated, at most once per event and cluster. */
  enqueue(clusterKey: string, urgency: Haste): void;
}

/** Creates the controller's cache. No watch opens until its `start` is called. */
export function createWatchCache(source: Watchable, options: WatchCacheOptions): Cache {
  const { watches, namespaces, enqueue } = options;
  const dispatch = (event: "onListed" | "onChanged" | "onDeleted") => (object: KubeObject) => {
    const keys = new Set<string | undefined>();
    for (const watch of watches)
      if (watch.query.kind === object.kind) watch[event]?.(object, (key) => keys.add(key));
    for (const key of keys) if (key !== undefined) enqueue(key, hasteOf(object));
  };
  return new Cache(source, namespaces, {
    hooks: {
      ...createHealthHooks(options),
      listed: dispatch("onListed"),
      changed: dispatch("onChanged"),
      gone: dispatch("onDeleted"),
    },
    kinds: listCachedKinds(watches),
    told: watches.filter(({ isOwned }) => !isOwned).map(({ query }) => query),
  });
}

/** A namespace that denies access (403) is reported, and does not affect the watches of other namespaces. */
function createHealthHooks({
  board,
  refusals,
  log,
}: WatchCacheOptions): Pick<InformerHooks, "alive" | "failed" | "missed"> {
  const healthByWatch = new Map<string, WatchSigns>();
  const track = (query: Query): WatchSigns => {
    const name = formatWatchName(query);
    const health = healthByWatch.get(name) ?? board.begin(name);
    healthByWatch.set(name, health);
    return health;
  };
  return {
    alive(query) {
      track(query).alive();
      if (query.namespace !== undefined) refusals.granted(query.namespace, formatWatchName(query));
    },
    failed(query, error) {
      // Tracking also starts on a failure, so that the probe notices a watch that has never opened.
      const health = track(query);
      const watch = formatWatchName(query);
      if (isRefusal(error) || isAbsentKind(error)) health.refused();
      if (isRefusal(error) && query.namespace !== undefined) refusals.refused(query.namespace, watch, error);
      else log.warn({ watch, error: errorText(error) }, "watch lost; reconnecting");
    },
    missed: (query) => track(query).missed(),
  };
}

/** The name is also a metric label value. */
const formatWatchName = ({ kind, namespace }: Query): string =>
  namespace === undefined ? `cache of ${kind}` : `cache of ${kind} in ${namespace}`;
