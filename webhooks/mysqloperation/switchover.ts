import { refuse, type Problem } from "../../api/kinds/problem";
import { SWITCHOVER_GAP_MS } from "../../api/plan/plan";
import { anyOf, knownOf, successors, type OperationChange } from "./facts";
import { refuseType, type TypeRules } from "./typeRules";

export const switchover: TypeRules = {
  ofBlock: refuseUnfit,
  plan({ spec }, { status }) {
    const from = status.primary ?? "the primary";
    const to = spec.switchover?.to ?? "the most up-to-date replica";
    return [`switchover: ${from} -> ${to}, write downtime about ${SWITCHOVER_GAP_MS.usual / 1_000} s`];
  },
};

/** The target must be a ready voter. The agent makes the final decision, because it knows the current lag. */
function refuseUnfit({ next, facts }: OperationChange): readonly Problem[] {
  const known = knownOf(facts);
  if (!known) return [];
  const { name } = known.cluster.metadata;
  const fit = successors(known);
  const remedy = fit.length > 0 ? `Choose ${anyOf(fit)}.` : `Repair a replica of ${name} first.`;
  const { to } = next.spec.switchover ?? {};
  if (to === undefined)
    return fit.length > 0
      ? []
      : [refuseType(next, `${name} has no healthy voting replica to switch over to`, remedy)];
  if (fit.includes(to)) return [];
  const what = to === known.status.primary ? "is already the primary" : "is not a healthy voting replica";
  return [refuse(["spec", "switchover", "to"], what, { got: to, remedy })];
}
