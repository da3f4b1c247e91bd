/** Detects an emptyDir cluster that reuses the name of a deleted cluster whose volumes were retained. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { hasClusterId } from "./identity";
import { listInstancesWithVolumes } from "./retainedSecrets";

/**
 * Returns the reason for rejecting the cluster, if any. It would take over the Secrets of the retained
 * volumes and overwrite the cluster ID stored there.
 */
export async function findRetainedVolumeConflict(
  kube: Pick<KubeClient, "list">,
  cluster: MySQLCluster,
): Promise<string | undefined> {
  const { name, namespace } = cluster.metadata;
  if (!usesEphemeralStorage(cluster.spec) || hasClusterId(cluster)) return undefined;
  const claims = await kube.list<KubeObject>({ apiVersion: "v1", kind: "PersistentVolumeClaim", namespace });
  const found = listInstancesWithVolumes(name, claims).map((instance) => resourceNames.dataVolume(instance));
  if (found.length === 0) return undefined;
  const what = `spec.storage.emptyDir: volumes of a previous cluster named ${name} still exist`;
  return `${what}: ${found.join(", ")}. Choose another name, or delete the volumes.`;
}
