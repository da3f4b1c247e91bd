/** Describes in-place changes to CPU and memory in the change plan. */
import { listChangedFields } from "../../api/plan/diff";
import { resolveGroupSpec } from "../../api/plan/groups";
import { INSTANCES_GROUP } from "../../api/kinds/members";
import type { PlanStepOfKind } from "../../api/plan/plan";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import type { SpecChange } from "../../api/plan/state";
import { formatCount } from "../../lib/formatCount";
import { formatFieldValue } from "./planFormat";

/** Returns one line per field and group. Options that depend on memory are adjusted online. */
export function describeInPlaceResize(
  { members }: PlanStepOfKind<"resize">,
  { before, after }: SpecChange,
): ValidationProblem[] {
  return [...new Set(members.map(({ group }) => group))].flatMap((group) => {
    const [was, is] = [resolveGroupSpec(before, group), resolveGroupSpec(after, group)];
    const where = formatCount(members.filter((member) => member.group === group).length, "instance");
    const prefix = group === INSTANCES_GROUP ? "" : `readReplicas[${group}].`;
    return listChangedFields({ resources: was.resources }, { resources: is.resources }).map(
      ({ field, path, before: from, after: to }) => {
        const follows = path.at(-1) === "memory" ? "; the buffer pool is resized too" : "";
        const text = `online: ${prefix}${field} ${formatFieldValue(from)} -> ${formatFieldValue(to)} on ${where}, in place${follows}`;
        return createPlanEntry(["spec", ...path], text);
      },
    );
  });
}
