/** Validates CPU and memory settings. */
import { groupSpec } from "../../api/plan/groups";
import { VOTERS } from "../../api/kinds/members";
import { withDefaults, type DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { exactQuantity } from "../../api/kinds/quantity";
import type { Change } from "./rule";

/** The API server would reject a pod whose limit is below its request. This reports the problem earlier. */
export function validateResources({ next }: Change): Problem[] {
  const spec = withDefaults(next.spec);
  const pools = (spec.readReplicas ?? []).flatMap(({ name, resources }, i) =>
    resources === undefined ? [] : validateOne(groupSpec(spec, name), ["spec", "readReplicas", i]),
  );
  return [...validateOne(spec, ["spec"]), ...pools, ...validateOverrides(spec)];
}

/** Validates each override's resources, and that no instance has two overrides. */
function validateOverrides(spec: DefaultedMySQLClusterSpec): Problem[] {
  const { overrides = [] } = spec;
  return overrides.flatMap(({ ordinals, resources }, i) => {
    const at = ["spec", "overrides", i];
    const taken = ordinals.find((one) => overrides.slice(0, i).some((other) => other.ordinals.includes(one)));
    const remedy = "Merge them into one override.";
    return [
      ...(taken === undefined
        ? []
        : [refuse([...at, "ordinals"], "an instance is listed in two overrides", { got: taken, remedy })]),
      ...(resources === undefined ? [] : validateOne(groupSpec(spec, VOTERS, ordinals[0]), at)),
    ];
  });
}

function validateOne({ resources }: DefaultedMySQLClusterSpec, at: Path): Problem[] {
  const { requests, limits = {} } = resources;
  return (["cpu", "memory"] as const).flatMap((name): Problem[] => {
    const [limit, request] = [limits[name], requests[name]];
    if (limit === undefined || !isBelow(limit, request)) return [];
    const path = [...at, "resources", "limits", name];
    const remedy = `Set ${String(request)} or more, or lower the request.`;
    return [refuse(path, `is below the request of ${String(request)}`, { got: String(limit), remedy })];
  });
}

/** Other rules reject invalid quantities. */
const isBelow = (a: string | number, b: string | number): boolean =>
  (exactQuantity(a) ?? 0n) < (exactQuantity(b) ?? 0n);
