/** The additional permissions that OpenShift requires. */
import { MODULE, NAMESPACE, OPENSHIFT, WATCHER, type Manifest } from "./manifest";

const GROUP = "rbac.authorization.k8s.io";

/**
 * Porpoise's pods run as a fixed non-root user. OpenShift's default allows only user IDs from the namespace's
 * range. `nonroot-v2` allows any user except root, and is otherwise equally strict.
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
