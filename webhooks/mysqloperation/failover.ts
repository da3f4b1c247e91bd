import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import {
  joinWithOr,
  getClusterWithMembers,
  type ClusterWithMembers,
  type OperationAdmissionChange,
} from "./facts";
import { rejectIfClusterStopped, rejectOperationType, type OperationTypeRules } from "./typeRules";

export const failoverRules: OperationTypeRules = {
  /** A working primary can be switched over instead. A hung primary does not count as a primary. */
  validateCluster: (cluster, operation) =>
    hasMajority(cluster.status) && cluster.status?.primary !== undefined
      ? [
          rejectOperationType(
            operation,
            `${cluster.metadata.name} still has a primary and a quorum`,
            "Use switchover.",
          ),
        ]
      : rejectIfClusterStopped(cluster, operation),
  validateParameters: validateTarget,
  describePlan: ({ spec: { failover: request } }, { status, cluster }) => {
    const to = request?.to ?? "";
    const { name } = cluster.metadata;
    const loss =
      cluster.spec.topology === "async" ? "commits that no replica has received are lost" : "no data is lost";
    if (hasMajority(status))
      return [`failover: the members of ${name} elect a primary; ${loss}, but they may not choose ${to}`];
    return request?.acceptDataLoss === true
      ? [
          `failover: ${to} becomes the only member of a new cluster; the other members clone its data`,
          "irreversible: commits that exist only on the other members are lost",
        ]
      : [`failover: ${to} recovers the cluster if nothing can be lost, and otherwise only reports the loss`];
  },
};

type Status = ClusterWithMembers["status"] | undefined;

function hasMajority(status: Status): boolean {
  const { alive = 0, needed = 1 } = status?.quorum ?? {};
  return alive >= needed && status?.needsRecovery !== true;
}

/** Only a voter that holds data can become the primary. */
function validateTarget({ next, facts }: OperationAdmissionChange): readonly ValidationProblem[] {
  const known = getClusterWithMembers(facts);
  const { to } = next.spec.failover ?? {};
  if (!known || to === undefined) return [];
  const voters = known.desiredMembers.filter(({ kind }) => kind === "voter").map(({ name }) => name);
  const remedy = `Choose ${joinWithOr(voters)}.`;
  return voters.includes(to)
    ? []
    : [
        rejectField(["spec", "failover", "to"], "is not a voting instance that holds data", {
          got: to,
          remedy,
        }),
      ];
}
