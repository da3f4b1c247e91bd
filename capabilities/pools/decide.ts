/** Derives pool sizes from MySQLReadPools, and builds their status. */
import { GOOD, setCondition, type Condition } from "../../api/kinds/conditions";
import { LABEL } from "../../api/kinds/labels";
import type { ReadReplicas } from "../../api/kinds/members";
import type { MySQLReadPoolStatus } from "../../api/kinds/mysqlreadpool";
import type { ReadPool } from "./book";

/** If two objects refer to the same pool, the older one wins. `pools` must be sorted oldest first. */
export const inCharge = (pools: readonly ReadPool[], name: string): ReadPool | undefined =>
  pools.find(({ spec }) => spec.pool === name);

/** Returns `spec.readReplicas` with the requested sizes, or undefined if nothing changes. */
export function sized(
  readReplicas: readonly ReadReplicas[] | undefined,
  pools: readonly ReadPool[],
): readonly ReadReplicas[] | undefined {
  const next = (readReplicas ?? []).map((pool) => {
    const instances = inCharge(pools, pool.name)?.spec.instances;
    return instances === undefined || instances === (pool.instances ?? 1) ? pool : { ...pool, instances };
  });
  return next.some((pool, at) => pool !== readReplicas?.[at]) ? next : undefined;
}

export interface Found {
  readonly cluster: string;
  /** The instance counts by pool name. */
  readonly there: Readonly<Record<string, { readonly all: number; readonly ready: number } | undefined>>;
  readonly pools: readonly ReadPool[];
  /** RFC 3339. */
  readonly now: string;
}

/** Returns why the MySQLReadPool has no effect, if that is so. */
function obstacle({ metadata, spec }: ReadPool, { cluster, there, pools }: Found): string | undefined {
  const first = inCharge(pools, spec.pool)?.metadata.name;
  if (first !== undefined && first !== metadata.name)
    return `MySQLReadPool ${first} already sets the size of pool ${spec.pool}. Delete one of the two.`;
  if (there[spec.pool] !== undefined) return undefined;
  return `MySQLCluster ${cluster} has no pool named ${spec.pool}. Add it to spec.readReplicas.`;
}

export function statusOf(pool: ReadPool, found: Found): MySQLReadPoolStatus {
  const { metadata, spec, status } = pool;
  const { instances = 1 } = spec;
  const { all, ready } = found.there[spec.pool] ?? { all: 0, ready: 0 };
  const why = obstacle(pool, found);
  const isDone = all === instances && ready === instances;
  const isReady = why === undefined && isDone;
  const observedGeneration = metadata.generation ?? 1;
  const condition = {
    ...({ type: "Ready", status: isReady ? "True" : "False", observedGeneration } as const),
    reason: isReady ? GOOD : "ClusterUnavailable",
    message: why ?? `Ready instances: ${ready} of ${instances}.`,
  } as const;
  const before = (status?.conditions ?? []) as readonly Condition[];
  return {
    phase: why !== undefined ? "Waiting" : isDone ? "Ready" : "Scaling",
    observedGeneration,
    instances: all,
    selector: `${LABEL.cluster}=${found.cluster},${LABEL.pool}=${spec.pool}`,
    conditions: [...setCondition(before, condition, found.now)],
  };
}
