/** The metadata that admission adds to a new MySQLCluster. All other defaults are in the schema. */
import { FINALIZER, LABEL } from "../../api/kinds/labels";
import type { ObjectMeta } from "../../api/kinds/mysqlcluster";

type NewMetadata = Pick<ObjectMeta, "finalizers" | "labels"> & { readonly name?: string };

/**
 * Adds the finalizer and the cluster label. With generateName, the API server assigns the name after the
 * webhooks have run, so the controller adds the label instead.
 */
export function metadataDefaults({
  name,
  finalizers = [],
  labels = {},
}: NewMetadata): Pick<ObjectMeta, "finalizers" | "labels"> {
  return {
    finalizers: finalizers.includes(FINALIZER) ? finalizers : [...finalizers, FINALIZER],
    labels: name === undefined || name === "" ? labels : { ...labels, [LABEL.cluster]: name },
  };
}
