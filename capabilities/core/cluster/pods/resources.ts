/** Builds the resource requests and limits of containers. */
import type { V1ResourceRequirements } from "@kubernetes/client-node";
import { canonicaliseQuantity, parseQuantityNanos } from "../../../../api/kinds/quantity";
import type { DefaultedCluster } from "../cluster";

/** With a lower CPU limit, Node.js takes seconds to start and to copy files. */
const MIN_CPU_LIMIT = "500m";

interface UserResources {
  readonly requests?: object;
  readonly limits?: object;
}

export const buildMysqlResources = ({ spec }: DefaultedCluster): V1ResourceRequirements =>
  toResourceRequirements(spec.resources);

export const toResourceRequirements = ({ requests = {}, limits }: UserResources): V1ResourceRequirements => ({
  requests: canonicaliseQuantities(requests),
  ...(limits && { limits: canonicaliseQuantities(limits) }),
});

/**
 * Kubernetes stores quantities in canonical form. Any other form would look like drift and be reapplied
 * forever.
 */
function canonicaliseQuantities(quantities: object): Record<string, string> {
  const given = Object.entries(quantities as Readonly<Record<string, string | number | undefined>>);
  return Object.fromEntries(
    given.flatMap(([name, value]) => (value === undefined ? [] : [[name, canonicaliseQuantity(value)]])),
  );
}

/**
 * Adds a limit for each request, because a ResourceQuota may require one. Not for a serving mysqld, which
 * only the user may throttle.
 */
export function withDefaultResourceLimits({
  requests = {},
  limits,
}: V1ResourceRequirements): V1ResourceRequirements {
  const cores = [requests["cpu"] ?? "0", MIN_CPU_LIMIT];
  const cpu = cores.reduce((a, b) => ((parseQuantityNanos(a) ?? 0n) > (parseQuantityNanos(b) ?? 0n) ? a : b));
  return { requests, limits: { ...requests, cpu, ...limits } };
}

/** Returns the user's resources for an auxiliary container, or the defaults if the user specifies none. */
export const resolveContainerResources = (
  defaults: V1ResourceRequirements,
  chosen: UserResources = {},
): V1ResourceRequirements =>
  Object.keys({ ...chosen.requests, ...chosen.limits }).length > 0
    ? withDefaultResourceLimits(toResourceRequirements(chosen))
    : defaults;
