/** Decides when waiting for members is futile, because only another command can help (ADR 0100). Pure. */
import { NEXT_STEP_INTRODUCTION } from "../../api/kinds/conditions";
import { readFencedInstances } from "../../api/kinds/fences";
import { isRecovering, lacksAcknowledgers, needsRebuild } from "../../api/plan/memberAssessment";
import { isPodStarting } from "../core/status/nextStep";
import type { OperationSituation } from "./decision";

/** `status.nextStep` is from an earlier reconciliation, and a lifted fence takes time to reach the agent. */
const isStatusCurrent = ({ cluster, members }: OperationSituation): boolean =>
  members.assessments.every(
    ({ name, state }) =>
      cluster.status?.members?.find((one) => one.name === name)?.assessment?.state === state &&
      (state !== "Fenced" || readFencedInstances(cluster)[name] !== undefined),
  );

export function needsCommandForPrimary(situation: OperationSituation): boolean {
  const { leader, all, assessments, assessed, needsRecovery } = situation.members;
  if (leader || !situation.cluster.status?.nextStep || !isStatusCurrent(situation)) return false;
  if (all.some((one) => isPodStarting(one, situation))) return false;
  return needsRecovery || (lacksAcknowledgers(assessed) && !assessments.some(isRecovering));
}

/** Returns a clause that follows the member's name, or undefined if waiting may help. */
export function findLastingProblem(situation: OperationSituation, name: string): string | undefined {
  const member = situation.members.getAssessment(name);
  if (!member || !isStatusCurrent(situation)) return undefined;
  if (needsRebuild(member)) return "needs a rebuild";
  if (member.state === "Fenced") return member.problem;
  if (needsCommandForPrimary(situation)) return "cannot become ready without a primary";
  return situation.cluster.status?.nextStep?.rebuilds === name ? member.problem : undefined;
}

/** The text begins with a space. */
export function describeNextStep({ cluster: { metadata, status } }: OperationSituation): string {
  return status?.nextStep
    ? `${NEXT_STEP_INTRODUCTION}${status.nextStep.message} Run: ${status.nextStep.command}`
    : ` For the next step, run: kubectl porpoise status ${metadata.name} -n ${metadata.namespace}`;
}
