/** Builds the resource requests and limits of containers. */
import type { V1ResourceRequirements } from "@kubernetes/client-node";
import { canonicalQuantity, exactQuantity } from "../../../api/kinds/quantity";
import type { Cluster } from "../cluster";

/** With a lower CPU limit, Node.js takes seconds to start and to copy files. */
const LEAST_LIMIT = "500m";

interface Chosen {
  readonly requests?: object;
  readonly limits?: object;
}

export const resources = ({ spec }: Cluster): V1ResourceRequirements => written(spec.resources);

export const written = ({ requests = {}, limits }: Chosen): V1ResourceRequirements => ({
  requests: texts(requests),
  ...(limits && { limits: texts(limits) }),
});

/**
 * Kubernetes stores quantities in canonical form. Any other form would look like drift and be reapplied
 * forever.
 */
function texts(quantities: object): Record<string, string> {
  const given = Object.entries(quantities as Readonly<Record<string, string | number | undefined>>);
  return Object.fromEntries(
    given.flatMap(([name, value]) => (value === undefined ? [] : [[name, canonicalQuantity(value)]])),
  );
}

/**
 * Adds a limit for each request, because a ResourceQuota may require one. Not for a serving mysqld, which
 * only the user may throttle.
 */
export function limited({ requests = {}, limits }: V1ResourceRequirements): V1ResourceRequirements {
  const cores = [requests["cpu"] ?? "0", LEAST_LIMIT];
  const cpu = cores.reduce((a, b) => ((exactQuantity(a) ?? 0n) > (exactQuantity(b) ?? 0n) ? a : b));
  return { requests, limits: { ...requests, cpu, ...limits } };
}

/** Returns the user's resources for an auxiliary container, or the defaults if the user specifies none. */
export const chosenOr = (ours: V1ResourceRequirements, chosen: Chosen = {}): V1ResourceRequirements =>
  Object.keys({ ...chosen.requests, ...chosen.limits }).length > 0 ? limited(written(chosen)) : ours;
