import { replicatesFromExternalServer } from "../../api/kinds/externalSource";
import { rejectField } from "../../api/kinds/problem";
import { findReplacementProblems } from "../../api/mysql/replacementStatements";
import { rejectIfClusterStopped, rejectOperationType, type OperationTypeRules } from "./typeRules";

const SINGLE_GTID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(:[a-z_]\w{0,31})?:[1-9]\d{0,14}$/i;

export const skipTransactionRules: OperationTypeRules = {
  validateCluster: (cluster, operation) =>
    replicatesFromExternalServer(cluster.spec)
      ? rejectIfClusterStopped(cluster, operation)
      : [
          rejectOperationType(
            operation,
            `${cluster.metadata.name} does not replicate from an external server`,
            "Use a rebuild operation to repair an instance.",
          ),
        ],
  validateParameters({ next }) {
    if (!next.spec.skip) return [];
    const { gtid, replaceWith = [] } = next.spec.skip;
    return [
      ...(SINGLE_GTID.test(gtid)
        ? []
        : [
            rejectField(["spec", "skip", "gtid"], "must be a single GTID", {
              got: gtid,
              remedy: "Copy it from the cluster's Stalled condition.",
            }),
          ]),
      ...findReplacementProblems(replaceWith).map(({ index, cause, remedy }) =>
        rejectField(["spec", "skip", "replaceWith", index], cause, { remedy }),
      ),
    ];
  },
  describePlan: ({ spec: { skip } }) => [
    `${skip?.replaceWith ? "replace" : "skip"} all of transaction ${skip?.gtid}; the data may then differ from the source`,
  ],
};
