import type { DefaultedMySQLClusterSpec, MySQLCluster } from "../../api/kinds/mysqlcluster";
import { usesEphemeralStorage } from "../../api/kinds/ephemeralStorage";
import type { PlanStepOfKind } from "../../api/plan/plan";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { formatCloneEstimate } from "../common/cloneEstimate";

export interface ClusterSpecAndStatus {
  readonly after: DefaultedMySQLClusterSpec;
  readonly status?: MySQLCluster["status"];
}

/** Returns one line for all new members, or none if they hold no data or the data size is unknown. */
export function describeNewMemberClones(
  adds: readonly PlanStepOfKind<"add">[],
  { after, status }: ClusterSpecAndStatus,
): ValidationProblem[] {
  const cloneCount = adds.flatMap(({ members }) => members).filter(({ kind }) => kind !== "witness").length;
  const hasReplica = status?.members?.some(
    ({ role, ready, assessment }) => role === "replica" && (assessment?.canDonate ?? ready),
  );
  const text = formatCloneEstimate({
    cloneCount,
    volumeSize: after.storage.size,
    donor: hasReplica ? "replica" : "primary",
    config: after.config,
    ...(status && { status }),
  });
  const kept = usesEphemeralStorage(after) ? "" : "; a retained volume only needs to catch up";
  return text === undefined ? [] : [createPlanEntry(["spec"], `clone: ${text}${kept}`)];
}
