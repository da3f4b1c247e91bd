/** Applies each MySQLReadPool's size to the cluster's spec, and updates its status. */
import { isDeepStrictEqual } from "node:util";
import { refOf } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import type { PoolBook, ReadPool } from "./book";
import { sized, statusOf } from "./decide";

export async function reconcilePools(context: Context, book: PoolBook): Promise<Partial<Observed>> {
  const { cluster, kube, namespace, name, now } = context;
  const noted = book.of(`${namespace}/${name}`);
  if (noted.length === 0) return {};
  const isDue = sized(cluster.spec.readReplicas, noted) !== undefined;
  // The spec is never changed from cached data, because the object may have been deleted since.
  const pools = isDue ? await readAgain(context, book, noted) : noted;
  const readReplicas = sized(cluster.spec.readReplicas, pools);
  if (readReplicas) {
    const { resourceVersion } = cluster.metadata;
    await kube.patch(refOf(cluster), { metadata: { resourceVersion }, spec: { readReplicas } });
  }
  const found = { cluster: name, there: thereIn(context), pools, now: rfc3339(now) };
  for (const pool of pools) {
    const status = statusOf(pool, found);
    if (!isDeepStrictEqual(status, pool.status)) await kube.patchStatus(refOf(pool), status);
  }
  return {};
}

async function readAgain({ kube }: Context, book: PoolBook, noted: readonly ReadPool[]): Promise<ReadPool[]> {
  const read = await Promise.all(noted.map((pool) => kube.get<ReadPool>(refOf(pool))));
  noted.filter((_, at) => read[at] === undefined).forEach((pool) => book.forget(pool));
  return read.filter(
    (pool) => pool !== undefined && pool.metadata.deletionTimestamp === undefined,
  ) as ReadPool[];
}

/** Counts the pods of each pool in the spec. */
function thereIn({ cluster, observed }: Context): Parameters<typeof statusOf>[1]["there"] {
  const of = (pool: string) =>
    (observed.instances ?? []).filter(({ group, pod }) => group === pool && pod !== undefined);
  return Object.fromEntries(
    (cluster.spec.readReplicas ?? []).map(({ name }) => {
      const all = of(name);
      return [name, { all: all.length, ready: all.filter(({ member }) => member?.ready === true).length }];
    }),
  );
}
