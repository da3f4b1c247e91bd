/**
 * A watch-based cache of the clusters' objects, with one informer per kind, and per namespace if the operator
 * is limited to some. A namespace that denies access (403) does not affect the others.
 *
 * Secrets are watched by metadata only, because anyone can put the cluster label on a Secret, and no Secret
 * should be in memory unnecessarily. The contents of the clusters' own Secrets are read when a reconcile
 * needs them (secretCache.ts).
 */
import { LABEL } from "../api/kinds/labels";
import { MYSQLBACKUPSTORE_KIND } from "../api/kinds/mysqlbackupstore";
import { MYSQLCLUSTER_KIND } from "../api/kinds/mysqlcluster";
import { API_VERSION } from "../api/kinds/names";
import { Informer, type InformerHooks } from "./informer";
import type { KubeObject, Ref } from "./objects";
import { queriesIn, type Namespaces } from "./scope";
import { isOwn, SecretMemory } from "./secretMemory";
import { nameOnly, withOwnWords } from "./trim";
import type { Query, Watchable } from "./port";

const SECRET = { apiVersion: "v1", kind: "Secret" } as const;

/** The Porpoise kinds that are needed to reconcile a cluster in steady state. */
const OURS: readonly Query[] = [MYSQLCLUSTER_KIND, MYSQLBACKUPSTORE_KIND].map((kind) => ({
  apiVersion: API_VERSION,
  kind,
  trim: withOwnWords,
}));

/** Selects the objects of a built-in kind that have the cluster label. */
const ofClusters = ({ apiVersion, kind }: WatchedKind): Query => ({
  apiVersion,
  kind,
  labelled: [LABEL.cluster],
  ...(kind === SECRET.kind && { metadataOnly: true, trim: nameOnly }),
});

export type WatchedKind = Pick<Query, "apiVersion" | "kind">;

export interface CacheOptions {
  readonly hooks: InformerHooks;
  /** The built-in kinds of which clusters own objects. */
  readonly kinds: readonly WatchedKind[];
  /** Queries that only trigger the hooks. Reads are never served from them. */
  readonly told: readonly Query[];
}

/** True if one of the `known` queries already selects everything that this query does. */
const isAmong = (known: readonly Query[], { kind, labelled = [] }: Query): boolean =>
  known.some((one) => one.kind === kind && (one.labelled ?? []).every((label) => labelled.includes(label)));

export class Cache {
  private readonly informers: readonly Informer[];
  /** Informers that only trigger the hooks. */
  private readonly heralds: readonly Informer[];
  private readonly secrets = new SecretMemory();

  /** @param namespaces an empty list means all namespaces */
  constructor(source: Watchable, namespaces: Namespaces, { hooks, kinds, told }: CacheOptions) {
    const gone = (object: KubeObject): void => {
      if (object.kind === SECRET.kind) this.secrets.forget(object);
      hooks.gone?.(object);
    };
    const known = [...OURS, ...kinds.map(ofClusters)];
    const queries = known.flatMap((query) => queriesIn(query, namespaces));
    this.informers = queries.map((query) => new Informer(source, query, { ...hooks, gone }));
    const heralds = told
      .filter((query) => !isAmong(known, query))
      .flatMap((query) => queriesIn(query, namespaces));
    this.heralds = heralds.map((query) => new Informer(source, query, hooks));
  }

  /** Caches a Secret that was just read or written, until a watch reports that it has changed. */
  remember(object: KubeObject | undefined): void {
    if (object?.kind === SECRET.kind) this.secrets.take(object);
  }

  start(): void {
    [...this.informers, ...this.heralds].forEach((informer) => informer.start());
  }

  stop(): void {
    [...this.informers, ...this.heralds].forEach((informer) => informer.stop());
  }

  /** True if every watch of this namespace is open. Otherwise the cache may be stale. */
  syncedIn(namespace: string | undefined): boolean {
    return this.informers.every(
      ({ query, synced }) =>
        synced || (query.namespace !== undefined && namespace !== undefined && query.namespace !== namespace),
    );
  }

  /** Waits until every watch is open or denied. Returns false on timeout. */
  async whenSynced(limitMs: number): Promise<boolean> {
    const endMs = Date.now() + limitMs;
    const isSettled = () => this.informers.every(({ synced, refused }) => synced || refused);
    while (!isSettled() && Date.now() < endMs) await new Promise((wake) => setTimeout(wake, 50));
    return isSettled();
  }

  /** Returns null if the object does not exist, and undefined if it must be fetched from the API server. */
  get(ref: Ref): KubeObject | null | undefined {
    const found = this.of(ref).map((informer) => informer.get(ref.namespace, ref.name));
    const object = found.find((one) => one !== null);
    if (object) return ref.kind === SECRET.kind ? this.secrets.get(object) : object;
    return found.includes(undefined) || !this.isWhole(ref) ? undefined : null;
  }

  /** True if the kind is watched without a label selector, so that a cache miss proves absence. */
  private isWhole({ apiVersion, kind }: Pick<Ref, "apiVersion" | "kind">): boolean {
    const found = this.of({ apiVersion, kind });
    return found.length > 0 && found.every(({ query }) => query.labelled === undefined);
  }

  /**
   * Returns undefined if the cache cannot serve the query. A list of Secrets contains only the clusters' own.
   */
  list(query: Query): readonly KubeObject[] | undefined {
    const informers = this.of(query);
    const cluster = query.labels?.[LABEL.cluster];
    if (informers.length === 0) return undefined;
    if (cluster === undefined && !this.isWhole(query)) return undefined;
    const allIn = (informer: Informer) => (query.metadataOnly ? informer.named() : informer.all());
    const found = informers.flatMap((informer) =>
      cluster === undefined ? allIn(informer) : informer.of(query.namespace, cluster),
    );
    const fitting = allOf(found)?.filter((object) => fits(object, query));
    if (query.kind !== SECRET.kind) return fitting;
    return fitting && allOf(fitting.filter(isOwn).map((secret) => this.secrets.get(secret)));
  }

  private of({ apiVersion, kind, namespace }: Pick<Query, "apiVersion" | "kind" | "namespace">): Informer[] {
    return this.informers.filter(
      ({ query }) =>
        query.kind === kind &&
        query.apiVersion === apiVersion &&
        (query.namespace === undefined || namespace === undefined || query.namespace === namespace),
    );
  }
}

/** Returns undefined if any object is missing. */
function allOf<T extends KubeObject>(objects: readonly (T | undefined)[]): T[] | undefined {
  const known = objects.filter((object) => object !== undefined);
  return known.length === objects.length ? known : undefined;
}

function fits({ metadata }: KubeObject, { namespace, labels = {}, labelled = [] }: Query): boolean {
  const own = metadata.labels ?? {};
  return (
    (namespace === undefined || metadata.namespace === namespace) &&
    Object.entries(labels).every(([key, value]) => own[key] === value) &&
    labelled.every((key) => own[key] !== undefined)
  );
}
