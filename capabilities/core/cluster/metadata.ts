import { buildClusterLabels } from "../../../api/kinds/labels";
import { buildClusterOwnerReference, type KubernetesMetadata } from "../../../lib/kube/objects";

/** Builds the metadata of an object that belongs to one of the cluster's components and is deleted with it. */
export const buildOwnedMetadata = (
  cluster: { readonly metadata: KubernetesMetadata },
  name: string,
  component: string,
): KubernetesMetadata => ({
  name,
  namespace: cluster.metadata.namespace,
  labels: buildClusterLabels(cluster.metadata.name, component),
  ownerReferences: [buildClusterOwnerReference(cluster)],
});
