/** What a planned promotion waits for, as phrases that follow "waiting for". Its check reports the same. Pure. */
import { findSwitchoverDenial, formatQualifiedName } from "../../api/kinds/access";
import { replicatesFromRemoteCluster } from "../../api/kinds/externalSource";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { SITE_PHASE } from "../../api/wire/site";
import { resolveClusterReference } from "../core/lookups/sourceCluster";
import { getSourceClusterName, type OperationSituation } from "./decision";

/** The status may be stale. A cluster that still accepts writes has to become a replica first. */
function isFollowing({ cluster, members }: OperationSituation): boolean {
  const { phase, archive } = members.leader?.site ?? {};
  const lacksPrimary = replicatesFromRemoteCluster(cluster.spec) && archive !== undefined;
  return cluster.status?.replicaOf?.state === "Following" && phase === SITE_PHASE.replica && !lacksPrimary;
}

export function findReplicationWait(situation: OperationSituation): string | undefined {
  const { spec, status } = situation.cluster;
  if (spec.replicaOf === undefined) return "spec.replicaOf to be set (this is not a replica cluster)";
  if (isFollowing(situation)) return undefined;
  const { source = "its source", state = "", message = state } = status?.replicaOf ?? {};
  const origin = replicatesFromRemoteCluster(spec) ? `the primary of ${source}` : source;
  return `this cluster to replicate from ${origin}: ${message.replace(/\.$/, "")}`;
}

/**
 * For a source in this Kubernetes cluster. The controller's own patches bypass admission, so it checks consent
 * itself in every run.
 */
export function findSourceWait(
  situation: OperationSituation,
  source: MySQLCluster | undefined,
): string | undefined {
  if (!source) return `cluster ${getSourceClusterName(situation)}, which does not exist`;
  const local = situation.cluster;
  const name = formatQualifiedName(source);
  const denial = findSwitchoverDenial(local, source);
  if (denial) return denial.waitsFor;
  if (refersToThirdCluster(local, source))
    return `spec.replicaOf to refer to ${name}, the source in status.replicaOf`;
  return refersToThirdCluster(source, local)
    ? `${name} to become the writer (its spec.replicaOf refers to a third cluster)`
    : undefined;
}

function refersToThirdCluster(cluster: MySQLCluster, expected: MySQLCluster): boolean {
  const { replicaOf } = cluster.spec;
  const named = resolveClusterReference(cluster, replicaOf) ?? {};
  return (
    replicaOf !== undefined && formatQualifiedName({ metadata: named }) !== formatQualifiedName(expected)
  );
}
