/** Warns about edits to fields that a GitOps tool manages. */
import { mapFieldsToGitOpsTools } from "../../api/kinds/gitOpsManagers";
import type { PorpoiseResource } from "../../api/kinds/object";
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";

/** Warns about each field of the spec that a tool owned before this change and no longer owns. */
export function warnGitOpsConflicts(
  next: PorpoiseResource,
  previous: PorpoiseResource | undefined,
): ValidationProblem[] {
  if (previous === undefined) return [];
  const [before, after] = [mapFieldsToGitOpsTools(previous), mapFieldsToGitOpsTools(next)];
  const lost = [...before].filter(([field, tool]) => after.get(field) !== tool);
  return lost.map(([field, tool]) => warnGitOpsManagedField(field, tool));
}

export const warnGitOpsManagedField = (field: string, tool: string): ValidationProblem =>
  createAdvice(
    field.split("."),
    `${tool} manages ${field} and will revert this change. Change the source manifest instead.`,
  );
