/**
 * Generates docs/rbac.md from the permissions and reasons that the code declares, and from the Role of a
 * cluster's pods.
 */
import type { V1Role } from "@kubernetes/client-node";
import type { Right } from "../../api/kinds/rights";
import { access } from "../../capabilities/instances/access";
import type { ClusterPlace } from "../../capabilities/run/context";
import { scopesOf, STORES } from "../install/accounts";
import { MODULE, NAMESPACE, WATCHER } from "../install/manifest";
import { rulesFrom, type Rule } from "../install/rules";

export interface DeclaredRights {
  readonly controller: readonly Right[];
  readonly admission: readonly Right[];
}

/**
 * The purpose of each rule in the pods' Role, keyed by its API group and resources as the page prints them.
 */
const PODS: Readonly<Record<string, string>> = {
  "core pods named shop-0-0": "label themselves with their role",
  "discovery.k8s.io endpointslices named shop-primary, shop-replicas":
    "publish the addresses behind the Services. Delete is needed to restore their owner on OpenShift",
  "discovery.k8s.io endpointslices, endpointslices/restricted":
    "create these slices: RBAC cannot limit that by name ([a policy can](security.md#multi-tenancy-and-network-policies))",
  "core, events.k8s.io events": "record events",
  "porpoise.dev mysqlclusters named shop": "read the UID that their events are about",
};

/** Renders the page as unformatted Markdown. */
export function rbacPage({ controller, admission }: DeclaredRights): string {
  return `# RBAC rules

Every right that Porpoise has in Kubernetes, and what it does with it. What follows from that for your security, and how to
limit the controller's account, is in [security.md](security.md#restricting-the-controllers-serviceaccount).

There are two accounts, both in the namespace \`${NAMESPACE}\`. Every user's requests reach the admission pods, so their
account can only read, and little. No user's request reaches the controller, whose account writes.

By default the rules of each account are a ClusterRole. With [chosen namespaces](install.md#watching-specific-namespaces) they are a Role
in each of these, and the ClusterRole has only what does not belong to a namespace.

Neither account may \`exec\` into pods, create pods itself, or change nodes, namespaces, CRDs or other webhooks. To install
Porpoise takes more: cluster-admin, or the right to create CRDs, ClusterRoles with the rules below, webhook configurations, and
everything in \`${NAMESPACE}\`.

## The controller: \`${WATCHER}\`

${table(explained(controller), placeOf)}

## Admission: \`${MODULE}\`

${table(explained(admission), placeOf)}

Without one of these rules a warning or an early refusal is missing; the controller reports the same problem later in the
object's status. The exception: an operation on a cluster of another namespace is refused when admission cannot read that
cluster. Admission reads no Secrets.

## Both, in \`${NAMESPACE}\`

${table(explained(STORES))}

On OpenShift (\`PORPOISE_OPENSHIFT=true\`, \`openshift: true\` of the chart) both may also use the SecurityContextConstraints
\`nonroot-v2\`, in \`${NAMESPACE}\` alone, since their pods run as a fixed user. OpenShift also checks two rights that others
do not: \`endpointslices/restricted\` to write a pod's address into a slice, and \`delete\` to change an object's owner, as after a
restore without owners.

## The pods of a cluster

They have an account of their own, with a Role in their namespace. For a cluster \`shop\` of one instance:

${table(rulesOfPods())}

## Where the rules come from

Each is declared by the code that uses it, with its reason: a feature's in its \`concern.ts\`. \`npm run generate\` makes this page
of that, and the rules in [package.json](../package.json) that an installation has: \`pepr.rbac\` for the controller,
\`pepr.rbacAdmission\` for admission.
\`test/installation/rbac.test.ts\` runs both accounts with exactly these rights against a real API server, and
\`restricted.test.ts\` against one that checks what OpenShift does. A refused request fails the test, and so does a right that
nothing used.
`;
}

interface ExplainedRule extends Rule {
  readonly why: string;
}

/** Returns one row per permission, sorted so that rows for the same resources are adjacent. */
function explained(rights: readonly Right[]): readonly ExplainedRule[] {
  const rules = rights.flatMap((right) => rulesFrom([right]).map((rule) => ({ ...rule, why: right.why })));
  const keyOf = ({ apiGroups, resourceNames, resources }: Rule) =>
    JSON.stringify([apiGroups, resourceNames?.join() ?? "", resources]);
  return rules.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** Describes a rule's scope, unless it is the watched namespaces. */
function placeOf(rule: Rule): string {
  const { cluster, watched } = scopesOf([rule]);
  if (cluster.length > 0) return ", no namespace";
  return watched.length > 0 ? "" : `, in ${NAMESPACE}`;
}

function table(rules: readonly ExplainedRule[], where: (rule: Rule) => string = () => ""): string {
  const rows = rules.map((rule) => [
    groupsOf(rule) + where(rule),
    resourcesOf(rule),
    rule.verbs.join(", "),
    rule.why,
  ]);
  const head = ["API group", "Resources", "Verbs", "What for"];
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

const groupsOf = ({ apiGroups }: Rule): string => apiGroups.map((group) => group || "core").join(", ");

const resourcesOf = ({ resources, resourceNames }: Rule): string =>
  resources.join(", ") + (resourceNames === undefined ? "" : ` named ${resourceNames.join(", ")}`);

/** @throws Error if a rule has no documented purpose. */
function rulesOfPods(): readonly ExplainedRule[] {
  const metadata = { name: "shop", namespace: "default", uid: "" };
  const place = { name: "shop", namespace: "default", cluster: { metadata } } as ClusterPlace;
  const role = access(place, { instances: ["shop-0"] }).find(({ kind }) => kind === "Role") as V1Role;
  return ((role.rules ?? []) as readonly Rule[]).map((rule) => {
    const what = `${groupsOf(rule)} ${resourcesOf(rule)}`;
    const why = PODS[what];
    if (why === undefined) throw new Error(`scripts/generate/rbac.ts does not say what "${what}" is for`);
    return { ...rule, why };
  });
}
