/** Builds the Complete and Failed conditions of operations, backups and restores. Pure. */
import {
  HEALTHY_REASON,
  setCondition,
  type ConditionReason,
  type ObservedCondition,
  type StatusCondition,
} from "../../../api/kinds/conditions";
import { formatRfc3339 } from "../../../lib/kube/time";

/** The limit in the CRD schemas. */
export const MAX_MESSAGE_LENGTH = 4_000;

export const NO_ERROR_CONDITION: ObservedCondition = {
  type: "Failed",
  status: "False",
  reason: HEALTHY_REASON,
  message: "No errors.",
};

/** Returns the status's conditions with the updates applied. A long message is truncated. */
export function mergeConditions(
  { conditions = [] }: { readonly conditions?: readonly object[] },
  updates: readonly ObservedCondition[],
  now: Date,
): readonly StatusCondition[] {
  const truncated = updates.map((one) => ({ ...one, message: one.message.slice(0, MAX_MESSAGE_LENGTH) }));
  const existing = conditions as readonly StatusCondition[];
  return truncated.reduce((list, one) => setCondition(list, one, formatRfc3339(now)), existing);
}

/** Without a `failure`, the record has succeeded. */
export const buildFinalConditions = (
  message: string,
  failure?: ConditionReason,
): readonly ObservedCondition[] => [
  {
    type: "Complete",
    status: failure ? "False" : "True",
    reason: failure ? "NotDone" : HEALTHY_REASON,
    message,
  },
  { type: "Failed", status: failure ? "True" : "False", reason: failure ?? HEALTHY_REASON, message },
];
