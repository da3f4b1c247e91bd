import { listChangedFields } from "../../api/plan/diff";
import { resolveGroupSpec } from "../../api/plan/groups";
import { INSTANCES_GROUP } from "../../api/kinds/members";
import type { PlanStepOfKind } from "../../api/plan/plan";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import type { SpecChange } from "../../api/plan/state";
import { formatCount } from "../../utils/formatCount";
import { formatFieldValue } from "./planFormat";
import { parseQuantityNanos } from "../../api/kinds/quantity";

export function describeInPlaceResize(
  step: PlanStepOfKind<"resize">,
  change: SpecChange,
): ValidationProblem[] {
  const caveats = listCaveats(step, change).map((text) => createPlanEntry(["spec", "resources"], text));
  return [...describeFields(step, change), ...caveats];
}

/** The init container keeps its original requests, and the kubelet counts the page cache as used memory. */
function listCaveats({ members }: PlanStepOfKind<"resize">, { before, after }: SpecChange): string[] {
  const isLowered = (part: "requests" | "limits", resource: "cpu" | "memory"): boolean =>
    members.some(({ group }) => {
      const [from, to] = [before, after].map((spec) =>
        parseQuantityNanos(resolveGroupSpec(spec, group).resources[part]?.[resource] ?? ""),
      );
      return from !== undefined && to !== undefined && to < from;
    });
  const example = isLowered("limits", "memory") ? ", as when its page cache exceeds the new limit" : "";
  const caveats = [`fallback: a pod that its node cannot resize is restarted${example}`];
  if (isLowered("requests", "cpu") || isLowered("requests", "memory"))
    caveats.push(
      "reserved: nodes and quotas may keep the previous requests reserved until each pod next restarts",
    );
  return caveats;
}

/** Returns one line per field and group. Options that depend on memory are adjusted online. */
function describeFields(
  { members }: PlanStepOfKind<"resize">,
  { before, after }: SpecChange,
): ValidationProblem[] {
  return [...new Set(members.map(({ group }) => group))].flatMap((group) => {
    const [oldSpec, newSpec] = [resolveGroupSpec(before, group), resolveGroupSpec(after, group)];
    const where = formatCount(members.filter((member) => member.group === group).length, "instance");
    const prefix = group === INSTANCES_GROUP ? "" : `readReplicas[${group}].`;
    return listChangedFields({ resources: oldSpec.resources }, { resources: newSpec.resources }).map(
      ({ field, path, before: from, after: to }) => {
        const follows = path.at(-1) === "memory" ? "; the buffer pool is resized too" : "";
        const text = `online: ${prefix}${field} ${formatFieldValue(from)} -> ${formatFieldValue(to)} on ${where}, in place${follows}`;
        return createPlanEntry(["spec", ...path], text);
      },
    );
  });
}
