/**
 * Records the first use of an approval and its end (docs/adr/0080-approvals-end-permanently.md). An approval that has
 * ended stays in the status as the explanation, for as long as the cluster asks for that access. Pure.
 */
import {
  formatQualifiedName,
  isApprovedClusterReplaced,
  isGrantRevoked,
  listKnownClusterIds,
  type AccessApproval,
  type AccessGrant,
} from "../../../api/kinds/approvals";
import { isSameAccessRequest, listCrossNamespaceSources } from "../../../api/kinds/clusterSources";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { ANNOTATION } from "../../../api/kinds/labels";
import { getListedSince, listsNamespace } from "../../../api/kinds/listedNamespaces";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";

/** @param other undefined if it does not exist or cannot be read, neither of which ends an approval */
export function trackApprovalUse(
  holder: MySQLCluster,
  approval: AccessApproval,
  other: MySQLCluster | undefined,
): AccessApproval {
  if (other && isApprovedClusterReplaced(approval, other)) return { ...approval, replaced: true };
  const [otherId] = other ? listKnownClusterIds(other) : [];
  const known = otherId === undefined ? undefined : other;
  const recorded = approval.grants ?? (known && findFirstGrants(holder, approval, known));
  if (recorded === undefined) return approval;
  const [otherNamespace = ""] = approval.cluster.split("/");
  let grants = recorded;
  if (known) grants = updateGrant(grants, known, holder.metadata.namespace);
  if (approval.action === "replicate") grants = updateGrant(grants, holder, otherNamespace);
  const clusterId = approval.clusterId ?? otherId;
  return { ...approval, ...(clusterId !== undefined && { clusterId }), grants };
}

/** Returns undefined while the approval is unused, which is until a source lists the namespace that asks. */
function findFirstGrants(
  holder: MySQLCluster,
  approval: AccessApproval,
  other: MySQLCluster,
): readonly AccessGrant[] | undefined {
  const isServed = (requester: MySQLCluster, source: MySQLCluster): boolean =>
    listsNamespace(source, requester.metadata.namespace);
  const isFollowed = other.status?.replicaOf?.source === formatQualifiedName(holder);
  if (isServed(holder, other) || (isFollowed && isServed(other, holder))) return [];
  return wasRevokedUnderEarlierRelease(holder, approval)
    ? [{ by: approval.cluster, revoked: true }]
    : undefined;
}

/**
 * Release 0.4.0 did not record the use of an approval, but a replica cluster that has data has used it. A deposed
 * cluster may be waiting to be listed for the first time.
 */
const wasRevokedUnderEarlierRelease = (holder: MySQLCluster, approval: AccessApproval): boolean =>
  approval.approvedAt === undefined &&
  holder.metadata.annotations?.[ANNOTATION.initialised] === "true" &&
  readForcedDemotion(holder) === undefined &&
  listCrossNamespaceSources(holder).some((source) => isSameAccessRequest(source, approval));

/** Each direction ends by itself, so a replica cluster that withdraws its consent to a failback keeps replicating. */
function updateGrant(
  grants: readonly AccessGrant[],
  grantor: MySQLCluster,
  namespace: string,
): readonly AccessGrant[] {
  const by = formatQualifiedName(grantor);
  if (grants.some((grant) => grant.by === by))
    return grants.map((grant) =>
      grant.by === by && isGrantRevoked(grant, grantor, namespace) ? { ...grant, revoked: true } : grant,
    );
  if (!listsNamespace(grantor, namespace)) return grants;
  const listedSince = getListedSince(grantor, namespace);
  return [...grants, { by, ...(listedSince !== undefined && { listedSince }) }];
}
