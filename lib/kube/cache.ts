/**
 * A watch-based cache of the clusters' objects, with one informer per kind, and per namespace if the operator
 * is limited to some. A namespace that denies access (403) does not affect the others.
 *
 * Secrets are watched by metadata only, because anyone can put the cluster label on a Secret, and no Secret
 * should be in memory unnecessarily. The contents of the clusters' own Secrets are read when a reconcile
 * needs them (secretCache.ts).
 */
import { LABEL } from "../../api/kinds/labels";
import { MYSQLBACKUPSTORE_KIND } from "../../api/kinds/mysqlbackupstore";
import { MYSQLCLUSTER_KIND } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { KubeInformer, type InformerHooks } from "./informer";
import type { KubeObject, KubeObjectRef } from "./objects";
import { expandQueryToNamespaces, type WatchedNamespaces } from "./scope";
import { isClusterSecret, SecretContentCache } from "./secretCache";
import { trimToObjectIdentity, withoutThirdPartyMetadata } from "./trim";
import type { KubeListQuery, KubeWatchSource } from "./port";

const SECRET = { apiVersion: "v1", kind: "Secret" } as const;

/** The Porpoise kinds that are needed to reconcile a cluster in steady state. */
const PORPOISE_QUERIES: readonly KubeListQuery[] = [MYSQLCLUSTER_KIND, MYSQLBACKUPSTORE_KIND].map((kind) => ({
  apiVersion: API_VERSION,
  kind,
  trim: withoutThirdPartyMetadata,
}));

/** Selects the objects of a built-in kind that have the cluster label. */
const buildLabelledQuery = ({ apiVersion, kind }: WatchedKubeKind): KubeListQuery => ({
  apiVersion,
  kind,
  requiredLabels: [LABEL.cluster],
  ...(kind === SECRET.kind && { metadataOnly: true, trim: trimToObjectIdentity }),
});

export type WatchedKubeKind = Pick<KubeListQuery, "apiVersion" | "kind">;

export interface KubeObjectCacheOptions {
  readonly hooks: InformerHooks;
  /** The built-in kinds of which clusters own objects. */
  readonly kinds: readonly WatchedKubeKind[];
  /** Queries that only trigger the hooks. Reads are never served from them. */
  readonly notifyOnlyQueries: readonly KubeListQuery[];
}

/** True if one of the `known` queries already selects everything that this query does. */
const isCoveredBy = (
  known: readonly KubeListQuery[],
  { kind, requiredLabels = [] }: KubeListQuery,
): boolean =>
  known.some(
    (one) => one.kind === kind && (one.requiredLabels ?? []).every((label) => requiredLabels.includes(label)),
  );

export class KubeObjectCache {
  private readonly informers: readonly KubeInformer[];
  /** Informers that only trigger the hooks. */
  private readonly notifiers: readonly KubeInformer[];
  private readonly secrets = new SecretContentCache();

  /** @param namespaces an empty list means all namespaces */
  constructor(
    source: KubeWatchSource,
    namespaces: WatchedNamespaces,
    { hooks, kinds, notifyOnlyQueries }: KubeObjectCacheOptions,
  ) {
    const onDelete = (object: KubeObject): void => {
      if (object.kind === SECRET.kind) this.secrets.forget(object);
      hooks.onDelete?.(object);
    };
    const known = [...PORPOISE_QUERIES, ...kinds.map(buildLabelledQuery)];
    const queries = known.flatMap((query) => expandQueryToNamespaces(query, namespaces));
    this.informers = queries.map((query) => new KubeInformer(source, query, { ...hooks, onDelete }));
    const notifiers = notifyOnlyQueries
      .filter((query) => !isCoveredBy(known, query))
      .flatMap((query) => expandQueryToNamespaces(query, namespaces));
    this.notifiers = notifiers.map((query) => new KubeInformer(source, query, hooks));
  }

  /** Caches a Secret that was just read or written, until a watch reports that it has changed. */
  cacheSecret(object: KubeObject | undefined): void {
    if (object?.kind === SECRET.kind) this.secrets.put(object);
  }

  start(): void {
    [...this.informers, ...this.notifiers].forEach((informer) => informer.start());
  }

  stop(): void {
    [...this.informers, ...this.notifiers].forEach((informer) => informer.stop());
  }

  /** True if every watch of this namespace is open. Otherwise the cache may be stale. */
  isNamespaceSynced(namespace: string | undefined): boolean {
    return this.informers.every(
      ({ query, synced }) =>
        synced || (query.namespace !== undefined && namespace !== undefined && query.namespace !== namespace),
    );
  }

  /** Waits until every watch is open or denied. Returns false on timeout. */
  async whenSynced(limitMs: number): Promise<boolean> {
    const endMs = Date.now() + limitMs;
    const isSettled = () => this.informers.every(({ synced, isDenied }) => synced || isDenied);
    while (!isSettled() && Date.now() < endMs) await new Promise((wake) => setTimeout(wake, 50));
    return isSettled();
  }

  /** Returns null if the object does not exist, and undefined if it must be fetched from the API server. */
  get(ref: KubeObjectRef): KubeObject | null | undefined {
    const found = this.findInformers(ref).map((informer) => informer.get(ref.namespace, ref.name));
    const object = found.find((one) => one !== null);
    if (object) return ref.kind === SECRET.kind ? this.secrets.get(object) : object;
    return found.includes(undefined) || !this.watchesAllObjects(ref) ? undefined : null;
  }

  /** True if the kind is watched without a label selector, so that a cache miss proves absence. */
  private watchesAllObjects({ apiVersion, kind }: WatchedKubeKind): boolean {
    const found = this.findInformers({ apiVersion, kind });
    return found.length > 0 && found.every(({ query }) => query.requiredLabels === undefined);
  }

  /**
   * Returns undefined if the cache cannot serve the query. A list of Secrets contains only the clusters' own.
   */
  list(query: KubeListQuery): readonly KubeObject[] | undefined {
    const informers = this.findInformers(query);
    const cluster = query.labels?.[LABEL.cluster];
    if (informers.length === 0) return undefined;
    if (cluster === undefined && !this.watchesAllObjects(query)) return undefined;
    const listInNamespace = (informer: KubeInformer) =>
      query.metadataOnly ? informer.listIncludingStubs() : informer.all();
    const found = informers.flatMap((informer) =>
      cluster === undefined ? listInNamespace(informer) : informer.listByCluster(query.namespace, cluster),
    );
    const matching = requireAll(found)?.filter((object) => matchesQuery(object, query));
    if (query.kind !== SECRET.kind) return matching;
    return matching && requireAll(matching.filter(isClusterSecret).map((secret) => this.secrets.get(secret)));
  }

  private findInformers({ apiVersion, kind, namespace }: KubeListQuery): KubeInformer[] {
    return this.informers.filter(
      ({ query }) =>
        query.kind === kind &&
        query.apiVersion === apiVersion &&
        (query.namespace === undefined || namespace === undefined || query.namespace === namespace),
    );
  }
}

/** Returns undefined if any object is missing. */
function requireAll<T extends KubeObject>(objects: readonly (T | undefined)[]): T[] | undefined {
  const known = objects.filter((object) => object !== undefined);
  return known.length === objects.length ? known : undefined;
}

function matchesQuery(
  { metadata }: KubeObject,
  { namespace, labels = {}, requiredLabels = [] }: KubeListQuery,
): boolean {
  const own = metadata.labels ?? {};
  return (
    (namespace === undefined || metadata.namespace === namespace) &&
    Object.entries(labels).every(([key, value]) => own[key] === value) &&
    requiredLabels.every((key) => own[key] !== undefined)
  );
}
