/** Rules for the stop and start operations. */
import { listDeletedVoterVolumes } from "../../api/kinds/members";
import { formatCount } from "../../utils/formatCount";
import type { ClusterWithMembers } from "./facts";
import { rejectEphemeralDataLoss, rejectDeletedVolumeLoss } from "./lostVolumes";
import { rejectOperationType, type OperationTypeRules } from "./typeRules";

const formatInstanceCount = ({ wanted }: ClusterWithMembers): string =>
  formatCount(wanted.length, "instance");

export const stopOperationRules: OperationTypeRules = {
  ofCluster: (cluster, operation) =>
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
  plan: (_, known) => [
    `stop: ${formatInstanceCount(known)}; MySQL is unavailable until the cluster is started`,
  ],
};

export const startOperationRules: OperationTypeRules = {
  ofCluster: ({ metadata, spec }, operation) =>
    spec.stopped === true
      ? []
      : [rejectOperationType(operation, `${metadata.name} is not stopped`, "Use restart to restart it.")],
  plan: (_, known) => [
    `start: ${formatInstanceCount(known)}; the most up-to-date instance becomes the primary`,
  ],
};
