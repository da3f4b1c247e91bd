/**
 * Determines whether a replica cluster's source is really lost, and which data a forced promotion may lose.
 */
import { findAccessDenial, formatQualifiedName } from "../../api/kinds/access";
import { listDeclaredMembers } from "../../api/kinds/members";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { countGtids, parseGtidSet, subtractGtidSet } from "../../api/mysql/gtid";
import { parseRemoteSourceName } from "../../api/kinds/externalSource";
import { isReadOnlyPrimary, SITE_PHASE, WRITER_ACTION, type WriterRoleResponse } from "../../api/wire/site";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { formatCount } from "../../utils/formatCount";
import { listWritablePrimaries } from "../core/cluster/members/leadership";
import { listClusterIds } from "../core/cluster/lifecycle/siteRole";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  abbreviateGtidSet,
  isReplicaPhase,
  resolvePeerAgent,
  buildClusterRef,
  createOwnPrimaryClient,
  type NamespacedClusterName,
} from "../core/lookups/siteClients";

export interface SourceClusterState {
  /** Absent if the source was deleted or is in another Kubernetes cluster. */
  readonly cluster?: MySQLCluster;
  /** The current status of the source's members that responded. */
  readonly memberStatuses: readonly MemberStatus[];
  /** Set for a source in another Kubernetes cluster. Empty if its primary did not respond. */
  readonly remoteResponse?: Partial<WriterRoleResponse>;
}

export async function probeRemoteSourceCluster(
  context: ReconcileContext,
  leader: MemberStatus | undefined,
): Promise<SourceClusterState> {
  const { name, intent } = context.observed.sourceCluster ?? {};
  if (!parseRemoteSourceName(name)) return { memberStatuses: [] };
  const own = intent?.isFar === true && leader ? createOwnPrimaryClient(context, leader.name) : undefined;
  const response = await own
    ?.order({ do: WRITER_ACTION.awaitRemote, gtids: "", forMs: 0 })
    .catch(() => undefined);
  return { memberStatuses: [], remoteResponse: response ?? {} };
}

/**
 * Queries the agents directly, because the source's status may be stale. No agent is contacted unless the
 * source trusts this namespace.
 */
export async function probeLocalSourceCluster(
  context: ReconcileContext,
  sourceRef: NamespacedClusterName,
): Promise<SourceClusterState> {
  const cluster = await context.kube.get<MySQLCluster>(buildClusterRef(sourceRef));
  if (!cluster) return { memberStatuses: [] };
  if (findAccessDenial(context.cluster, "replicate", cluster)) return { cluster, memberStatuses: [] };
  const fetchStatus = async (name: string): Promise<MemberStatus[]> => {
    const agent = await resolvePeerAgent(context, sourceRef, name);
    return agent
      ? context.agents.status(...agent).then(
          (status) => [status],
          () => [],
        )
      : [];
  };
  const statuses = await Promise.all(listDeclaredMembers(cluster).map(({ name }) => fetchStatus(name)));
  return { cluster, memberStatuses: statuses.flat() };
}

/**
 * Returns why a forced promotion is rejected, as complete sentences, or undefined if it may proceed. `writer`
 * is the ID of the cluster that this one replicates from. Pure.
 */
export function findForcedPromotionRejection(
  { cluster, memberStatuses, remoteResponse }: SourceClusterState,
  { localCluster, writer }: { readonly localCluster: MySQLCluster; readonly writer: string },
): string | undefined {
  if (!cluster) return findRemoteRejection(remoteResponse);
  const sourceName = formatQualifiedName(cluster);
  const denial = findAccessDenial(localCluster, "replicate", cluster);
  if (denial) return `${denial.cause}, so it could not be made read-only. ${denial.remedy}`;
  if (!listClusterIds(cluster).includes(writer))
    return `This cluster's data comes from cluster ID ${writer}, but ${sourceName} has a different ID. Set spec.replicaOf to the original source, or delete ${sourceName}.`;
  const [primary] = listWritablePrimaries(memberStatuses);
  const phase = primary?.site?.phase ?? SITE_PHASE.writer;
  return primary === undefined || isReplicaPhase(phase) || phase === SITE_PHASE.unconfirmed
    ? undefined
    : `${sourceName} is reachable, and its primary ${primary.name} ${isReadOnlyPrimary(primary) ? "is running" : "accepts writes"}. Use a planned promotion, which loses no data, or stop ${sourceName} first.`;
}

const findRemoteRejection = (response: SourceClusterState["remoteResponse"]): string | undefined =>
  response?.status?.phase === SITE_PHASE.writer
    ? "The source cluster is reachable and accepts writes. Use a planned promotion, which loses no data, or stop the source first."
    : undefined;

/**
 * Describes the transactions that this cluster is missing, and what happens to them if the source comes back.
 * Pure.
 */
export function describePossibleDataLoss(
  own: MemberStatus,
  { cluster, memberStatuses, remoteResponse }: SourceClusterState,
  now: Date,
): string {
  const { hasUntil, missingGtids } = own.site ?? {};
  const seconds = Math.max(0, Math.round((now.getTime() - Date.parse(hasUntil ?? "")) / 1_000));
  const since =
    hasUntil === undefined
      ? "any transactions that the source committed after the last one that was replicated, whose time is unknown."
      : `any transactions that the source committed after ${hasUntil} (${seconds} s ago).`;
  const sourceGtids = [...memberStatuses, ...(cluster?.status?.members ?? [])].map(
    ({ executed = "" }) => executed,
  );
  const missing = subtractGtidSet(
    parseGtidSet([...sourceGtids, remoteResponse?.gtids, missingGtids].join(",")),
    parseGtidSet(own.executed ?? ""),
  );
  const known =
    missing.size === 0
      ? ""
      : ` Known to be missing: ${formatCount(countGtids(missing), "transaction")} (${abbreviateGtidSet(missing)}).`;
  return `${since}${known}${describeApplierError(own)}${(cluster ?? remoteResponse) ? REJOIN_NOTICE : ""}${remoteResponse ? SPLIT_BRAIN_WARNING : ""}`;
}

const describeApplierError = ({ site }: MemberStatus): string =>
  site?.hasApplierError === true ? ` Replication stopped because ${site.problem}.` : "";

const REJOIN_NOTICE =
  " If the source comes back, it saves those transactions to a file and rolls them back. If they contain more than row changes, it clones this cluster instead.";
const SPLIT_BRAIN_WARNING =
  " The source may accept writes until its replication link reaches this cluster, so keep clients away from it.";
