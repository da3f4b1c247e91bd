import { rejectIfClusterStopped, rejectOperationType, type OperationTypeRules } from "./typeRules";
import { listDeclaredMembers } from "../../api/kinds/members";
import { replicatesFromExternalServer } from "../../api/kinds/externalSource";

export const verifyOperationRules: OperationTypeRules = {
  validateCluster(cluster, operation) {
    const withData = listDeclaredMembers(cluster).filter(({ kind }) => kind !== "witness");
    return withData.length < 2 && !replicatesFromExternalServer(cluster.spec)
      ? [
          rejectOperationType(
            operation,
            `${cluster.metadata.name} has only one instance with data, so there is nothing to compare`,
            "Set spec.instances: 3 first.",
          ),
        ]
      : rejectIfClusterStopped(cluster, operation);
  },
  describePlan: ({ spec }, { cluster }) => [
    `verify: ${spec.verify?.databases?.join(", ") ?? "all databases"} ${replicatesFromExternalServer(cluster.spec) ? "on this cluster and on the migration source" : "on every instance"}, reading at most half of the time to limit the load`,
    "frequently updated rows are locked for about a second while they are compared",
  ],
};
