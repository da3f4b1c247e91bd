/**
 * Builds the ServiceAccounts and their roles from the rules in package.json. There are two accounts: any pod
 * can reach admission, which has only limited read access, whereas the controller writes but accepts no
 * requests.
 */
import type { Right } from "../../api/kinds/rights";
import { MODULE, NAMESPACE, WATCHER, type Manifest } from "./manifest";
import { rulesFrom, type Rule } from "./rules";

export interface Rbac {
  /** The controller's rules. */
  readonly rbac: readonly Rule[];
  /** The admission pods' rules. */
  readonly rbacAdmission: readonly Rule[];
}

/** Resources that a namespaced Role cannot grant access to. */
const CLUSTER_SCOPED = new Set([
  "storageclasses",
  "priorityclasses",
  "nodes",
  "namespaces",
  "persistentvolumes",
  "customresourcedefinitions",
  "mutatingwebhookconfigurations",
  "validatingwebhookconfigurations",
]);

/** Both accounts need these permissions (docs/design/pepr.md, HTTPS server). */
export const STORES: readonly Right[] = [
  {
    apiVersion: "pepr.dev/v1",
    kinds: ["PeprStore"],
    verbs: ["create"],
    why: "Pepr creates its store before it serves requests; Porpoise keeps nothing in it",
  },
  {
    apiVersion: "pepr.dev/v1",
    kinds: ["PeprStore"],
    names: [`${MODULE}-store`, `${MODULE}-schedule`],
    verbs: ["get", "list", "watch", "patch"],
    why: "Pepr reads its store",
  },
];

export interface Scopes {
  /** Rules for cluster-scoped resources. */
  readonly cluster: readonly Rule[];
  /** Rules for the namespaces that Porpoise watches. */
  readonly watched: readonly Rule[];
  /** Rules for the installation's own objects in pepr-system. */
  readonly own: readonly Rule[];
}

/** A rule that names specific namespaced objects is taken to refer to the installation's own objects. */
export function scopesOf(rules: readonly Rule[]): Scopes {
  const part = (isCluster: boolean): Rule[] =>
    rules.flatMap((rule) => {
      const resources = rule.resources.filter((resource) => CLUSTER_SCOPED.has(resource) === isCluster);
      return resources.length > 0 ? [{ ...rule, resources }] : [];
    });
  const namespaced = part(false);
  return {
    cluster: part(true),
    watched: namespaced.filter(({ resourceNames }) => !resourceNames),
    own: [...rulesFrom(STORES), ...namespaced.filter(({ resourceNames }) => resourceNames)],
  };
}

/**
 * Builds the accounts, roles and bindings. If `namespaces` is not empty, namespaced rules become Roles there.
 */
export function accounts(rbac: Rbac, namespaces: readonly string[]): Manifest[] {
  return [
    ...account(MODULE, scopesOf(rbac.rbacAdmission), namespaces),
    ...account(WATCHER, scopesOf(rbac.rbac), namespaces),
  ];
}

function account(name: string, scopes: Scopes, namespaces: readonly string[]): Manifest[] {
  const everywhere = namespaces.length === 0 ? [...scopes.cluster, ...scopes.watched] : scopes.cluster;
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace: NAMESPACE } },
    ...(everywhere.length > 0 ? granted(name, everywhere) : []),
    ...granted(name, scopes.own, NAMESPACE),
    ...namespaces.flatMap((namespace) => granted(name, scopes.watched, namespace)),
  ];
}

/** Builds a Role and its binding, or a ClusterRole and its binding if there is no namespace. */
function granted(name: string, rules: readonly Rule[], namespace?: string): Manifest[] {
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
      subjects: [{ kind: "ServiceAccount", name, namespace: NAMESPACE }],
    },
  ];
}
