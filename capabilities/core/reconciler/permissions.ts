import { MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { RbacPermission } from "../../../api/kinds/permissions";

const CLUSTERS = { apiVersion: API_VERSION, kinds: [MYSQLCLUSTER_KIND] } as const;

export const MYSQLCLUSTER_PERMISSIONS: readonly RbacPermission[] = [
  {
    ...CLUSTERS,
    verbs: ["get", "list", "watch", "patch"],
    reason:
      "reconciles clusters, and patches the finalizer, the cluster ID, the initialised annotation, and `spec.stopped` for stop and start operations",
  },
  { ...CLUSTERS, subresource: "status", verbs: ["patch"], reason: "reports the status of clusters" },
  {
    ...CLUSTERS,
    subresource: "finalizers",
    verbs: ["update"],
    reason:
      "sets owner references on the objects that it creates. Required only with OwnerReferencesPermissionEnforcement, as on OpenShift",
  },
];
