/** Applies each MySQLReadPool's size to the cluster's spec, and updates its status. */
import { isDeepStrictEqual } from "node:util";
import { withoutSpecFieldOwner } from "../../../api/kinds/gitOpsManagers";
import { MANAGER_NAME } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import type { ReadPoolCache, ReadPoolObject } from "./readPoolCache";
import { applyReadPoolSizes, buildReadPoolStatus } from "./decide";

export async function reconcileReadPools(
  context: ReconcileContext,
  cache: ReadPoolCache,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, kube, namespace, name, now } = context;
  const cached = cache.listForCluster(`${namespace}/${name}`);
  const isDue = applyReadPoolSizes(cluster.spec.readReplicas, cached) !== undefined;
  // The spec is never changed from cached data, because the object may have been deleted since.
  const pools = isDue ? await refreshPools(context, cache, cached) : cached;
  const resized = isDue ? await writePoolSizes(kube, cluster, pools) : undefined;
  await releasePoolFields(kube, resized ?? cluster);
  const found = { cluster: name, countsByPool: countPoolInstances(context), pools, now: formatRfc3339(now) };
  for (const pool of pools) {
    const status = buildReadPoolStatus(pool, found);
    if (!isDeepStrictEqual(status, pool.status)) await kube.patchStatus(toObjectRef(pool), status);
  }
  return {};
}

/** Edits the stored list, because the reconciler's copy has defaults. Returns the cluster if it was changed. */
export async function writePoolSizes(
  kube: Pick<KubeClient, "get" | "patch">,
  cluster: KubeObject,
  pools: readonly ReadPoolObject[],
): Promise<KubeObject | undefined> {
  const ref = toObjectRef(cluster);
  const readReplicas = applyReadPoolSizes((await kube.get<MySQLCluster>(ref))?.spec.readReplicas, pools);
  const { resourceVersion } = cluster.metadata;
  return readReplicas && kube.patch(ref, { metadata: { resourceVersion }, spec: { readReplicas } });
}

/**
 * Gives up the ownership that writing a size confers. Otherwise a server-side apply cannot remove the last
 * pool (docs/adr/0027). A cached cluster has no managedFields, so ownership that an earlier release took is
 * given up by the first reconcile that has anything else to write.
 */
export async function releasePoolFields(kube: Pick<KubeClient, "patch">, cluster: KubeObject): Promise<void> {
  const managedFields = withoutSpecFieldOwner(cluster, "readReplicas", MANAGER_NAME);
  const { resourceVersion } = cluster.metadata;
  if (managedFields) await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, managedFields } });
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
}: ReconcileContext): Parameters<typeof buildReadPoolStatus>[1]["countsByPool"] {
  const listPoolInstances = (pool: string) =>
    (observed.instances ?? []).filter(({ group, pod }) => group === pool && pod !== undefined);
  return Object.fromEntries(
    (cluster.spec.readReplicas ?? []).map(({ name }) => {
      const all = listPoolInstances(name);
      return [name, { all: all.length, ready: all.filter(({ member }) => member?.ready === true).length }];
    }),
  );
}
