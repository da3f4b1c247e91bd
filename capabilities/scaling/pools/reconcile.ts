/** Applies each MySQLReadPool's size to the cluster's spec, and updates its status. */
import { isDeepStrictEqual } from "node:util";
import { toObjectRef } from "../../../lib/kube/objects";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { ReconcileContext } from "../../core/run/context";
import type { ObservedClusterState } from "../../core/run/observed";
import type { ReadPoolCache, ReadPoolObject } from "./readPoolCache";
import { applyReadPoolSizes, buildReadPoolStatus } from "./decide";

export async function reconcileReadPools(
  context: ReconcileContext,
  cache: ReadPoolCache,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, kube, namespace, name, now } = context;
  const cached = cache.listForCluster(`${namespace}/${name}`);
  if (cached.length === 0) return {};
  const isDue = applyReadPoolSizes(cluster.spec.readReplicas, cached) !== undefined;
  // The spec is never changed from cached data, because the object may have been deleted since.
  const pools = isDue ? await refreshPools(context, cache, cached) : cached;
  const readReplicas = applyReadPoolSizes(cluster.spec.readReplicas, pools);
  if (readReplicas) {
    const { resourceVersion } = cluster.metadata;
    await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion }, spec: { readReplicas } });
  }
  const found = { cluster: name, there: countPoolInstances(context), pools, now: formatRfc3339(now) };
  for (const pool of pools) {
    const status = buildReadPoolStatus(pool, found);
    if (!isDeepStrictEqual(status, pool.status)) await kube.patchStatus(toObjectRef(pool), status);
  }
  return {};
}

async function refreshPools(
  { kube }: ReconcileContext,
  cache: ReadPoolCache,
  cached: readonly ReadPoolObject[],
): Promise<ReadPoolObject[]> {
  const read = await Promise.all(cached.map((pool) => kube.get<ReadPoolObject>(toObjectRef(pool))));
  cached.filter((_, at) => read[at] === undefined).forEach((pool) => cache.remove(pool));
  return read.filter(
    (pool) => pool !== undefined && pool.metadata.deletionTimestamp === undefined,
  ) as ReadPoolObject[];
}

/** Counts the pods of each pool in the spec. */
function countPoolInstances({
  cluster,
  observed,
}: ReconcileContext): Parameters<typeof buildReadPoolStatus>[1]["there"] {
  const listPoolInstances = (pool: string) =>
    (observed.instances ?? []).filter(({ group, pod }) => group === pool && pod !== undefined);
  return Object.fromEntries(
    (cluster.spec.readReplicas ?? []).map(({ name }) => {
      const all = listPoolInstances(name);
      return [name, { all: all.length, ready: all.filter(({ member }) => member?.ready === true).length }];
    }),
  );
}
