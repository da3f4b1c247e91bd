/**
 * Serves lists of selected kinds from watches, so that they put no load on the API server however long or
 * frequent they are. Very recent writes may be missing.
 */
import { KubeInformer, type InformerHooks } from "./informer";
import type { KubeObject } from "./objects";
import { expandQueryToNamespaces, type WatchedNamespaces } from "./scope";
import type { KubeListQuery, KubeWatchSource } from "./port";

export class WatchedListCache {
  private readonly informers: readonly KubeInformer[];

  /** @param namespaces an empty list means all namespaces */
  constructor(
    source: KubeWatchSource,
    queries: readonly KubeListQuery[],
    { namespaces, onError }: { readonly namespaces: WatchedNamespaces } & Pick<InformerHooks, "onError">,
  ) {
    const hooks: InformerHooks = { onChange: () => undefined, onError };
    this.informers = queries
      .flatMap((query) => expandQueryToNamespaces(query, namespaces))
      .map((query) => new KubeInformer(source, query, hooks));
  }

  start(): void {
    this.informers.forEach((informer) => informer.start());
  }

  stop(): void {
    this.informers.forEach((informer) => informer.stop());
  }

  /**
   * Lists one namespace or all watched ones. Returns undefined if the list must be fetched from the API
   * server.
   */
  list(kind: string, namespace: string | undefined): readonly KubeObject[] | undefined {
    const own = this.informers.filter(
      ({ query }) =>
        query.kind === kind &&
        (query.namespace === undefined || namespace === undefined || query.namespace === namespace),
    );
    const lists = own.map((informer) => (informer.synced ? informer.all() : undefined));
    if (lists.length === 0 || lists.includes(undefined)) return undefined;
    const found = lists.flatMap((list) => list ?? []);
    return namespace === undefined ? found : found.filter(({ metadata }) => metadata.namespace === namespace);
  }
}
