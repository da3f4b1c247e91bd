/**
 * Keeps the error of a failed attempt visible while a backup or restore is retried: condition Failed stays
 * False, with the reason Error and that attempt's message. Pure.
 */
import type { ObservedCondition } from "../../../api/kinds/conditions";

interface WithConditions {
  readonly conditions?: readonly Readonly<
    Partial<Record<"type" | "status" | "reason" | "message", string>>
  >[];
}

export const buildAttemptErrorCondition = (message: string): ObservedCondition => ({
  type: "Failed",
  status: "False",
  reason: "Error",
  message,
});

export function findAttemptErrorCondition({
  conditions = [],
}: WithConditions): ObservedCondition | undefined {
  const found = conditions.find(
    ({ type, status, reason }) => type === "Failed" && status === "False" && reason === "Error",
  );
  return found && buildAttemptErrorCondition(found.message ?? "");
}
