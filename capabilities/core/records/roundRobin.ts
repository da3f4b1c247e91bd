/** Shares work fairly, so that a namespace with thousands of objects does not delay the others. */
import type { KubeObject } from "../../../lib/kube/objects";

/** Returns at most `limit` objects, preserving the order within each namespace. */
export function takeRoundRobinByNamespace<T extends Pick<KubeObject, "metadata">>(
  objects: readonly T[],
  limit: number,
): T[] {
  const byNamespace = new Map<string, T[]>();
  for (const object of objects) {
    const { namespace = "" } = object.metadata;
    const own = byNamespace.get(namespace) ?? [];
    if (own.length < limit) own.push(object);
    byNamespace.set(namespace, own);
  }
  const chosen: T[] = [];
  for (let round = 0; chosen.length < limit; round += 1) {
    const next = [...byNamespace.values()].flatMap((own) => own.slice(round, round + 1));
    if (next.length === 0) break;
    chosen.push(...next);
  }
  return chosen.slice(0, limit);
}
