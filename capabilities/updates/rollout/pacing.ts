/**
 * Applies the pacing settings in spec.update: the number of canaries, how long an instance must be ready
 * before the next restart, and whether the switchover is manual. A restart that was requested through a
 * MySQLOperation or kubectl is already approved, so only `settle` applies to it. Pure.
 */
import { formatDuration } from "../../../api/kinds/duration";
import { describeDirtyPageWait } from "../../core/cluster/lifecycle/cleanShutdown";
import { shouldWaitForMember } from "../../core/reconciler/podBlockers";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ClusterMembers } from "../../core/cluster/members/members";
import type { RollingRestartPlan } from "../../core/restarts/restarts";

export interface RolloutPacing {
  /** The number of instances to update before pausing. 0 disables the pause. */
  readonly canaryCount: number;
  readonly settleMs: number;
  readonly primaryPolicy: "switchover" | "manual";
  /** How many replicas of each read pool may be unavailable at once. Defaults to 1. */
  readonly maxUnavailableByPool?: ReadonlyMap<string, number>;
  /** When the current change was first observed (RFC 3339). Absent until that is stored in the status. */
  readonly since?: string;
  /** A `waitsFor` phrase, set only if restarts need a maintenance window and none is open. */
  readonly windowWait?: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}

export const NO_ROLLOUT_PACING: RolloutPacing = {
  canaryCount: 0,
  settleMs: 0,
  primaryPolicy: "switchover",
  now: 0,
};

/** Why the next step is delayed. `needsApproval` means that only user action ends the delay. */
export interface RolloutDelay {
  readonly waitsFor: string;
  readonly needsApproval?: true;
  readonly awaitsWindow?: true;
}

type PlannedStep = RollingRestartPlan["steps"][number];

/** Only read replicas of the same pool overlap. A voter or witness restarts only while all members are available. */
export function canRestartAlongside(
  { kind, group }: ObservedInstance,
  unavailable: readonly ObservedInstance[],
  { maxUnavailableByPool }: RolloutPacing,
): boolean {
  const limit = kind === "learner" ? (maxUnavailableByPool?.get(group) ?? 1) : 1;
  return unavailable.length < limit && unavailable.every((one) => one.group === group);
}

/** Called when the members' health allows the step. Returns undefined if the step may proceed. */
export function findRolloutDelay(
  next: PlannedStep,
  { members, outdated }: Pick<RollingRestartPlan, "outdated"> & { readonly members: ClusterMembers },
  pacing: RolloutPacing,
): RolloutDelay | undefined {
  const { all } = members;
  const { now, settleMs } = pacing;
  const dirty = next.do === "restart" ? describeDirtyPageWait(next.instance) : undefined;
  if (dirty !== undefined) return { waitsFor: dirty };
  const unsettled = all
    .filter(shouldWaitForMember)
    .filter((one) => (members.findHealthProblem(one) ? 0 : measureReadyMs(one, now)) < settleMs);
  if (!canRestartAlongside(next.instance, unsettled, pacing))
    return {
      waitsFor: `${unsettled[0]?.name} to stay ready for ${formatDuration(settleMs)} (update.settle)`,
    };
  if (next.instance.target?.restart !== undefined) return undefined;
  if (pacing.windowWait !== undefined) return { waitsFor: pacing.windowWait, awaitsWindow: true };
  return (
    findCanaryDelay(all, outdated, pacing) ??
    (pacing.primaryPolicy === "manual" ? findManualPrimaryDelay(next, members) : undefined)
  );
}

/** Uses the pod's Ready condition. Returns 0 if its time is unknown. */
function measureReadyMs({ pod }: ObservedInstance, now: number): number {
  const since = Date.parse(pod?.readySince ?? "");
  return Number.isNaN(since) ? 0 : now - since;
}

/**
 * A canary is any up-to-date pod that was created since the change, including one replaced by a node drain. A
 * pod that is outdated again after a further change does not count, and one that is being replaced does.
 */
function findCanaryDelay(
  all: readonly ObservedInstance[],
  outdated: RollingRestartPlan["outdated"],
  { canaryCount, since }: RolloutPacing,
): RolloutDelay | undefined {
  if (canaryCount === 0) return undefined;
  if (since === undefined) return { waitsFor: "the start of the rollout to be recorded" };
  const isUpdated = (one: ObservedInstance): boolean =>
    !outdated.has(one) && Date.parse(one.pod?.createdAt ?? "") >= Date.parse(since);
  const canaries = all.filter(
    (one) => isUpdated(one) || (shouldWaitForMember(one) && one.pod?.terminating !== false),
  );
  if (canaries.length < canaryCount) return undefined;
  const names = canaries.map(({ name }) => name).join(", ");
  const waitsFor = `approval of the canary update on ${names} (set update.canary to 0 to continue, or revert the change)`;
  return { waitsFor, needsApproval: true };
}

export const describeManualSwitchoverWait = (name: string): string =>
  `a manual switchover from ${name} (update.primary is manual)`;

/** A single instance cannot switch over, so the user has to delete its pod instead. */
function findManualPrimaryDelay(
  { do: action, instance: { name } }: PlannedStep,
  members: ClusterMembers,
): RolloutDelay | undefined {
  if (action === "switchover") return { waitsFor: describeManualSwitchoverWait(name), needsApproval: true };
  if (members.leader?.name !== name) return undefined;
  const waitsFor = `the pod of ${name} to be deleted manually (update.primary is manual)`;
  return { waitsFor, needsApproval: true };
}
