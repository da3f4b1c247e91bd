/** The permissions on MySQLClusters that every reconcile needs. */
import { MYSQLCLUSTER_KIND } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import type { Right } from "../../api/kinds/rights";

const CLUSTERS = { apiVersion: API_VERSION, kinds: [MYSQLCLUSTER_KIND] } as const;

export const CLUSTER_RIGHTS: readonly Right[] = [
  {
    ...CLUSTERS,
    verbs: ["get", "list", "watch", "patch"],
    why: "reconciles them; patches the finalizer, the cluster id, the note that data exists, and `spec.stopped` for the operations stop and start",
  },
  { ...CLUSTERS, part: "status", verbs: ["patch"], why: "reports their state" },
  {
    ...CLUSTERS,
    part: "finalizers",
    verbs: ["update"],
    why: "owns the objects that it creates for them; only OpenShift and others with OwnerReferencesPermissionEnforcement ask for this",
  },
];
