import type { MySQLOperation } from "../../api/kinds/mysqloperation";
import {
  replicatesFromArchive,
  isExternalSourceName,
  replicatesFromExternalServer,
} from "../../api/kinds/externalSource";
import { rejectField } from "../../api/kinds/problem";
import { getReplicaClusterDelayMs } from "../../api/kinds/siteDelay";
import { rejectIfClusterStopped, rejectOperationType, type OperationTypeRules } from "./typeRules";

/** Write downtime of a planned promotion, as measured by test/e2e/long/disasterRecovery/siteSwitchover.test.ts. */
const DOWNTIME_SECONDS = 1;

export const promotionRules: OperationTypeRules = {
  validateCluster(cluster, operation) {
    const { metadata, spec, status } = cluster;
    const { mode } = operation.spec.promote ?? {};
    // The other cluster may be lost just as the two clusters swap roles.
    const isMidPromotion =
      mode === "forced" && status?.replicaOf !== undefined && !isExternalSourceName(status.replicaOf.source);
    if (getReplicaClusterDelayMs(spec) > 0)
      return [
        rejectOperationType(
          operation,
          `${metadata.name} uses delayed replication`,
          "Set replicaOf.delay: 0s first.",
        ),
      ];
    if (replicatesFromArchive(spec) && mode !== "forced")
      return [
        rejectOperationType(
          operation,
          `${metadata.name} replicates only from the binary log archive`,
          "Set replicaOf.endpoints, or use mode forced.",
        ),
      ];
    return spec.replicaOf === undefined && !isMidPromotion
      ? [
          rejectOperationType(
            operation,
            `${metadata.name} is not a replica cluster`,
            "Choose a cluster that has spec.replicaOf.",
          ),
        ]
      : rejectIfClusterStopped(cluster, operation);
  },
  validateParameters({ next }) {
    const { mode, acceptDataLoss } = next.spec.promote ?? {};
    const remedy = "Remove it.";
    return acceptDataLoss === true && mode !== "forced"
      ? [
          rejectField(["spec", "promote", "acceptDataLoss"], "applies only to mode forced", {
            got: "planned",
            remedy,
          }),
        ]
      : [];
  },
  describePlan({ spec }, { status, cluster }) {
    const { source = "the other cluster", lag, message } = status.replicaOf ?? {};
    if (replicatesFromExternalServer(cluster.spec)) return [describeCutover(spec, source)];
    if (spec.promote?.checkOnly === true)
      return [`promote: ${spec.cluster} is only checked; nothing changes`];
    if (spec.promote?.mode === "forced")
      return spec.promote.acceptDataLoss === true
        ? [
            `promote: ${spec.cluster} becomes writable without waiting for ${source}, unless that cluster still accepts writes`,
            `irreversible: unreplicated commits are lost; ${source} saves them to a file when it returns`,
          ]
        : [
            `promote: ${spec.cluster} only reports the possible data loss; nothing changes without acceptDataLoss: true`,
          ];
    const behind = [lag === undefined ? "" : `${lag} behind`, message ?? ""].filter((word) => word !== "");
    return [
      `promote: ${spec.cluster} becomes writable and ${source} becomes its replica; write downtime about ${DOWNTIME_SECONDS} s`,
      ...(behind.length > 0 ? [`replication status of ${spec.cluster}: ${behind.join(". ")}`] : []),
    ];
  },
};

function describeCutover({ cluster, promote: options = {} }: MySQLOperation["spec"], source: string): string {
  if (options.checkOnly === true)
    return `promote: ${source} is only checked for the cutover; nothing changes`;
  if (options.mode !== "forced")
    return `promote: ${cluster} becomes writable as soon as you make ${source} read-only${options.acceptSourceWrites === true ? "; later writes that bypass read_only there are lost" : ""}`;
  return options.acceptDataLoss === true
    ? `promote: ${cluster} becomes writable; irreversible: unreplicated commits on ${source} are lost`
    : `promote: ${cluster} only reports the possible data loss; nothing changes without acceptDataLoss: true`;
}
