/** Annotations of a MySQLCluster that users cannot write. The controller's updates bypass the webhooks. */
import type { AccessApproval } from "../../api/kinds/access";
import { listAddedClusterSources } from "../../api/kinds/clusterSources";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { signApprovals } from "../../api/wire/signedApprovals";
import type { AdmissionReader, UserInfo } from "../common/reader";
import { findAllowedMemoryLimit } from "./memoryLimit";

/** These decide which of two clusters may write. */
const SITE_ROLE = [ANNOTATION.deposed, ANNOTATION.tookOver, ANNOTATION.writerEpoch];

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
  const memoryLimit = findAllowedMemoryLimit(next, previous);
  if (memoryLimit !== undefined) annotations[ANNOTATION.allowedMemoryLimit] = memoryLimit;
  // Only the author of a reference can approve it: an administrator who edits a label has approved nothing.
  // The schema has not been checked yet, so the spec may be missing.
  const approvals: AccessApproval[] = [];
  for (const { action, cluster, namespace, name } of listAddedClusterSources(
    { ...next, spec: { ...next.spec } },
    previous,
  ))
    if ((await reader.mayEditCluster?.(user, namespace, name)) === true)
      approvals.push({ action, cluster, approvedBy: (user.username ?? "").slice(0, 256) });
  if (approvals.length > 0 && reader.approvalKey)
    annotations[ANNOTATION.approval] = signApprovals(next, approvals, reader.approvalKey);
  return annotations;
}
