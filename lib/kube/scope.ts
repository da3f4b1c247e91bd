/**
 * The namespaces that Porpoise watches: all of them, or those in PORPOISE_NAMESPACES, which are then the only
 * ones where it has permissions.
 */
import type { KubeObject } from "./objects";
import { isForbiddenError } from "./errors";
import { overrideKubeMethods } from "./wrap";
import type { KubeClient, KubeListQuery } from "./port";

/** An empty list means all namespaces. */
export type WatchedNamespaces = readonly string[];

export function parseWatchedNamespaces(
  environment: Readonly<Record<string, string | undefined>>,
): WatchedNamespaces {
  const names = (environment["PORPOISE_NAMESPACES"] ?? "").split(",").map((name) => name.trim());
  return names.filter((name) => name !== "");
}

/** Returns one query per watched namespace. A query that already has a namespace is unchanged. */
export function expandQueryToNamespaces<Q extends { readonly namespace?: string }>(
  query: Q,
  namespaces: WatchedNamespaces,
): Q[] {
  if (query.namespace !== undefined || namespaces.length === 0) return [query];
  return namespaces.map((namespace) => ({ ...query, namespace }));
}

/** Is notified whenever a namespace allows or denies a list. */
export interface NamespaceAccessListener {
  onDenied(namespace: string, action: string, error: unknown): void;
  onGranted(namespace: string, action: string): void;
}

/**
 * Wraps a client so that listing all namespaces lists only the watched ones. A namespace that denies access
 * (403) is reported and skipped, so that the others are still managed.
 */
export function limitKubeToNamespaces<K extends Pick<KubeClient, "list">>(
  kube: K,
  namespaces: WatchedNamespaces,
  listener: NamespaceAccessListener,
): K {
  const listIn = async <T extends KubeObject>(query: KubeListQuery, namespace: string): Promise<T[]> => {
    const action = `list ${query.kind}`;
    try {
      const found = await kube.list<T>({ ...query, namespace });
      listener.onGranted(namespace, action);
      return found;
    } catch (error) {
      if (isForbiddenError(error)) listener.onDenied(namespace, action, error);
      throw error;
    }
  };
  const list = async <T extends KubeObject>(query: KubeListQuery): Promise<T[]> => {
    if (query.namespace !== undefined || namespaces.length === 0) return kube.list<T>(query);
    return mergeNamespaceLists(
      await Promise.allSettled(namespaces.map((namespace) => listIn<T>(query, namespace))),
    );
  };
  return overrideKubeMethods(kube, { list });
}

/**
 * Merges the lists of the namespaces that allowed access.
 * @throws any error other than a 403, or the 403 if every namespace denied access.
 */
export function mergeNamespaceLists<T>(results: readonly PromiseSettledResult<readonly T[]>[]): T[] {
  const errors = results.flatMap((result) => (result.status === "rejected" ? [result.reason as Error] : []));
  const totalFailure = errors.length === results.length ? errors[0] : undefined;
  const worst = errors.find((error) => !isForbiddenError(error)) ?? totalFailure;
  if (worst !== undefined) throw worst;
  return results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
}
