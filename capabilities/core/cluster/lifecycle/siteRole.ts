/**
 * A cluster that was deleted, or stopped in another Kubernetes cluster, may have been replaced as the writer
 * without being told. This marks it before any pod starts; capabilities/failover/sites/role.ts then establishes its role.
 */
import { findAccessDenial, formatQualifiedName } from "../../../../api/kinds/access";
import { readForcedDemotion, formatForcedDemotion, type ForcedDemotion } from "../../../../api/kinds/deposed";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../../api/kinds/names";
import {
  replicatesFromArchive,
  replicatesFromRemoteCluster,
  replicatesFromExternalServer,
} from "../../../../api/kinds/externalSource";
import {
  formatWriterEpoch,
  readMinimumWriterEpoch,
  readForcedTakeover,
} from "../../../../api/kinds/siteRole";
import { toObjectRef, type KubeObject } from "../../../../lib/kube/objects";
import type { KubeClient } from "../../../../lib/kube/port";
import { parseClusterIds } from "../secrets/retainedSecrets";

const CLUSTERS = { apiVersion: API_VERSION, kind: MYSQLCLUSTER_KIND };

export const listClusterMetadata = (kube: KubeClient): Promise<KubeObject[]> =>
  kube.list({ ...CLUSTERS, metadataOnly: true });

/** The cluster's ID, followed by those that it had before recoveries. */
export const listClusterIds = ({ metadata: { annotations = {} } }: KubeObject): readonly string[] =>
  [ANNOTATION.clusterId, ANNOTATION.formerClusterIds].flatMap((key) => parseClusterIds(annotations[key]));

/** Must succeed before the first status is written. Returns the stored object. */
export async function guardSiteRole(
  kube: KubeClient,
  cluster: MySQLCluster,
  { initialised }: { readonly initialised: boolean },
): Promise<MySQLCluster> {
  if (!initialised) return cluster;
  const { spec, status } = cluster;
  // Backup tools restore an object with its annotations, so only the missing status shows that it is new.
  const isRecreated = status?.clusterId === undefined;
  const isStoppedRemotely =
    spec.stopped === true && replicatesFromRemoteCluster(spec) && !replicatesFromArchive(spec);
  const hasPeer = spec.replicaOf !== undefined && !replicatesFromExternalServer(spec);
  const annotations: Record<string, string> = {};
  if (hasPeer && (isRecreated || isStoppedRemotely) && readMinimumWriterEpoch(cluster) !== Infinity)
    annotations[ANNOTATION.writerEpoch] = formatWriterEpoch(Infinity);
  const deposition = isRecreated ? await findMissedDeposition(kube, cluster) : undefined;
  if (deposition) annotations[ANNOTATION.deposed] = formatForcedDemotion(deposition);
  if (Object.keys(annotations).length === 0) return cluster;
  return kube.patch<MySQLCluster>(toObjectRef(cluster), { metadata: { annotations } });
}

/** This also covers a manifest from before the promotion, which has no `replicaOf`. */
async function findMissedDeposition(
  kube: KubeClient,
  cluster: MySQLCluster,
): Promise<ForcedDemotion | undefined> {
  let latest: ForcedDemotion | undefined;
  for (const listed of await listClusterMetadata(kube)) {
    const takeover = readForcedTakeover(listed);
    if (!takeover || !listClusterIds(cluster).includes(takeover.formerWriterId)) continue;
    if (takeover.epoch <= ((latest ?? readForcedDemotion(cluster))?.epoch ?? 0)) continue;
    const promoted = await kube.get<MySQLCluster>(toObjectRef({ ...listed, ...CLUSTERS }));
    const [writer] = listClusterIds(listed);
    // Any tenant can create an object with this annotation, so it counts only with this cluster's consent.
    if (promoted && writer !== undefined && !findAccessDenial(promoted, "replicate", cluster))
      latest = { epoch: takeover.epoch, writer, writerName: formatQualifiedName(promoted) };
  }
  return latest;
}
