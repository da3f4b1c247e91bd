/**
 * A cluster that was deleted, or stopped in another Kubernetes cluster, may have been replaced as the writer
 * without being told. This marks it before any pod starts; capabilities/sites/role.ts then establishes its role.
 */
import { accessDenial, qualifiedName } from "../../api/kinds/access";
import { depositionOf, formatDeposition, type Deposition } from "../../api/kinds/deposed";
import { ANNOTATION } from "../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { isByArchive, isFar, movesIn } from "../../api/kinds/outside";
import { formatWriterEpoch, minimumWriterEpochOf, takeoverOf } from "../../api/kinds/siteRole";
import { refOf, type KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { parseIds } from "./retainedSecrets";

const CLUSTERS = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND };

export const listClusterMetadata = (kube: Kube): Promise<KubeObject[]> =>
  kube.list({ ...CLUSTERS, metadataOnly: true });

/** The cluster's ID, followed by those that it had before recoveries. */
export const clusterIdsOf = ({ metadata: { annotations = {} } }: KubeObject): readonly string[] =>
  [ANNOTATION.clusterId, ANNOTATION.formerClusterIds].flatMap((key) => parseIds(annotations[key]));

/** Must succeed before the first status is written. Returns the stored object. */
export async function guardSiteRole(
  kube: Kube,
  cluster: MySQLCluster,
  { initialised }: { readonly initialised: boolean },
): Promise<MySQLCluster> {
  if (!initialised) return cluster;
  const { spec, status } = cluster;
  // Backup tools restore an object with its annotations, so only the missing status shows that it is new.
  const isRecreated = status?.clusterId === undefined;
  const isStoppedRemotely = spec.stopped === true && isFar(spec) && !isByArchive(spec);
  const hasPeer = spec.replicaOf !== undefined && !movesIn(spec);
  const annotations: Record<string, string> = {};
  if (hasPeer && (isRecreated || isStoppedRemotely) && minimumWriterEpochOf(cluster) !== Infinity)
    annotations[ANNOTATION.writerEpoch] = formatWriterEpoch(Infinity);
  const deposition = isRecreated ? await findMissedDeposition(kube, cluster) : undefined;
  if (deposition) annotations[ANNOTATION.deposed] = formatDeposition(deposition);
  if (Object.keys(annotations).length === 0) return cluster;
  return kube.patch<MySQLCluster>(refOf(cluster), { metadata: { annotations } });
}

/** This also covers a manifest from before the promotion, which has no `replicaOf`. */
async function findMissedDeposition(kube: Kube, cluster: MySQLCluster): Promise<Deposition | undefined> {
  let latest: Deposition | undefined;
  for (const listed of await listClusterMetadata(kube)) {
    const takeover = takeoverOf(listed);
    if (!takeover || !clusterIdsOf(cluster).includes(takeover.former)) continue;
    if (takeover.epoch <= ((latest ?? depositionOf(cluster))?.epoch ?? 0)) continue;
    const promoted = await kube.get<MySQLCluster>(refOf({ ...listed, ...CLUSTERS }));
    const [writer] = clusterIdsOf(listed);
    // Any tenant can create an object with this annotation, so it counts only with this cluster's consent.
    if (promoted && writer !== undefined && !accessDenial(promoted, "replicate", cluster))
      latest = { epoch: takeover.epoch, writer, by: qualifiedName(promoted) };
  }
  return latest;
}
