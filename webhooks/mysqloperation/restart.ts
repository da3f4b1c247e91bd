import { needsRebuild, readMemberAssessments } from "../../api/plan/memberAssessment";
import { listDeletedVoterVolumes, listDeclaredVoters } from "../../api/kinds/members";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import { resourceNames } from "../../api/kinds/names";
import { countToleratedFailures } from "../../api/plan/quorum";
import { planRollingRestart } from "../../api/plan/rollout";
import { estimateSwitchover } from "../common/switchoverEstimate";
import { describeParallelRestarts } from "../mysqlcluster/restartTiming";
import { rejectUnknownInstances, type ClusterWithMembers } from "./facts";
import { rejectEphemeralDataLoss, rejectDeletedVolumeLoss } from "./lostVolumes";
import { rejectIfClusterStopped, type OperationTypeRules } from "./typeRules";

export const restartOperationRules: OperationTypeRules = {
  supportsForce: true,
  validateCluster: (cluster, operation) =>
    cluster.spec.stopped === true
      ? rejectIfClusterStopped(cluster, operation)
      : [
          ...(toleratesFailure(cluster)
            ? []
            : rejectEphemeralDataLoss(operation, cluster, "Set spec.instances: 3 first.")),
          ...rejectDeletedVolumeLoss(operation, listIrreplaceableVolumes(cluster, operation)),
        ],
  validateParameters: (change) => rejectUnknownInstances(change, change.next.spec.restart?.instances),
  describePlan: ({ spec }, known) => describeRestart(spec.restart?.instances, known),
};

const toleratesFailure = (cluster: MySQLCluster): boolean =>
  countToleratedFailures(listDeclaredVoters(cluster).length) > 0;

/** Returns the deleted volumes whose data the controller cannot copy before the restart. */
function listIrreplaceableVolumes(cluster: MySQLCluster, { spec }: MySQLOperation): readonly string[] {
  if (toleratesFailure(cluster)) return [];
  const restarted = spec.restart?.instances?.map(resourceNames.dataVolume);
  return listDeletedVoterVolumes(cluster).filter((volume) => restarted?.includes(volume) ?? true);
}

function describeRestart(
  instances: readonly string[] | undefined,
  { cluster, desiredMembers, status }: ClusterWithMembers,
): readonly string[] {
  const targets = desiredMembers.filter(({ name }) => instances === undefined || instances.includes(name));
  const steps = planRollingRestart(targets, {
    members: desiredMembers,
    ...(status.primary && { primary: status.primary }),
  });
  const shown = steps
    .map((step) => (step.action === "switchover" ? "switchover" : step.member.name))
    .join(", ");
  const { duration, basisText = "" } = estimateSwitchover(cluster.spec, status);
  const gap = steps.some((step) => step.action === "switchover")
    ? [`write downtime: ${duration} at the switchover${basisText}`]
    : [];
  const alone =
    desiredMembers.filter(({ kind }) => kind === "voter").length === 1 &&
    targets.some(({ kind }) => kind === "voter");
  return [
    `restart: ${shown}`,
    ...describeParallelRestarts(targets, cluster.spec),
    ...readMemberAssessments(cluster)
      .filter(needsRebuild)
      .map(({ name }) => `wait: a restart does not repair ${name}; rebuild it to let this operation finish`),
    ...gap,
    ...(alone ? ["write downtime: until the only instance has restarted"] : []),
  ];
}
