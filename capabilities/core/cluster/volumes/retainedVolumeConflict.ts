/** Detects a cluster that must not use the retained volumes of a deleted cluster with the same name. */
import { isMigrationCheck } from "../../../../api/kinds/bootstrap";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../../api/kinds/names";
import { usesEphemeralStorage } from "../../../../api/kinds/ephemeralStorage";
import type { KubeObject } from "../../../../lib/kube/objects";
import type { KubeClient } from "../../../../lib/kube/port";
import { hasClusterId } from "../lifecycle/identity";
import { listInstancesWithVolumes } from "../secrets/retainedSecrets";
import { FILL_IN_PROGRESS } from "./dataClaim";

/**
 * Returns the reason for rejecting the cluster, if any. An emptyDir cluster would take over the Secrets of
 * the retained volumes and overwrite the cluster ID stored there. A migration check, which the production
 * policy does not apply to, would start the previous cluster instead of checking anything.
 */
export async function findRetainedVolumeConflict(
  kube: Pick<KubeClient, "list">,
  cluster: MySQLCluster,
): Promise<string | undefined> {
  const { name, namespace } = cluster.metadata;
  const isEphemeral = usesEphemeralStorage(cluster.spec);
  if (!(isEphemeral || isMigrationCheck(cluster)) || hasClusterId(cluster)) return undefined;
  const all = await kube.list<KubeObject>({ apiVersion: "v1", kind: "PersistentVolumeClaim", namespace });
  // An earlier check leaves a volume that was never filled.
  const claims = all.filter(
    ({ metadata }) => isEphemeral || metadata.annotations?.[ANNOTATION.restored] !== FILL_IN_PROGRESS,
  );
  const found = listInstancesWithVolumes(name, claims).map((instance) => resourceNames.dataVolume(instance));
  if (found.length === 0) return undefined;
  const field = isEphemeral ? "spec.storage.emptyDir" : "checkOnly";
  const what = `${field}: volumes of a previous cluster named ${name} still exist`;
  return `${what}: ${found.join(", ")}. Choose another name, or delete the volumes.`;
}
