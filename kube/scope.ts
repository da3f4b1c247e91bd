/**
 * The namespaces that Porpoise watches: all of them, or those in PORPOISE_NAMESPACES, which are then the only
 * ones where it has permissions.
 */
import type { KubeObject } from "./objects";
import { isRefusal } from "./errors";
import { wrapKube } from "./wrap";
import type { Kube, Query } from "./port";

/** An empty list means all namespaces. */
export type Namespaces = readonly string[];

export function watchedNamespaces(environment: Readonly<Record<string, string | undefined>>): Namespaces {
  const names = (environment["PORPOISE_NAMESPACES"] ?? "").split(",").map((name) => name.trim());
  return names.filter((name) => name !== "");
}

/** Returns one query per watched namespace. A query that already has a namespace is unchanged. */
export function queriesIn<Q extends { readonly namespace?: string }>(query: Q, namespaces: Namespaces): Q[] {
  if (query.namespace !== undefined || namespaces.length === 0) return [query];
  return namespaces.map((namespace) => ({ ...query, namespace }));
}

/** Is notified whenever a namespace allows or denies a list. */
export interface RefusalListener {
  refused(namespace: string, what: string, error: unknown): void;
  granted(namespace: string, what: string): void;
}

/**
 * Wraps a client so that listing all namespaces lists only the watched ones. A namespace that denies access
 * (403) is reported and skipped, so that the others are still managed.
 */
export function limitedTo<K extends Pick<Kube, "list">>(
  kube: K,
  namespaces: Namespaces,
  refusals: RefusalListener,
): K {
  const listIn = async <T extends KubeObject>(query: Query, namespace: string): Promise<T[]> => {
    const what = `list ${query.kind}`;
    try {
      const found = await kube.list<T>({ ...query, namespace });
      refusals.granted(namespace, what);
      return found;
    } catch (error) {
      if (isRefusal(error)) refusals.refused(namespace, what, error);
      throw error;
    }
  };
  const list = async <T extends KubeObject>(query: Query): Promise<T[]> => {
    if (query.namespace !== undefined || namespaces.length === 0) return kube.list<T>(query);
    return gathered(await Promise.allSettled(namespaces.map((namespace) => listIn<T>(query, namespace))));
  };
  return wrapKube(kube, { list });
}

/**
 * Merges the lists of the namespaces that allowed access.
 * @throws any error other than a 403, or the 403 if every namespace denied access.
 */
export function gathered<T>(answers: readonly PromiseSettledResult<readonly T[]>[]): T[] {
  const errors = answers.flatMap((answer) => (answer.status === "rejected" ? [answer.reason as Error] : []));
  const nothing = errors.length === answers.length ? errors[0] : undefined;
  const worst = errors.find((error) => !isRefusal(error)) ?? nothing;
  if (worst !== undefined) throw worst;
  return answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
}
