/** Describes in-place changes to CPU and memory in the change plan. */
import { changedFields } from "../../api/plan/diff";
import { groupSpec } from "../../api/plan/groups";
import { VOTERS } from "../../api/kinds/members";
import type { StepOf } from "../../api/plan/plan";
import { plan, type Problem } from "../../api/kinds/problem";
import type { SpecChange } from "../../api/plan/state";
import { formatCount } from "../../lib/formatCount";
import { shown } from "./text";

/** Returns one line per field and group. Options that depend on memory are adjusted online. */
export function resizeLines({ members }: StepOf<"resize">, { before, after }: SpecChange): Problem[] {
  return [...new Set(members.map(({ group }) => group))].flatMap((group) => {
    const [was, is] = [groupSpec(before, group), groupSpec(after, group)];
    const where = formatCount(members.filter((member) => member.group === group).length, "instance");
    const prefix = group === VOTERS ? "" : `readReplicas[${group}].`;
    return changedFields({ resources: was.resources }, { resources: is.resources }).map(
      ({ field, path, before: from, after: to }) => {
        const follows = path.at(-1) === "memory" ? "; the buffer pool is resized too" : "";
        const text = `online: ${prefix}${field} ${shown(from)} -> ${shown(to)} on ${where}, in place${follows}`;
        return plan(["spec", ...path], text);
      },
    );
  });
}
