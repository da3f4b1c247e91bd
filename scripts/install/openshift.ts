/** What OpenShift asks for beside Kubernetes' own rights. Pure. */
import { MODULE, NAMESPACE, OPENSHIFT, WATCHER, type Manifest } from "./manifest";

const GROUP = "rbac.authorization.k8s.io";

/**
 * Our pods have a fixed user that is not root. OpenShift's default takes only users of a range that it chose
 * for the namespace; `nonroot-v2` takes any but root, and is otherwise as strict.
 */
export const openshiftRights: Manifest = {
  apiVersion: `${GROUP}/v1`,
  kind: "RoleBinding",
  metadata: { name: OPENSHIFT, namespace: NAMESPACE },
  roleRef: { apiGroup: GROUP, kind: "ClusterRole", name: "system:openshift:scc:nonroot-v2" },
  subjects: [MODULE, WATCHER].map((name) => ({ kind: "ServiceAccount", name, namespace: NAMESPACE })),
};

/** The same permission for all service accounts of a namespace that runs MySQL clusters. */
export const buildNonRootBinding = (namespace: string): Manifest => ({
  ...openshiftRights,
  metadata: { name: OPENSHIFT, namespace },
  subjects: [{ apiGroup: GROUP, kind: "Group", name: `system:serviceaccounts:${namespace}` }],
});
