const all = (kind: string, verbs: readonly string[], why: string): Record<string, string> =>
  Object.fromEntries(verbs.map((verb) => [`${kind} ${verb}`, why]));
const KEPT = ["create", "delete", "get", "patch"];
const NO_OPERATOR = "asked of the Prometheus operator's kinds, which are not here";
const NO_SNAPSHOTS = "asked of the CSI driver's kinds for snapshots, which are not here";

/** Permissions that Porpoise needs although no request in the RBAC test uses them, with the reasons. */
export const HELD: Readonly<Record<string, string>> = {
  "porpoise.dev/mysqlclusters/finalizers update":
    "asked for by the admission plugin OwnerReferencesPermissionEnforcement, where it is on (OpenShift)",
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
      "asked for by the same plugin of whoever gives an object its owner back (restricted.test.ts)",
    ]),
  ),
  ...all(
    "porpoise.dev/mysqlusers",
    ["create", "delete", "get"],
    "a restore of single databases makes an account for itself, and there is none here",
  ),
  ...all("monitoring.coreos.com/podmonitors", KEPT, NO_OPERATOR),
  ...all("monitoring.coreos.com/prometheusrules", KEPT, NO_OPERATOR),
  ...all("snapshot.storage.k8s.io/volumesnapshotclasses", ["list"], NO_SNAPSHOTS),
  ...all("snapshot.storage.k8s.io/volumesnapshots", ["create", "delete", "get", "list"], NO_SNAPSHOTS),
  "porpoise.dev/mysqlreadpools get": "of a pool that scales by load, and there is none here",
  "porpoise.dev/mysqlreadpools/status patch": "the same",
  "pods/resize patch": "asked for where a kubelet says what a container has: there is none here",
  "batch/jobs list": "where no image has the programs: whether a Job still runs on a ConfigMap with them",
  "authorization.k8s.io/localsubjectaccessreviews create":
    "for a replica cluster or a clone in another namespace (access.test.ts)",
  "resourcequotas list": "before a volume grows",
  "events get": "an event that was told within the hour is counted up",
  "events list": "where Kubernetes makes no pod of a StatefulSet, nothing else says why",
  "pepr.dev/peprstores create": "whichever process is there first makes Pepr's store",
  "pepr.dev/peprstores get": "of Pepr's second store, which it makes when something is scheduled",
  "pepr.dev/peprstores patch": "Pepr writes its store when something is kept in it",
};
