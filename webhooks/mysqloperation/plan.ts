/** Describes what an accepted operation will do. */
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { getClusterWithMembers, type OperationAdmissionChange } from "./facts";
import { RULES_BY_OPERATION_TYPE } from "./rulesByType";

/** Returns the plan of a new operation, or the effect of cancelling an existing one. */
export function describeOperationPlan({
  next,
  previous,
  facts,
}: OperationAdmissionChange): ValidationProblem[] {
  const { type } = next.spec;
  const path = ["spec", type];
  if (previous !== undefined) {
    const isCancelled = next.spec.cancel === true && previous.spec.cancel !== true;
    return isCancelled
      ? [createPlanEntry(["spec", "cancel"], describeCancellation(next.status?.phase ?? "Queued"))]
      : [];
  }
  const known = getClusterWithMembers(facts);
  const lines = (known && RULES_BY_OPERATION_TYPE[type]?.plan?.(next, known)) ?? [];
  const [first] = facts.open ?? [];
  const queueLines =
    first === undefined ? [] : [`queue: this operation waits for MySQLOperation ${first} to finish`];
  return [...queueLines, ...lines].map((line) => createPlanEntry(path, line));
}

function describeCancellation(phase: string): string {
  return phase === "Queued"
    ? "cancel: the operation will not start"
    : "cancel: the operation stops at the next safe point";
}
