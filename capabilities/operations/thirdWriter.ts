/**
 * A forced promotion deposes only the promoted cluster's source. If the source has already passed the writer
 * role to another of its replica clusters, the promotion would create a second writer.
 */
import { accessDenial, qualifiedName } from "../../api/kinds/access";
import { depositionOf } from "../../api/kinds/deposed";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { takeoverOf } from "../../api/kinds/siteRole";
import type { KubeObject } from "../../kube/objects";
import { clusterIdsOf, listClusterMetadata } from "../cluster/siteRole";
import type { Context } from "../run/context";
import { placeNamed } from "../run/otherSite";
import type { OtherNow } from "./lostSite";

/** Returns the refusal as complete sentences, or undefined if no third cluster is known to be the writer. */
export async function findThirdWriter(context: Context, other: OtherNow): Promise<string | undefined> {
  const { cluster, kube, members } = context;
  const { writer, successor } = members.leader?.site ?? {};
  const named = writerNamedBySource(cluster, other, successor);
  if (named !== undefined) return refusal(named, "it and this cluster's source");
  if (other.cluster || writer === undefined) return undefined;
  // An annotation in a namespace that this cluster does not allow must not be able to block its recovery.
  const isRival = (one: KubeObject): boolean =>
    (successor !== undefined && clusterIdsOf(one).includes(successor)) ||
    (takeoverOf(one)?.former === writer && !accessDenial(one, "reference", cluster));
  const rival = (await listClusterMetadata(kube)).find(
    (one) => qualifiedName(one) !== qualifiedName(cluster) && isRival(one),
  );
  return rival && refusal(qualifiedName(rival), "it");
}

function writerNamedBySource(
  own: MySQLCluster,
  { cluster: source, answers, far }: OtherNow,
  successor: string | undefined,
): string | undefined {
  if (!source) return far?.status === undefined ? undefined : successor;
  const followed = placeNamed(source, source.spec.replicaOf);
  const named = [
    depositionOf(source)?.by,
    followed && qualifiedName({ metadata: followed }),
    ...answers.map(({ site }) => site?.writer),
    successor,
  ];
  const pair = [qualifiedName(own), ...clusterIdsOf(own), ...clusterIdsOf(source)];
  return named.find((writer) => writer !== undefined && !pair.includes(writer));
}

const refusal = (writer: string, toDelete: string): string =>
  `The writer role has passed to cluster ${writer}, so this promotion would create a second writer. Send clients to that cluster. If it is lost too, delete ${toDelete}, then promote again.`;
