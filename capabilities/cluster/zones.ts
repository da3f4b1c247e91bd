import type { Intent } from "../../api/wire/intent";
import type { Cluster } from "./cluster";
import type { ObservedInstance } from "./instance";

/**
 * Maps members to zones for `spec.failover.zones`. A member without a pod keeps its last known zone, so that
 * writes wait for its return instead of continuing because its zone was forgotten.
 */
export function zonesIn(
  { spec, status }: Cluster,
  instances: readonly Pick<ObservedInstance, "name" | "pod">[],
): Pick<Intent, "zones"> {
  const { zones: rule } = spec.failover;
  if (rule === undefined) return {};
  const known = instances.flatMap(({ name, pod }) => {
    const zone = pod?.zone ?? status?.members?.find((one) => one.name === name)?.zone;
    return zone === undefined ? [] : [[name, zone] as const];
  });
  return { zones: { rule, of: Object.fromEntries(known) } };
}
