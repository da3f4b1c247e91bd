/**
 * Chooses the one operation that advances. Operations run in order of creation, but one that restores service
 * overtakes the others, which may be waiting for exactly that (ADR 0100). Pure.
 */
import { nameFenceStep } from "./fence";
import { readFencedInstances } from "../../api/kinds/fences";
import { needsRepair } from "../../api/plan/memberAssessment";
import { decideRebuild, getRebuildOptions } from "../../api/plan/rebuild";
import type { ReconcileContext } from "../core/reconciler/context";
import { hasBegunRebuild, isRebuiltInPlace, listUnfinishedRebuildTargets } from "./rebuild";
import type { DefaultedOperation } from "./status";

type ClusterState = Pick<ReconcileContext, "cluster" | "members">;

/** These may have paused writes, and must be able to resume them on time. */
const BRIEF_TYPES: readonly string[] = ["switchover", "promote", "stop"];

export const isOperationRunning = ({ status }: DefaultedOperation): boolean => status?.phase === "Running";

/** `operations` are those that may run now, oldest first. */
export function selectActiveOperation(
  operations: readonly DefaultedOperation[],
  state: ClusterState,
): DefaultedOperation | undefined {
  // An overtaken operation resumes when the later one ends. A started unfence only watches its instances.
  const running = operations.filter(isOperationRunning).reverse();
  return (
    operations.find((one, index) => isUrgentUnfence(one, operations.slice(0, index), state)) ??
    [...operations].reverse().find(({ spec }) => spec.type === "failover" && state.members.needsRecovery) ??
    operations.find(
      ({ spec }) => spec.type === "failover" && !state.members.assessments.some(({ elected }) => elected),
    ) ??
    operations.find(
      (one) => canRepairNow(one, state) && running.every((other) => other === one || canPause(other, state)),
    ) ??
    running.find((one) => !canPause(one, state)) ??
    running.find(({ spec }) => spec.type !== "unfence") ??
    running[0] ??
    operations[0]
  );
}

/** An earlier fence of the same instance would undo it. */
function isUrgentUnfence(
  { spec }: DefaultedOperation,
  earlier: readonly DefaultedOperation[],
  { cluster }: ClusterState,
): boolean {
  const isBeingFenced = (name: string): boolean =>
    earlier.some(
      (one) =>
        one.spec.fence?.instances.includes(name) &&
        !one.status?.steps?.some((step) => step.name === nameFenceStep(name) && step.phase === "Succeeded"),
    );
  const names = spec.unfence?.instances ?? [];
  return names.some((name) => readFencedInstances(cluster)[name]) && !names.some(isBeingFenced);
}

function canRepairNow(operation: DefaultedOperation, { cluster, members }: ClusterState): boolean {
  return listUnfinishedRebuildTargets(operation).some((name) => {
    const target = members.getAssessment(name);
    if (!target || !needsRepair(target)) return false;
    const isRestarting = cluster.status?.members?.some(
      (one) => one.name === name && one.restartingSince && target.state === "Unreachable",
    );
    if (isRestarting || hasBegunRebuild(operation, name)) return false;
    return !("problem" in decideRebuild(members.assessed, target, getRebuildOptions(operation)));
  });
}

/** A rebuild that has begun keeps its turn for as long as it can finish, so that clones do not overlap. */
function canPause(operation: DefaultedOperation, { members }: ClusterState): boolean {
  if (members.leader && BRIEF_TYPES.includes(operation.spec.type)) return false;
  return !listUnfinishedRebuildTargets(operation).some((name) =>
    isRebuiltInPlace(operation, name)
      ? members.getAssessment(name)?.state !== "Unreachable"
      : hasBegunRebuild(operation, name) && members.leader !== undefined,
  );
}
