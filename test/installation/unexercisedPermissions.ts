const justifyVerbs = (kind: string, verbs: readonly string[], reason: string): Record<string, string> =>
  Object.fromEntries(verbs.map((verb) => [`${kind} ${verb}`, reason]));
const MANAGE_VERBS = ["create", "delete", "get", "patch"];
const NO_OPERATOR = "needed with the Prometheus Operator's CRDs, which the test does not install";
const NO_SNAPSHOTS = "needed with the CSI snapshot CRDs, which the test does not install";

/** Permissions that Porpoise needs although no request in the RBAC test uses them, with the reasons. */
export const UNEXERCISED_PERMISSIONS: Readonly<Record<string, string>> = {
  "porpoise.dev/mysqlclusters/finalizers update":
    "required where OwnerReferencesPermissionEnforcement is enabled, as on OpenShift",
  ...Object.fromEntries(
    [
      ...[
        "configmaps",
        "serviceaccounts",
        "policy/poddisruptionbudgets",
        "networking.k8s.io/networkpolicies",
      ],
      ...["rbac.authorization.k8s.io/roles", "rbac.authorization.k8s.io/rolebindings"],
    ].map((kind) => [
      `${kind} delete`,
      "required by OwnerReferencesPermissionEnforcement to restore an owner reference",
    ]),
  ),
  ...Object.fromEntries(
    [
      "networking.k8s.io/networkpolicies",
      "policy/poddisruptionbudgets",
      "rbac.authorization.k8s.io/roles",
      "rbac.authorization.k8s.io/rolebindings",
    ].map((kind) => [
      `${kind} get`,
      "checks the owner if the name is taken, or before the object is added to an existing cluster",
    ]),
  ),
  ...justifyVerbs(
    "porpoise.dev/mysqlusers",
    ["create", "delete", "get"],
    "a restore of individual databases creates a temporary account",
  ),
  ...justifyVerbs("monitoring.coreos.com/podmonitors", MANAGE_VERBS, NO_OPERATOR),
  ...justifyVerbs("monitoring.coreos.com/prometheusrules", MANAGE_VERBS, NO_OPERATOR),
  ...justifyVerbs("snapshot.storage.k8s.io/volumesnapshotclasses", ["list"], NO_SNAPSHOTS),
  ...justifyVerbs(
    "snapshot.storage.k8s.io/volumesnapshots",
    ["create", "delete", "get", "list"],
    NO_SNAPSHOTS,
  ),
  ...justifyVerbs("apps/daemonsets", MANAGE_VERBS, "needed for proxies that run on every node"),
  "porpoise.dev/mysqloperations create": "needed when the controller replaces a member automatically",
  "porpoise.dev/mysqlreadpools get": "needed for autoscaled pools",
  "porpoise.dev/mysqlreadpools/status patch": "needed for autoscaled pools",
  "pods/resize patch": "in-place resizing needs a kubelet, which the test does not run",
  "pods create": "preflight checks apply only to scheduled pods, and the test has no nodes",
  "nodes list": "needed for preflight checks",
  "persistentvolumes get": "needed for preflight checks",
  "persistentvolumeclaims get":
    "admission checks where the volumes of a restore from a volume store can attach",
  "porpoise.dev/mysqlrestores create": "needed when a former writer rejoins by cloning the promoted cluster",
  "batch/jobs patch": "extends the deadline of a Job that has made progress for an hour",
  "batch/jobs list": "checks whether a Job still uses a bundle ConfigMap",
  "authorization.k8s.io/localsubjectaccessreviews create":
    "needed for a replica cluster or a clone in another namespace",
  "porpoise.dev/mysqlclusters list": "admission lists them only when a cluster no longer allows a namespace",
  "configmaps get": "admission reads the request history only for objects from a GitOps tool",
  "services get": "admission reads a Service only for a user of the binlog Service",
  "resourcequotas list": "checked before a volume is expanded",
  "events get": "increments the count of an event that recurs within an hour",
  "events list": "only events explain why a StatefulSet cannot create its pod",
  "pepr.dev/peprstores create": "whichever process starts first creates Pepr's store",
  "pepr.dev/peprstores get": "Pepr reads a second store if a module has scheduled tasks",
  "pepr.dev/peprstores patch": "Pepr writes its store when a module saves a value in it",
};
