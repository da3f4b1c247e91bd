/** Annotations of a MySQLCluster that users cannot write. The controller's updates bypass the webhooks. */
import type { AccessApproval } from "../../api/kinds/access";
import {
  isSameAccessRequest,
  listAddedClusterSources,
  listCrossNamespaceSources,
  type CrossNamespaceSource,
} from "../../api/kinds/clusterSources";
import { ANNOTATION } from "../../api/kinds/labels";
import { formatListingTimes } from "../../api/kinds/listedNamespaces";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { readSignedApprovals, signApprovals } from "../../api/wire/signedApprovals";
import type { AdmissionReader, UserInfo } from "../common/reader";
import { findAllowedMemoryLimit } from "./memoryLimit";

/** These decide which of two clusters may write. */
const SITE_ROLE = [ANNOTATION.deposed, ANNOTATION.forcedPromotion, ANNOTATION.writerEpoch];

/** A new object may carry them: a deposed cluster that is restored from a backup of its object stays deposed. */
export function validateWriterRoleAnnotations(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
): ValidationProblem[] {
  if (previous === undefined) return [];
  return SITE_ROLE.filter(
    (key) => next.metadata.annotations?.[key] !== previous.metadata.annotations?.[key],
  ).map((key) =>
    rejectField(["metadata", "annotations", key], "only the controller may change it", {
      remedy: "Leave it out, and use a promote operation to change the writer.",
    }),
  );
}

/** Only a change of the value counts, so a manifest that is applied repeatedly approves nothing. */
function requestsRenewal(next: MySQLCluster, previous: MySQLCluster | undefined): boolean {
  const value = next.metadata.annotations?.[ANNOTATION.renewApproval];
  return (
    previous !== undefined &&
    value !== undefined &&
    value !== previous.metadata.annotations?.[ANNOTATION.renewApproval]
  );
}

/** A completed clone needs no approval. */
const listRenewableSources = (cluster: MySQLCluster): CrossNamespaceSource[] =>
  listCrossNamespaceSources(cluster).filter(
    ({ action }) => action !== "clone" || cluster.metadata.annotations?.[ANNOTATION.initialised] !== "true",
  );

/** Rejects a request for a new approval that would have no effect. */
export function validateApprovalRenewal(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  { approvalKey }: Pick<AdmissionReader, "approvalKey">,
): ValidationProblem[] {
  if (!requestsRenewal(next, previous)) return [];
  const path = ["metadata", "annotations", ANNOTATION.renewApproval];
  const sources = listRenewableSources(next);
  if (sources.length === 0)
    return [
      rejectField(path, "this cluster has no source in another namespace", {
        remedy: "Annotate the replica cluster or the unfinished clone instead.",
      }),
    ];
  const approvals = readSignedApprovals(next, approvalKey);
  return sources
    .filter((source) => !approvals.some((approval) => isSameAccessRequest(approval, source)))
    .map(({ cluster }) =>
      rejectField(path, `could not confirm that you may edit ${cluster}`, {
        remedy: `Try again as a user who may patch ${cluster}.`,
      }),
    );
}

/**
 * Returns the annotations to store. Protected ones that the request omits are kept, so `kubectl replace` works,
 * and an approval that the user submits is discarded.
 */
export async function protectAnnotations(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  user: UserInfo,
  reader: AdmissionReader,
): Promise<Record<string, string>> {
  const annotations: Record<string, string> = { ...next.metadata.annotations };
  delete annotations[ANNOTATION.approval];
  for (const key of [...SITE_ROLE, ANNOTATION.approval]) {
    const stored = previous?.metadata.annotations?.[key];
    if (stored !== undefined) annotations[key] ??= stored;
  }
  delete annotations[ANNOTATION.listedSince];
  const listingTimes = previous && formatListingTimes(next, previous, new Date());
  if (listingTimes !== undefined) annotations[ANNOTATION.listedSince] = listingTimes;
  const memoryLimit = findAllowedMemoryLimit(next, previous);
  if (memoryLimit !== undefined) annotations[ANNOTATION.allowedMemoryLimit] = memoryLimit;
  const approvals = await reviewApprovals(next, previous, user, reader);
  if (approvals.length > 0 && reader.approvalKey)
    annotations[ANNOTATION.approval] = signApprovals(next, approvals, reader.approvalKey);
  return annotations;
}

/** Only the author of a reference or a renewal approves: an administrator who edits a label has approved nothing. */
async function reviewApprovals(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  user: UserInfo,
  reader: AdmissionReader,
): Promise<AccessApproval[]> {
  // The schema has not been checked yet, so the spec may be missing.
  const requester = { ...next, spec: { ...next.spec } };
  const sources = requestsRenewal(next, previous)
    ? listRenewableSources(requester)
    : listAddedClusterSources(requester, previous);
  const author = { approvedBy: (user.username ?? "").slice(0, 256), approvedAt: new Date().toISOString() };
  const approvals: AccessApproval[] = [];
  for (const { action, cluster, namespace, name } of sources)
    if ((await reader.mayEditCluster?.(user, namespace, name)) === true)
      approvals.push({ action, cluster, ...author });
  return approvals;
}
