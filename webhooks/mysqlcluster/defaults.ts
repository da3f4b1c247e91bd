/** The metadata that admission adds to a new MySQLCluster. All other defaults are in the schema. */
import { CLEANUP_FINALIZER, LABEL } from "../../api/kinds/labels";
import type { NamespacedMetadata } from "../../api/kinds/mysqlcluster";

type NewMetadata = Pick<NamespacedMetadata, "finalizers" | "labels"> & { readonly name?: string };

/**
 * Adds the finalizer and the cluster label. With generateName, the API server assigns the name after the
 * webhooks have run, so the controller adds the label instead.
 */
export function buildClusterMetadataDefaults({
  name,
  finalizers = [],
  labels = {},
}: NewMetadata): Pick<NamespacedMetadata, "finalizers" | "labels"> {
  return {
    finalizers: finalizers.includes(CLEANUP_FINALIZER) ? finalizers : [...finalizers, CLEANUP_FINALIZER],
    labels: name === undefined || name === "" ? labels : { ...labels, [LABEL.cluster]: name },
  };
}
