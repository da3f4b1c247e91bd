/**
 * Decides whether a recorded approval still holds (docs/adr/0080-approvals-end-permanently.md). The controller
 * stores the same verdicts in the status, where they outlast the evidence. Pure.
 */
import { ANNOTATION } from "./labels";
import { getListedSince, listsNamespace, type NamespaceLists } from "./listedNamespaces";
import type { MySQLCluster } from "./mysqlcluster";

/** One direction of an approval that is in use. */
export interface AccessGrant {
  /** The cluster that gives access to its data, as "namespace/name". */
  readonly by: string;
  /** The result of `getListedSince` when the grant was recorded. */
  readonly listedSince?: string;
  readonly revoked?: boolean;
}

/** An entry of `status.access.approvals`, which only the controller writes. */
export interface AccessApproval {
  readonly action: "replicate" | "clone";
  /** The other cluster, as "namespace/name". */
  readonly cluster: string;
  /** The user who could edit both clusters. Absent if the relationship predates approvals. */
  readonly approvedBy?: string;
  /** Distinguishes a new approval from another record of the same one. Absent up to release 0.4.0. */
  readonly approvedAt?: string;
  /** The other cluster's ID when the approval was first used. */
  readonly clusterId?: string;
  readonly replaced?: boolean;
  readonly grants?: readonly AccessGrant[];
}

/** The fields of a requester or target that the decision reads. */
export interface AccessParty {
  readonly metadata: NamespaceLists["metadata"] & { readonly name?: string; readonly namespace?: string };
  readonly status?: object;
}

export interface AccessTarget extends AccessParty, Pick<NamespaceLists, "spec"> {}

export type ApprovalVerdict =
  | { readonly kind: "valid"; readonly approval: AccessApproval }
  /** `unidentified`: the target was re-created and has no cluster ID yet, so it may be unrelated. */
  | { readonly kind: "absent" | "revoked" | "unidentified" }
  | { readonly kind: "replaced"; readonly cluster: string };

export const formatQualifiedName = ({ metadata }: Pick<AccessParty, "metadata">): string =>
  `${metadata.namespace ?? ""}/${metadata.name ?? ""}`;

const getStatus = ({ status }: Pick<MySQLCluster, "status">): MySQLCluster["status"] => status;

/**
 * The cluster's ID, followed by those that it had before recoveries and in-place restores. The status stands in
 * for annotations that `kubectl replace` has dropped.
 */
export function listKnownClusterIds(cluster: AccessParty): string[] {
  const { annotations = {} } = cluster.metadata;
  const { clusterId, formerClusterIds = [] } = getStatus(cluster) ?? {};
  const former = annotations[ANNOTATION.formerClusterIds]?.split(",") ?? [];
  return [annotations[ANNOTATION.clusterId], clusterId, ...former, ...formerClusterIds].flatMap(
    (id) => id || [],
  );
}

/** Whether `other` is known to be neither the cluster that the approval was used with nor its successor. */
export function isApprovedClusterReplaced(
  { clusterId, replaced }: AccessApproval,
  other: AccessParty,
): boolean {
  const ids = listKnownClusterIds(other);
  return replaced === true || (clusterId !== undefined && ids.length > 0 && !ids.includes(clusterId));
}

/** A cluster that is re-created over its volumes has lost its listing times, which proves no interruption. */
export function isGrantRevoked(grant: AccessGrant, grantor: AccessTarget, namespace: string): boolean {
  if (grant.revoked === true || !listsNamespace(grantor, namespace)) return true;
  const listedSince = getListedSince(grantor, namespace);
  return listedSince !== undefined && listedSince !== grant.listedSince;
}

/** An approval to replicate covers both directions, whichever cluster records it. One to clone does not. */
export function evaluateApprovals(
  requester: AccessParty,
  action: string,
  target: AccessTarget,
): ApprovalVerdict {
  const evaluateRecords = (holder: AccessParty, other: AccessParty) =>
    (getStatus(holder)?.access?.approvals ?? [])
      .filter((one) => one.action === action && one.cluster === formatQualifiedName(other))
      .map((approval) => ({ approval, verdict: evaluateRecord(approval, other, { requester, target }) }));
  const records = [
    ...evaluateRecords(requester, target),
    ...(action === "replicate" ? evaluateRecords(target, requester) : []),
  ];
  const ended = records.filter(({ verdict }) => verdict.kind !== "valid");
  // Both clusters may record the same approval, and one of them may not have noticed its end yet.
  const valid = records.find(({ approval }) =>
    ended.every((one) => one.approval.approvedAt !== approval.approvedAt),
  );
  return (valid ?? ended[0])?.verdict ?? { kind: "absent" };
}

function evaluateRecord(
  approval: AccessApproval,
  other: AccessParty,
  { requester, target }: { readonly requester: AccessParty; readonly target: AccessTarget },
): ApprovalVerdict {
  if (isApprovedClusterReplaced(approval, other)) return { kind: "replaced", cluster: approval.cluster };
  const grant = approval.grants?.find(({ by }) => by === formatQualifiedName(target));
  if (grant && isGrantRevoked(grant, target, requester.metadata.namespace ?? "")) return { kind: "revoked" };
  // Only admission sees a requester without an ID. The controller assigns one before it hands anything out.
  if (approval.clusterId !== undefined && listKnownClusterIds(target).length === 0)
    return { kind: "unidentified" };
  return { kind: "valid", approval };
}
