import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { estimateSwitchover } from "../common/switchoverEstimate";
import {
  joinWithOr,
  getClusterWithMembers,
  listSwitchoverTargets,
  type OperationAdmissionChange,
} from "./facts";
import { rejectOperationType, type OperationTypeRules } from "./typeRules";

export const switchoverRules: OperationTypeRules = {
  validateParameters: validateTarget,
  describePlan({ spec }, { cluster, status }) {
    const from = status.primary ?? "the primary";
    const to = spec.switchover?.to ?? "the most up-to-date replica";
    const { duration, basisText = "" } = estimateSwitchover(cluster.spec, status);
    return [`switchover: ${from} -> ${to}, write downtime ${duration}${basisText}`];
  },
};

/** The target must be a ready voter. The agent makes the final decision, because it knows the current lag. */
function validateTarget({ next, facts }: OperationAdmissionChange): readonly ValidationProblem[] {
  const known = getClusterWithMembers(facts);
  if (!known) return [];
  const { name } = known.cluster.metadata;
  const candidates = listSwitchoverTargets(known);
  const remedy =
    candidates.length > 0 ? `Choose ${joinWithOr(candidates)}.` : `Repair a replica of ${name} first.`;
  const { to } = next.spec.switchover ?? {};
  if (to === undefined)
    return candidates.length > 0
      ? []
      : [rejectOperationType(next, `${name} has no healthy voting replica to switch over to`, remedy)];
  if (candidates.includes(to)) return [];
  const problem = to === known.status.primary ? "is already the primary" : "is not a healthy voting replica";
  return [rejectField(["spec", "switchover", "to"], problem, { got: to, remedy })];
}
