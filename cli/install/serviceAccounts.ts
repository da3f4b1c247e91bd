/**
 * Builds the ServiceAccounts and their roles from the rules in package.json. There are two accounts: any pod
 * can reach admission, which has only limited read access, whereas the controller writes but accepts no
 * requests.
 */
import { REQUEST_HISTORY_NAME } from "../../api/wire/requestHistory";
import type { RbacPermission } from "../../api/kinds/permissions";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  CONTROLLER_DEPLOYMENT_NAME,
  type KubernetesManifest,
} from "./manifest";
import { buildRbacRules, type RbacRule } from "./rbacRules";

export interface OperatorRbacRules {
  /** The controller's rules. */
  readonly rbac: readonly RbacRule[];
  /** The admission pods' rules. */
  readonly rbacAdmission: readonly RbacRule[];
}

/** Resources that a namespaced Role cannot grant access to. */
const CLUSTER_SCOPED = new Set([
  "storageclasses",
  "volumesnapshotclasses",
  "priorityclasses",
  "nodes",
  "namespaces",
  "persistentvolumes",
  "customresourcedefinitions",
  "mutatingwebhookconfigurations",
  "validatingwebhookconfigurations",
]);

/** Both accounts need these permissions (docs/design/pepr.md, HTTPS server). */
export const PEPR_STORE_PERMISSIONS: readonly RbacPermission[] = [
  {
    apiVersion: "pepr.dev/v1",
    kinds: ["PeprStore"],
    verbs: ["create"],
    reason: "Pepr creates its store before it serves requests; Porpoise keeps nothing in it",
  },
  {
    apiVersion: "pepr.dev/v1",
    kinds: ["PeprStore"],
    names: [`${PEPR_MODULE_NAME}-store`, `${PEPR_MODULE_NAME}-schedule`],
    verbs: ["get", "list", "watch", "patch"],
    reason: "Pepr reads its store",
  },
];

export interface RbacRulesByScope {
  /** Rules for cluster-scoped resources. */
  readonly cluster: readonly RbacRule[];
  readonly watchedNamespaces: readonly RbacRule[];
  /** Rules for the installation's own objects in pepr-system. */
  readonly operatorNamespace: readonly RbacRule[];
}

/** Named objects are the installation's own, except for the request history, which any namespace can have. */
const namesOwnObjects = ({ resourceNames }: RbacRule): boolean =>
  resourceNames !== undefined && !resourceNames.includes(REQUEST_HISTORY_NAME);

export function groupRbacRulesByScope(rules: readonly RbacRule[]): RbacRulesByScope {
  const part = (isCluster: boolean): RbacRule[] =>
    rules.flatMap((rule) => {
      const resources = rule.resources.filter((resource) => CLUSTER_SCOPED.has(resource) === isCluster);
      return resources.length > 0 ? [{ ...rule, resources }] : [];
    });
  const namespaced = part(false);
  return {
    cluster: part(true),
    watchedNamespaces: namespaced.filter((rule) => !namesOwnObjects(rule)),
    operatorNamespace: [...buildRbacRules(PEPR_STORE_PERMISSIONS), ...namespaced.filter(namesOwnObjects)],
  };
}

/**
 * Builds the accounts, roles and bindings. If `namespaces` is not empty, namespaced rules become Roles there.
 */
export function buildOperatorRbac(
  rbac: OperatorRbacRules,
  namespaces: readonly string[],
): KubernetesManifest[] {
  return [
    ...buildAccountRbac(PEPR_MODULE_NAME, groupRbacRulesByScope(rbac.rbacAdmission), namespaces),
    ...buildAccountRbac(CONTROLLER_DEPLOYMENT_NAME, groupRbacRulesByScope(rbac.rbac), namespaces),
  ];
}

function buildAccountRbac(
  name: string,
  scopes: RbacRulesByScope,
  namespaces: readonly string[],
): KubernetesManifest[] {
  const clusterWide =
    namespaces.length === 0 ? [...scopes.cluster, ...scopes.watchedNamespaces] : scopes.cluster;
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace: OPERATOR_NAMESPACE } },
    ...(clusterWide.length > 0 ? buildRoleAndBinding(name, clusterWide) : []),
    ...buildRoleAndBinding(name, scopes.operatorNamespace, OPERATOR_NAMESPACE),
    ...namespaces.flatMap((namespace) => buildRoleAndBinding(name, scopes.watchedNamespaces, namespace)),
  ];
}

/** Builds a Role and its binding, or a ClusterRole and its binding if there is no namespace. */
function buildRoleAndBinding(
  name: string,
  rules: readonly RbacRule[],
  namespace?: string,
): KubernetesManifest[] {
  const group = "rbac.authorization.k8s.io";
  const apiVersion = `${group}/v1`;
  const prefix = namespace === undefined ? "Cluster" : "";
  const metadata = { name, ...(namespace !== undefined && { namespace }) };
  return [
    { apiVersion, kind: `${prefix}Role`, metadata, rules },
    {
      apiVersion,
      kind: `${prefix}RoleBinding`,
      metadata,
      roleRef: { apiGroup: group, kind: `${prefix}Role`, name },
      subjects: [{ kind: "ServiceAccount", name, namespace: OPERATOR_NAMESPACE }],
    },
  ];
}
