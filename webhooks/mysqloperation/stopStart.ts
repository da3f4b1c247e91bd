import { listDeletedVoterVolumes } from "../../api/kinds/members";
import { formatCount } from "../../utils/formatCount";
import type { ClusterWithMembers } from "./facts";
import { rejectEphemeralDataLoss, rejectDeletedVolumeLoss } from "./lostVolumes";
import { rejectOperationType, type OperationTypeRules } from "./typeRules";

const formatInstanceCount = ({ desiredMembers }: ClusterWithMembers): string =>
  formatCount(desiredMembers.length, "instance");

export const stopOperationRules: OperationTypeRules = {
  validateCluster: (cluster, operation) =>
    cluster.spec.stopped === true
      ? [
          rejectOperationType(
            operation,
            `${cluster.metadata.name} is already stopped`,
            "Use start to start it.",
          ),
        ]
      : [
          ...rejectEphemeralDataLoss(operation, cluster, "Delete the cluster instead."),
          ...rejectDeletedVolumeLoss(operation, listDeletedVoterVolumes(cluster)),
        ],
  describePlan: (_, known) => [
    `stop: ${formatInstanceCount(known)}; MySQL is unavailable until the cluster is started`,
  ],
};

export const startOperationRules: OperationTypeRules = {
  validateCluster: ({ metadata, spec }, operation) =>
    spec.stopped === true
      ? []
      : [rejectOperationType(operation, `${metadata.name} is not stopped`, "Use restart to restart it.")],
  describePlan: (_, known) => [
    `start: ${formatInstanceCount(known)}; the most up-to-date instance becomes the primary`,
  ],
};
