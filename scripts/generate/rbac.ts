/**
 * Generates docs/rbac.md from the permissions and reasons that the code declares, and from the Role of a
 * cluster's pods.
 */
import type { V1Role } from "@kubernetes/client-node";
import type { RbacPermission } from "../../api/kinds/permissions";
import { buildPodRbacObjects } from "../../capabilities/scaling/instances/podRbac";
import type { ClusterLocation } from "../../capabilities/core/reconciler/context";
import { groupRbacRulesByScope, PEPR_STORE_PERMISSIONS } from "../../cli/install/serviceAccounts";
import { PEPR_MODULE_NAME, OPERATOR_NAMESPACE, CONTROLLER_DEPLOYMENT_NAME } from "../../cli/install/manifest";
import { buildRbacRules, type RbacRule } from "../../cli/install/rbacRules";

export interface DeclaredPermissions {
  readonly controller: readonly RbacPermission[];
  readonly admission: readonly RbacPermission[];
}

/**
 * The purpose of each rule in the pods' Role, keyed by its API group and resources as the page prints them.
 */
const POD_RULE_PURPOSES: Readonly<Record<string, string>> = {
  "core pods named shop-0-0": "set their own role label",
  "discovery.k8s.io endpointslices named shop-primary, shop-replicas":
    "publish the addresses behind the Services. Delete is needed to restore their owner on OpenShift",
  "discovery.k8s.io endpointslices, endpointslices/restricted":
    "create these slices: RBAC cannot limit that by name ([a policy can](security.md#multi-tenancy-and-network-policies))",
  "core, events.k8s.io events": "record events",
  "porpoise.dev mysqlclusters named shop": "read the cluster's UID, which their events refer to",
};

export function renderRbacPage({ controller, admission }: DeclaredPermissions): string {
  return `# RBAC rules

This page lists every Kubernetes permission that Porpoise has, and its purpose. For the security implications and for ways to
restrict the controller, see [Security](security.md#restricting-the-controllers-serviceaccount).

Porpoise has two ServiceAccounts, both in the namespace \`${OPERATOR_NAMESPACE}\`. The admission pods handle requests from all users, so
their account has only limited read access. The controller's account has write access, but the controller receives no user requests.

By default, each account's rules are in a ClusterRole. If Porpoise [watches specific namespaces](install.md#watching-specific-namespaces),
they are in a Role in each of those namespaces, and the ClusterRole covers only cluster-scoped resources.

Neither account can \`exec\` into pods, or modify nodes, namespaces, CRDs or other webhooks. Installing
Porpoise requires more: cluster-admin, or permission to create CRDs, ClusterRoles with the rules below, webhook configurations and
any object in \`${OPERATOR_NAMESPACE}\`.

## The controller: \`${CONTROLLER_DEPLOYMENT_NAME}\`

${renderTable(explainPermissions(controller), describeScope)}

## Admission: \`${PEPR_MODULE_NAME}\`

${renderTable(explainPermissions(admission), describeScope)}

If one of these permissions is missing, admission skips the related warning or rejection, and the controller reports the problem
later in the object's status. The exception is an operation on a cluster in another namespace, which is rejected if admission
cannot read that cluster. Admission does not read Secrets.

## Both, in \`${OPERATOR_NAMESPACE}\`

${renderTable(explainPermissions(PEPR_STORE_PERMISSIONS))}

On OpenShift (\`PORPOISE_OPENSHIFT=true\`, or the chart value \`openshift: true\`), both accounts can also use the
SecurityContextConstraints \`nonroot-v2\` in \`${OPERATOR_NAMESPACE}\`, because their pods run as a fixed user. OpenShift also checks two
additional permissions: \`endpointslices/restricted\` to write a pod's address into an EndpointSlice, and \`delete\` to change an
object's owner, for example after objects are restored without their owner references.

## The pods of a cluster

A cluster's pods have their own ServiceAccount and a Role in their namespace. For a single-instance cluster \`shop\`, the rules are:

${renderTable(explainPodRules())}

## Where the rules come from

The code that needs a permission declares it with its purpose. From these declarations, \`npm run generate\` writes this page and
the installed rules, which are \`pepr.rbac\` and \`pepr.rbacAdmission\` in \`package.json\`. \`test/installation/rbac.test.ts\`
fails if a request is denied or a permission is never used.
`;
}

interface ExplainedRule extends RbacRule {
  readonly reason: string;
}

/** Returns one row per distinct rule with all its purposes. Rows for the same resources are adjacent. */
function explainPermissions(permissions: readonly RbacPermission[]): readonly ExplainedRule[] {
  const rules = new Map<string, ExplainedRule>();
  for (const permission of permissions)
    for (const rule of buildRbacRules([permission])) {
      const key = JSON.stringify(rule);
      const earlier = rules.get(key)?.reason;
      rules.set(key, {
        ...rule,
        reason: earlier === undefined ? permission.reason : `${earlier}<br>${permission.reason}`,
      });
    }
  const keyOf = ({ apiGroups, resourceNames, resources }: RbacRule) =>
    JSON.stringify([apiGroups, resourceNames?.join() ?? "", resources]);
  return [...rules.values()].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** Describes a rule's scope, unless it is the watched namespaces. */
function describeScope(rule: RbacRule): string {
  const { cluster, watchedNamespaces } = groupRbacRulesByScope([rule]);
  if (cluster.length > 0) return ", cluster-scoped";
  return watchedNamespaces.length > 0 ? "" : `, in ${OPERATOR_NAMESPACE}`;
}

function renderTable(rules: readonly ExplainedRule[], where: (rule: RbacRule) => string = () => ""): string {
  const rows = rules.map((rule) => [
    formatGroups(rule) + where(rule),
    formatResources(rule),
    rule.verbs.join(", "),
    rule.reason,
  ]);
  const head = ["API group", "Resources", "Verbs", "Purpose"];
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

const formatGroups = ({ apiGroups }: RbacRule): string =>
  apiGroups.map((group) => group || "core").join(", ");

const formatResources = ({ resources, resourceNames }: RbacRule): string =>
  resources.join(", ") + (resourceNames === undefined ? "" : ` named ${resourceNames.join(", ")}`);

/** @throws Error if a rule has no documented purpose. */
function explainPodRules(): readonly ExplainedRule[] {
  const metadata = { name: "shop", namespace: "default", uid: "" };
  const location = { name: "shop", namespace: "default", cluster: { metadata } } as ClusterLocation;
  const role = buildPodRbacObjects(location, { instances: ["shop-0"] }).find(
    ({ kind }) => kind === "Role",
  ) as V1Role;
  return ((role.rules ?? []) as readonly RbacRule[]).map((rule) => {
    const what = `${formatGroups(rule)} ${formatResources(rule)}`;
    const reason = POD_RULE_PURPOSES[what];
    if (reason === undefined)
      throw new Error(`the rule "${what}" has no documented purpose; add one in scripts/generate/rbac.ts`);
    return { ...rule, reason };
  });
}
