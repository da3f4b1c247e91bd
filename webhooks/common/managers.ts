/** Warns about edits to fields that a GitOps tool manages. */
import { toolsByField } from "../../api/kinds/managers";
import type { ApiObject } from "../../api/kinds/object";
import { advise, type Problem } from "../../api/kinds/problem";

/** Warns about each field of the spec that a tool owned before this change and no longer owns. */
export function adviseManagers(next: ApiObject, previous: ApiObject | undefined): Problem[] {
  if (previous === undefined) return [];
  const [before, after] = [toolsByField(previous), toolsByField(next)];
  const lost = [...before].filter(([field, tool]) => after.get(field) !== tool);
  return lost.map(([field, tool]) => adviseManaged(field, tool));
}

export const adviseManaged = (field: string, tool: string): Problem =>
  advise(
    field.split("."),
    `${tool} manages ${field} and will revert this change. Change the source manifest instead.`,
  );
