/** Sizes the Jobs that run beside a cluster's instances. Pure. */
import type { V1ResourceRequirements } from "@kubernetes/client-node";
import { getMysqlMemoryBytes } from "../../../api/kinds/mysqlcluster";
import { canonicaliseQuantity, parseQuantity, parseQuantityNanos } from "../../../api/kinds/quantity";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { buildMysqlResources } from "../../core/cluster/pods/resources";

const GIB = 2 ** 30;
/** The Job's buffer pool takes half of its limit, which is an eighth of an instance's memory. */
const INSTANCE_MEMORY_SHARE = 1 / 4;

/**
 * Raises a Job's CPU limit to the cores of an instance. The requests stay the same, because an in-place
 * restore must fit on the node of an instance, which may have little left to allocate.
 */
export function scaleJobCpuLimit(
  defaults: V1ResourceRequirements,
  cluster: DefaultedCluster,
): V1ResourceRequirements {
  const instance = buildMysqlResources(cluster);
  const cpu = instance.limits?.["cpu"] ?? instance.requests?.["cpu"] ?? "0";
  const isMore =
    (parseQuantityNanos(cpu) ?? 0n) > (parseQuantityNanos(defaults.limits?.["cpu"] ?? "0") ?? 0n);
  return isMore ? { ...defaults, limits: { ...defaults.limits, cpu } } : defaults;
}

/** Also raises the memory limit, to a quarter of an instance's memory. */
export function scaleJobLimits(
  defaults: V1ResourceRequirements,
  cluster: DefaultedCluster,
): V1ResourceRequirements {
  const scaled = scaleJobCpuLimit(defaults, cluster);
  const memoryGib = Math.floor((INSTANCE_MEMORY_SHARE * getMysqlMemoryBytes(cluster)) / GIB);
  if (memoryGib * GIB <= parseQuantity(scaled.limits?.["memory"] ?? "0")) return scaled;
  return { ...scaled, limits: { ...scaled.limits, memory: canonicaliseQuantity(`${memoryGib}Gi`) } };
}

/** Applies `spec.backup.job.memoryLimit`. A Job that has no limit, or a higher one, is left unchanged. */
export function applyConfiguredMemoryLimit(
  resources: V1ResourceRequirements,
  { spec }: DefaultedCluster,
): V1ResourceRequirements {
  const [current, configured] = [resources.limits?.["memory"], spec.backup?.job?.memoryLimit];
  if (
    current === undefined ||
    configured === undefined ||
    parseQuantity(configured) <= parseQuantity(current)
  )
    return resources;
  return { ...resources, limits: { ...resources.limits, memory: canonicaliseQuantity(configured) } };
}
