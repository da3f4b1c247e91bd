import { resolveGroupSpec } from "../../api/plan/groups";
import { INSTANCES_GROUP, WITNESS_GROUP } from "../../api/kinds/members";
import { applyClusterDefaults, type DefaultedMySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { parseQuantityNanos } from "../../api/kinds/quantity";
import type { ClusterAdmissionChange } from "./rule";

/** The API server would reject a pod whose limit is below its request. This reports the problem earlier. */
export function validateCpuAndMemory({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const spec = applyClusterDefaults(next.spec);
  const pools = (spec.readReplicas ?? []).flatMap(({ name, resources }, i) =>
    resources === undefined ? [] : validateLimits(resolveGroupSpec(spec, name), ["spec", "readReplicas", i]),
  );
  const witness = validateLimits(resolveGroupSpec(spec, WITNESS_GROUP), ["spec", "witness"]);
  return [...validateLimits(spec, ["spec"]), ...witness, ...pools, ...validateOverrides(spec)];
}

/** Validates each override's resources, and that no instance has two overrides. */
function validateOverrides(spec: DefaultedMySQLClusterSpec): ValidationProblem[] {
  const { overrides = [] } = spec;
  return overrides.flatMap(({ ordinals, resources }, i) => {
    const at = ["spec", "overrides", i];
    const taken = ordinals.find((one) => overrides.slice(0, i).some((other) => other.ordinals.includes(one)));
    const remedy = "Merge them into one override.";
    return [
      ...(taken === undefined
        ? []
        : [
            rejectField([...at, "ordinals"], "an instance is listed in two overrides", {
              got: taken,
              remedy,
            }),
          ]),
      ...(resources === undefined
        ? []
        : validateLimits(resolveGroupSpec(spec, INSTANCES_GROUP, ordinals[0]), at)),
    ];
  });
}

function validateLimits({ resources }: DefaultedMySQLClusterSpec, at: FieldPath): ValidationProblem[] {
  const { requests, limits = {} } = resources;
  return (["cpu", "memory"] as const).flatMap((name): ValidationProblem[] => {
    const [limit, request] = [limits[name], requests[name]];
    if (limit === undefined || !isBelow(limit, request)) return [];
    const path = [...at, "resources", "limits", name];
    const remedy = `Set ${String(request)} or more, or lower the request.`;
    return [rejectField(path, `is below the request of ${String(request)}`, { got: String(limit), remedy })];
  });
}

/** Other rules reject invalid quantities. */
const isBelow = (a: string | number, b: string | number): boolean =>
  (parseQuantityNanos(a) ?? 0n) < (parseQuantityNanos(b) ?? 0n);
