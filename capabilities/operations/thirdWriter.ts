/**
 * A forced promotion deposes only the promoted cluster's source. If the source has already passed the writer
 * role to another of its replica clusters, the promotion would create a second writer.
 */
import { findAccessDenial, formatQualifiedName } from "../../api/kinds/access";
import { readForcedDemotion } from "../../api/kinds/deposed";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { readForcedTakeover } from "../../api/kinds/siteRole";
import type { KubeObject } from "../../lib/kube/objects";
import { listClusterIds, listClusterMetadata } from "../core/cluster/lifecycle/siteRole";
import type { ReconcileContext } from "../core/reconciler/context";
import { resolveClusterReference } from "../core/lookups/sourceCluster";
import type { SourceClusterState } from "./lostSite";

/** Returns the refusal as complete sentences, or undefined if no third cluster is known to be the writer. */
export async function findCompetingWriter(
  context: ReconcileContext,
  other: SourceClusterState,
): Promise<string | undefined> {
  const { cluster, kube, members } = context;
  const { writer, successor } = members.leader?.site ?? {};
  const named = findWriterNamedBySource(cluster, other, successor);
  if (named !== undefined) return formatRejection(named, "it and this cluster's source");
  if (other.cluster || writer === undefined) return undefined;
  // An annotation in a namespace that this cluster does not allow must not be able to block its recovery.
  const isRival = (one: KubeObject): boolean =>
    (successor !== undefined && listClusterIds(one).includes(successor)) ||
    (readForcedTakeover(one)?.formerWriterId === writer && !findAccessDenial(one, "reference", cluster));
  const competingWriter = (await listClusterMetadata(kube)).find(
    (one) => formatQualifiedName(one) !== formatQualifiedName(cluster) && isRival(one),
  );
  return competingWriter && formatRejection(formatQualifiedName(competingWriter), "it");
}

function findWriterNamedBySource(
  localCluster: MySQLCluster,
  { cluster: source, memberStatuses, remoteResponse }: SourceClusterState,
  successor: string | undefined,
): string | undefined {
  if (!source) return remoteResponse?.status === undefined ? undefined : successor;
  const followed = resolveClusterReference(source, source.spec.replicaOf);
  const named = [
    readForcedDemotion(source)?.writerName,
    followed && formatQualifiedName({ metadata: followed }),
    ...memberStatuses.map(({ site }) => site?.writer),
    successor,
  ];
  const pair = [
    formatQualifiedName(localCluster),
    ...listClusterIds(localCluster),
    ...listClusterIds(source),
  ];
  return named.find((writer) => writer !== undefined && !pair.includes(writer));
}

const formatRejection = (writer: string, toDelete: string): string =>
  `The writer role has passed to cluster ${writer}, so this promotion would create a second writer. Send clients to that cluster. If it is lost too, delete ${toDelete}, then promote again.`;
