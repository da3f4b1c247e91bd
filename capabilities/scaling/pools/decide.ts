/** Derives pool sizes from MySQLReadPools, and builds their status. */
import { HEALTHY_REASON, setCondition, type StatusCondition } from "../../../api/kinds/conditions";
import { LABEL } from "../../../api/kinds/labels";
import type { ReadReplicaPoolSpec } from "../../../api/kinds/members";
import type { MySQLReadPoolStatus } from "../../../api/kinds/mysqlreadpool";
import type { ReadPoolObject } from "./readPoolCache";

/** If two objects refer to the same pool, the older one wins. `pools` must be sorted oldest first. */
export const findControllingReadPool = (
  pools: readonly ReadPoolObject[],
  name: string,
): ReadPoolObject | undefined => pools.find(({ spec }) => spec.pool === name);

/** Returns `spec.readReplicas` with the requested sizes, or undefined if nothing changes. */
export function applyReadPoolSizes(
  readReplicas: readonly ReadReplicaPoolSpec[] | undefined,
  pools: readonly ReadPoolObject[],
): readonly ReadReplicaPoolSpec[] | undefined {
  const next = (readReplicas ?? []).map((pool) => {
    const instances = findControllingReadPool(pools, pool.name)?.spec.instances;
    return instances === undefined || instances === (pool.instances ?? 1) ? pool : { ...pool, instances };
  });
  return next.some((pool, at) => pool !== readReplicas?.[at]) ? next : undefined;
}

export interface ReadPoolObservation {
  readonly cluster: string;
  readonly countsByPool: Readonly<
    Record<string, { readonly all: number; readonly ready: number } | undefined>
  >;
  readonly pools: readonly ReadPoolObject[];
  /** RFC 3339. */
  readonly now: string;
}

/** Returns why the MySQLReadPool has no effect, if that is so. */
function findBlocker(
  { metadata, spec }: ReadPoolObject,
  { cluster, countsByPool, pools }: ReadPoolObservation,
): string | undefined {
  const first = findControllingReadPool(pools, spec.pool)?.metadata.name;
  if (first !== undefined && first !== metadata.name)
    return `MySQLReadPool ${first} already sets the size of pool ${spec.pool}. Delete one of the two.`;
  if (countsByPool[spec.pool] !== undefined) return undefined;
  return `MySQLCluster ${cluster} has no pool named ${spec.pool}. Add it to spec.readReplicas.`;
}

export function buildReadPoolStatus(pool: ReadPoolObject, found: ReadPoolObservation): MySQLReadPoolStatus {
  const { metadata, spec, status } = pool;
  const { instances = 1 } = spec;
  const { all, ready } = found.countsByPool[spec.pool] ?? { all: 0, ready: 0 };
  const reason = findBlocker(pool, found);
  const isDone = all === instances && ready === instances;
  const isReady = reason === undefined && isDone;
  const observedGeneration = metadata.generation ?? 1;
  const condition = {
    ...({ type: "Ready", status: isReady ? "True" : "False", observedGeneration } as const),
    reason: isReady ? HEALTHY_REASON : "ClusterUnavailable",
    message: reason ?? `Ready instances: ${ready} of ${instances}.`,
  } as const;
  const before = (status?.conditions ?? []) as readonly StatusCondition[];
  return {
    phase: reason !== undefined ? "Waiting" : isDone ? "Ready" : "Scaling",
    observedGeneration,
    instances: all,
    selector: `${LABEL.cluster}=${found.cluster},${LABEL.pool}=${spec.pool}`,
    conditions: [...setCondition(before, condition, found.now)],
  };
}
