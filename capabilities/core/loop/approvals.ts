/**
 * Maintains `status.access`: which clusters in other namespaces this one was approved to follow or clone
 * (docs/adr/0042-cross-namespace-access.md). It runs before anything that asks for access.
 */
import { allowsNamespace } from "../../../api/kinds/allowedNamespaces";
import {
  formatQualifiedName,
  evaluateApprovals,
  listKnownClusterIds,
  type AccessApproval,
} from "../../../api/kinds/approvals";
import { listCrossNamespaceSources, isSameAccessRequest } from "../../../api/kinds/clusterSources";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { toCanonicalJson } from "../../../api/kinds/sortedJson";
import { readSignedApprovals } from "../../../api/wire/signedApprovals";
import { isForbiddenError } from "../../../lib/kube/errors";
import { toObjectRef } from "../../../lib/kube/objects";
import { trackApprovalUse } from "./approvalsUse";
import { buildClusterRef, parseNamespacedClusterName } from "../lookups/siteClients";
import type { ReconcileDependencies } from "./dependencies";
import type { ClusterStatus } from "../reconciler/statusFacts";

/** The limit in the CRD. */
const MAX_APPROVALS = 32;
const QUALIFIED_NAME = /^[a-z0-9-]{1,63}\/[a-z0-9-]{1,63}$/;

/** Returns the cluster with its current approvals. */
export async function recordAccessApprovals(
  { kube, approvalKey }: Pick<ReconcileDependencies, "kube" | "approvalKey">,
  stored: MySQLCluster,
): Promise<MySQLCluster> {
  const recorded = stored.status?.access?.approvals;
  const candidates = [...listAccessRequests(stored), ...(recorded ?? [])]
    .filter((one, i, all) => all.findIndex((other) => isSameAccessRequest(one, other)) === i)
    .slice(0, MAX_APPROVALS);
  // Updates of an object that is being deleted bypass the webhooks, so its annotation may be a replay.
  const signed = stored.metadata.deletionTimestamp ? [] : readSignedApprovals(stored, approvalKey);
  const approvals: AccessApproval[] = [];
  for (const candidate of candidates) {
    const other = await readOther(kube, candidate.cluster);
    const approval = decideApproval(stored, candidate, signed, other);
    if (approval) approvals.push(trackApprovalUse(stored, approval, other));
  }
  let cluster = stored;
  if (candidates.length > 0 && toCanonicalJson({ approvals }) !== toCanonicalJson({ approvals: recorded })) {
    const { resourceVersion } = stored.metadata;
    cluster = (await kube.patchStatus(
      toObjectRef(stored),
      { access: { approvals } },
      resourceVersion,
    )) as MySQLCluster;
  }
  // An annotation that does not verify stays: this pod may not have received a renewed key yet.
  if (signed.length === 0) return cluster;
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.approval]: null };
  return kube.patch<MySQLCluster>(toObjectRef(cluster), { metadata: { resourceVersion, annotations } });
}

/**
 * Carries the approvals over to a new status. Every status that this release writes for a cluster with a foreign
 * source has `access`, which is how the status of an earlier release is recognised.
 */
export function withAccessApprovals(cluster: MySQLCluster, status: ClusterStatus): ClusterStatus {
  const hasRequests = listAccessRequests({ ...cluster, status }).length > 0;
  const access = cluster.status?.access ?? (hasRequests ? { approvals: [] } : undefined);
  return access ? { ...status, access } : status;
}

/** During a switchover or after a forced promotion, the spec no longer or not yet names the source. */
function listAccessRequests(cluster: MySQLCluster): AccessApproval[] {
  const followed = [readForcedDemotion(cluster)?.writerName, cluster.status?.replicaOf?.source];
  const requests: AccessApproval[] = [
    ...listCrossNamespaceSources(cluster).map(({ action, cluster: name }) => ({ action, cluster: name })),
    ...followed.map((name = "") => ({ action: "replicate" as const, cluster: name })),
  ];
  const own = `${cluster.metadata.namespace}/`;
  return requests.filter(({ cluster: name }) => QUALIFIED_NAME.test(name) && !name.startsWith(own));
}

function decideApproval(
  cluster: MySQLCluster,
  request: AccessApproval,
  signed: readonly AccessApproval[],
  other: MySQLCluster | undefined,
): AccessApproval | undefined {
  if (!isNeeded(cluster, request, other)) return undefined;
  const matches = (one: AccessApproval): boolean => isSameAccessRequest(one, request);
  const [given, own] = [signed.find(matches), cluster.status?.access?.approvals?.find(matches)];
  // The annotation is read again if its removal failed, and must not revive the approval that it delivered.
  if (given && (!own || given.approvedAt !== own.approvedAt)) return given;
  return other ? decideRecordedApproval(cluster, request, own, other) : own;
}

/** The other cluster's record takes the place of one that is missing here or has ended. */
function decideRecordedApproval(
  cluster: MySQLCluster,
  request: AccessApproval,
  own: AccessApproval | undefined,
  other: MySQLCluster,
): AccessApproval | undefined {
  const verdict = evaluateApprovals(cluster, request.action, other);
  if (verdict.kind === "valid" && verdict.approval !== own)
    return copyApproval(cluster, verdict.approval, request) ?? own;
  if (own || verdict.kind !== "absent") return own;
  return predatesApprovals(cluster, request) && allowsNamespace(other, cluster.metadata.namespace)
    ? request
    : undefined;
}

/** Copies the other cluster's record. A new object has to receive its ID first, because it may be unrelated. */
function copyApproval(
  cluster: MySQLCluster,
  { clusterId, ...approval }: AccessApproval,
  request: AccessApproval,
): AccessApproval | undefined {
  const isKnown = clusterId === undefined || listKnownClusterIds(cluster).includes(clusterId);
  return isKnown ? { ...approval, cluster: request.cluster } : undefined;
}

/** An approval ends with the relationship, so that it cannot serve a later cluster of the same name. */
function isNeeded(cluster: MySQLCluster, request: AccessApproval, other: MySQLCluster | undefined): boolean {
  const { annotations = {} } = cluster.metadata;
  const isRequested = listAccessRequests(cluster).some((one) => isSameAccessRequest(one, request));
  if (request.action === "clone") return isRequested && annotations[ANNOTATION.initialised] !== "true";
  // A lost site may still come back, and must then be deposed.
  if (isRequested || annotations[ANNOTATION.forcedPromotion] !== undefined) return true;
  const reverse = { action: request.action, cluster: formatQualifiedName(cluster) };
  return other !== undefined && listAccessRequests(other).some((one) => isSameAccessRequest(one, reverse));
}

/** Whether an earlier release, for which `allowedNamespaces` was enough, already served this request. */
function predatesApprovals({ metadata, status }: MySQLCluster, request: AccessApproval): boolean {
  if (status === undefined || status.access !== undefined) return false;
  return request.action === "clone"
    ? status.observedGeneration === metadata.generation
    : status.replicaOf?.source === request.cluster;
}

/** A cluster in a namespace that Porpoise does not manage counts as absent. */
async function readOther(
  kube: ReconcileDependencies["kube"],
  name: string,
): Promise<MySQLCluster | undefined> {
  const clusterRef = parseNamespacedClusterName(name);
  try {
    return clusterRef && (await kube.get<MySQLCluster>(buildClusterRef(clusterRef)));
  } catch (error) {
    if (isForbiddenError(error)) return undefined;
    throw error;
  }
}
