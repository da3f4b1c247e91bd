/**
 * Maintains `status.access`: which clusters in other namespaces this one was approved to follow or clone
 * (docs/adr/0042-cross-namespace-access.md). It runs before anything that asks for access.
 */
import { findApproval, qualifiedName, type Approval } from "../../api/kinds/access";
import { admits } from "../../api/kinds/allowedNamespaces";
import { foreignSources, isSameRequest } from "../../api/kinds/clusterSources";
import { depositionOf } from "../../api/kinds/deposed";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { sortedJson } from "../../api/kinds/sortedJson";
import { readSignedApprovals } from "../../api/wire/signedApprovals";
import { isRefusal } from "../../kube/errors";
import { refOf } from "../../kube/objects";
import { clusterRef, placeIn } from "./otherCluster";
import type { Ports } from "./ports";
import type { Status } from "./status/facts";

/** The limit in the CRD. */
const MAX_APPROVALS = 32;
const QUALIFIED_NAME = /^[a-z0-9-]{1,63}\/[a-z0-9-]{1,63}$/;

/** Returns the cluster with its current approvals. */
export async function recordApprovals(
  { kube, approvalKey }: Pick<Ports, "kube" | "approvalKey">,
  stored: MySQLCluster,
): Promise<MySQLCluster> {
  const recorded = stored.status?.access?.approvals;
  const candidates = [...requestsOf(stored), ...(recorded ?? [])]
    .filter((one, i, all) => all.findIndex((other) => isSameRequest(one, other)) === i)
    .slice(0, MAX_APPROVALS);
  // Updates of an object that is being deleted bypass the webhooks, so its annotation may be a replay.
  const signed = stored.metadata.deletionTimestamp ? [] : readSignedApprovals(stored, approvalKey);
  const approvals: Approval[] = [];
  for (const candidate of candidates) {
    const approval = decideApproval(stored, candidate, signed, await readOther(kube, candidate.cluster));
    if (approval) approvals.push(approval);
  }
  let cluster = stored;
  if (candidates.length > 0 && sortedJson({ approvals }) !== sortedJson({ approvals: recorded })) {
    const { resourceVersion } = stored.metadata;
    cluster = (await kube.patchStatus(
      refOf(stored),
      { access: { approvals } },
      resourceVersion,
    )) as MySQLCluster;
  }
  // An annotation that does not verify stays: this pod may not have received a renewed key yet.
  if (signed.length === 0) return cluster;
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.approval]: null };
  return kube.patch<MySQLCluster>(refOf(cluster), { metadata: { resourceVersion, annotations } });
}

/**
 * Carries the approvals over to a new status. Every status that this release writes for a cluster with a foreign
 * source has `access`, which is how the status of an earlier release is recognised.
 */
export function withApprovals(cluster: MySQLCluster, status: Status): Status {
  const hasRequests = requestsOf({ ...cluster, status }).length > 0;
  const access = cluster.status?.access ?? (hasRequests ? { approvals: [] } : undefined);
  return access ? { ...status, access } : status;
}

/** During a switchover or after a forced promotion, the spec no longer or not yet names the source. */
function requestsOf(cluster: MySQLCluster): Approval[] {
  const followed = [depositionOf(cluster)?.by, cluster.status?.replicaOf?.source];
  const requests: Approval[] = [
    ...foreignSources(cluster).map(({ action, cluster: name }) => ({ action, cluster: name })),
    ...followed.map((name = "") => ({ action: "replicate" as const, cluster: name })),
  ];
  const own = `${cluster.metadata.namespace}/`;
  return requests.filter(({ cluster: name }) => QUALIFIED_NAME.test(name) && !name.startsWith(own));
}

function decideApproval(
  cluster: MySQLCluster,
  request: Approval,
  signed: readonly Approval[],
  other: MySQLCluster | undefined,
): Approval | undefined {
  if (!isNeeded(cluster, request, other)) return undefined;
  const known = [...signed, ...(cluster.status?.access?.approvals ?? [])];
  const own = known.find((one) => isSameRequest(one, request));
  if (own || !other) return own;
  const reverse = findApproval(cluster, request.action, other);
  if (reverse) return { ...reverse, cluster: request.cluster };
  return predatesApprovals(cluster, request) && admits(other, cluster.metadata.namespace)
    ? request
    : undefined;
}

/** An approval ends with the relationship, so that it cannot serve a later cluster of the same name. */
function isNeeded(cluster: MySQLCluster, request: Approval, other: MySQLCluster | undefined): boolean {
  const { annotations = {} } = cluster.metadata;
  const isRequested = requestsOf(cluster).some((one) => isSameRequest(one, request));
  if (request.action === "clone") return isRequested && annotations[ANNOTATION.initialised] !== "true";
  // A lost site may still come back, and must then be deposed.
  if (isRequested || annotations[ANNOTATION.tookOver] !== undefined) return true;
  const reverse = { action: request.action, cluster: qualifiedName(cluster) };
  return other !== undefined && requestsOf(other).some((one) => isSameRequest(one, reverse));
}

/** Whether an earlier release, for which `allowedNamespaces` was enough, already served this request. */
function predatesApprovals({ metadata, status }: MySQLCluster, request: Approval): boolean {
  if (status === undefined || status.access !== undefined) return false;
  return request.action === "clone"
    ? status.observedGeneration === metadata.generation
    : status.replicaOf?.source === request.cluster;
}

/** A cluster in a namespace that Porpoise does not manage counts as absent. */
async function readOther(kube: Ports["kube"], name: string): Promise<MySQLCluster | undefined> {
  const place = placeIn(name);
  try {
    return place && (await kube.get<MySQLCluster>(clusterRef(place)));
  } catch (error) {
    if (isRefusal(error)) return undefined;
    throw error;
  }
}
