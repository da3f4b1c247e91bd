/** Detects an emptyDir cluster that reuses the name of a deleted cluster whose volumes were retained. */
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { isInPods } from "../../api/kinds/podData";
import type { KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { knowsItself } from "./identity";
import { volumesOf } from "./retainedSecrets";

/**
 * Returns the reason for rejecting the cluster, if any. It would take over the Secrets of the retained
 * volumes and overwrite the cluster ID stored there.
 */
export async function formerVolumes(
  kube: Pick<Kube, "list">,
  cluster: MySQLCluster,
): Promise<string | undefined> {
  const { name, namespace } = cluster.metadata;
  if (!isInPods(cluster.spec) || knowsItself(cluster)) return undefined;
  const claims = await kube.list<KubeObject>({ apiVersion: "v1", kind: "PersistentVolumeClaim", namespace });
  const found = volumesOf(name, claims).map((instance) => names.dataVolume(instance));
  if (found.length === 0) return undefined;
  const what = `spec.storage.emptyDir: volumes of a previous cluster named ${name} still exist`;
  return `${what}: ${found.join(", ")}. Choose another name, or delete the volumes.`;
}
