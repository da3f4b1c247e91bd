/** Finds the node of a store volume that only one node can mount at a time. */
import { buildStoreClaimLabel } from "../jobs/sameNode";
import type { ResolvedBackupStore } from "../jobs/stores";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { POD_TYPE, PVC_TYPE } from "../../core/cluster/objects";

/** The scheduler sets this annotation when it chooses the node on which to provision the volume. */
const SELECTED_NODE_ANNOTATION = "volume.kubernetes.io/selected-node";

/**
 * Returns the node that has the volume mounted, or else the node it was provisioned on, or undefined if any
 * node will do.
 */
export async function findStoreVolumeNode(
  kube: Pick<KubeClient, "get" | "list">,
  resolvedStore: ResolvedBackupStore,
  namespace: string,
): Promise<string | undefined> {
  const { singleNodeClaim: name } = resolvedStore;
  if (name === undefined) return undefined;
  const pods = await kube.list<Pod>({ ...POD_TYPE, namespace, labels: buildStoreClaimLabel(resolvedStore) });
  const user = pods.find(({ spec, status }) => spec?.nodeName !== undefined && status?.phase === "Running");
  if (user) return user.spec?.nodeName;
  const claim = await kube.get<KubeObject>({ ...PVC_TYPE, namespace, name });
  return claim?.metadata.annotations?.[SELECTED_NODE_ANNOTATION];
}
