import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  OPENSHIFT_BINDING_NAME,
  CONTROLLER_DEPLOYMENT_NAME,
  type KubernetesManifest,
} from "./manifest";

const GROUP = "rbac.authorization.k8s.io";

/**
 * Porpoise's pods run as a fixed non-root user. OpenShift's default allows only user IDs from the namespace's
 * range. `nonroot-v2` allows any user except root, and is otherwise equally strict.
 */
export const OPENSHIFT_NONROOT_BINDING: KubernetesManifest = {
  apiVersion: `${GROUP}/v1`,
  kind: "RoleBinding",
  metadata: { name: OPENSHIFT_BINDING_NAME, namespace: OPERATOR_NAMESPACE },
  roleRef: { apiGroup: GROUP, kind: "ClusterRole", name: "system:openshift:scc:nonroot-v2" },
  subjects: [PEPR_MODULE_NAME, CONTROLLER_DEPLOYMENT_NAME].map((name) => ({
    kind: "ServiceAccount",
    name,
    namespace: OPERATOR_NAMESPACE,
  })),
};

/** The same permission for all service accounts of a namespace that runs MySQL clusters. */
export const buildNonRootBinding = (namespace: string): KubernetesManifest => ({
  ...OPENSHIFT_NONROOT_BINDING,
  metadata: { name: OPENSHIFT_BINDING_NAME, namespace },
  subjects: [{ apiGroup: GROUP, kind: "Group", name: `system:serviceaccounts:${namespace}` }],
});
