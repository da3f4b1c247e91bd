/**
 * Removes only the operator. Clusters keep running, because they need the controller only for changes. The
 * CRDs are kept, because deleting a CRD deletes all of its objects. The plan is printed first, and if
 * clusters exist the user must pass --keep-clusters.
 */
import { formatCount } from "../../../lib/formatCount";
import { describeRef, refOf, type KubeObject, type Ref } from "../../../kube/objects";
import { MODULE, NAMESPACE, PART_OF, TLS_SECRET, isInstalled } from "../../../scripts/install/manifest";
import { type Kube, KubeError } from "../../../kube/port";
import type { Say } from "./apply";

type Kind = readonly [apiVersion: string, kind: string];

/**
 * The kinds in order of removal. The webhooks come first, because without their pods they would reject
 * writes.
 */
const REMOVED: readonly Kind[] = [
  ["admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration"],
  ["admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"],
  ["apps/v1", "Deployment"],
  ["policy/v1", "PodDisruptionBudget"],
  ["v1", "ResourceQuota"],
  ["networking.k8s.io/v1", "NetworkPolicy"],
  ["v1", "Service"],
  ["v1", "ConfigMap"],
  ["rbac.authorization.k8s.io/v1", "RoleBinding"],
  ["rbac.authorization.k8s.io/v1", "Role"],
  ["rbac.authorization.k8s.io/v1", "ClusterRoleBinding"],
  ["rbac.authorization.k8s.io/v1", "ClusterRole"],
  ["v1", "ServiceAccount"],
];

const CRD: Kind = ["apiextensions.k8s.io/v1", "CustomResourceDefinition"];
const STORE = { apiVersion: "pepr.dev/v1", kind: "PeprStore", namespace: NAMESPACE };

/** The namespace is kept if it contains another owner's objects of these kinds. */
const TENANTS: readonly Kind[] = [
  ["apps/v1", "Deployment"],
  ["apps/v1", "StatefulSet"],
  ["apps/v1", "DaemonSet"],
  ["v1", "Secret"],
  ["v1", "ConfigMap"],
  ["v1", "PersistentVolumeClaim"],
  ["v1", "Service"],
];

interface Crd extends KubeObject {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly kind: string; readonly plural: string };
    readonly versions: readonly { readonly name: string; readonly storage: boolean }[];
  };
}

export interface InstalledObjects {
  /** Objects of the installation, in the order of their removal. */
  readonly installed: readonly Ref[];
  /** Porpoise's CRDs, each with its existing objects. */
  readonly kinds: readonly {
    readonly crd: string;
    readonly kind: string;
    readonly objects: readonly string[];
  }[];
  /** The number of data volumes, including those of deleted clusters. */
  readonly volumes: number;
}

/** Lists what will be removed and what will be kept. */
export function report({ installed, kinds, volumes }: InstalledObjects): string[] {
  const inUse = kinds.filter(({ objects }) => objects.length > 0);
  const crds = kinds.map(({ crd }) => crd).join(" ");
  return [
    `To remove: ${installed.length === 0 ? "nothing, because Porpoise is not installed" : `the operator (${formatCount(installed.length, "object")})`}`,
    ...inUse.map(({ kind, objects }) => `To keep: ${kind} ${objects.join(", ")}`),
    ...(clustersOf(kinds).length > 0
      ? [
          "To keep: the MySQL pods. They keep serving and can fail over, but are not updated, repaired or deleted until Porpoise is reinstalled",
        ]
      : []),
    ...(volumes > 0 ? [`To keep: ${formatCount(volumes, "MySQL data volume")} and the Secrets`] : []),
    ...(kinds.length > 0
      ? [
          inUse.length > 0
            ? "To keep: the CRDs. Deleting a CRD deletes all of its objects"
            : `To keep: the CRDs. They are unused, and you can delete them with: kubectl delete crd ${crds}`,
        ]
      : []),
  ];
}

/** Returns the reason not to uninstall, if there is one. */
export function refusal({ kinds }: InstalledObjects, clusters: string | undefined): string | undefined {
  const names = clustersOf(kinds);
  if (clusters !== undefined && clusters !== "keep")
    return `The environment variable CLUSTERS must be "keep" or unset; got ${clusters}.`;
  if (names.length === 0 || clusters === "keep") return undefined;
  return `Nothing was removed: ${formatCount(names.length, "cluster")} would keep running without an operator. Delete all clusters first, or pass --keep-clusters (CLUSTERS=keep).`;
}

function clustersOf(kinds: InstalledObjects["kinds"]): readonly string[] {
  return kinds.find(({ kind }) => kind === "MySQLCluster")?.objects ?? [];
}

/**
 * Returns the operator's objects in order of removal. Other owners' objects are excluded regardless of their
 * labels.
 */
export async function readInstalled(kube: Pick<Kube, "list">): Promise<Ref[]> {
  const installed: Ref[] = [];
  for (const [apiVersion, kind] of REMOVED) {
    const found = await kube.list<KubeObject>({ apiVersion, kind, labels: PART_OF });
    installed.push(...found.filter(isInstalled).map(refOf));
  }
  return installed;
}

export async function look(kube: Pick<Kube, "list">): Promise<InstalledObjects> {
  const installed = await readInstalled(kube);
  const crds = (await kube.list<Crd>({ apiVersion: CRD[0], kind: CRD[1], labels: PART_OF })).filter(
    ({ spec }) => spec.group === "porpoise.dev",
  );
  const kinds = [];
  for (const { metadata, spec } of crds) {
    const version = spec.versions.find(({ storage }) => storage)?.name ?? "v1";
    const query = { apiVersion: `${spec.group}/${version}`, kind: spec.names.kind };
    const objects = (await kube.list<KubeObject>(query)).map(
      (object) => `${object.metadata.namespace ?? ""}/${object.metadata.name}`,
    );
    kinds.push({ crd: metadata.name, kind: spec.names.kind, objects });
  }
  const claims = { apiVersion: "v1", kind: "PersistentVolumeClaim", labels: OURS };
  return { installed, kinds, volumes: (await kube.list<KubeObject>(claims)).length };
}

const OURS = { "app.kubernetes.io/managed-by": "porpoise" } as const;

/** Removes the objects in the inventory, and those that the controller created for itself. */
export async function uninstall(kube: Kube, { installed }: InstalledObjects, say: Say): Promise<void> {
  for (const ref of installed) await kube.delete(ref);
  if (installed.length > 0) say(`removed ${formatCount(installed.length, "object")}`);
  await kube.delete({ apiVersion: "v1", kind: "Secret", namespace: NAMESPACE, name: TLS_SECRET });
  for (const name of [`${MODULE}-store`, `${MODULE}-schedule`])
    await kube.delete({ ...STORE, name }).catch(ignoreAbsentKind);
  await removeNamespace(kube, say);
}

function ignoreAbsentKind(error: unknown): void {
  if (!(error instanceof KubeError) || error.status !== 404) throw error;
}

async function removeNamespace(kube: Kube, say: Say): Promise<void> {
  const tenants: string[] = [];
  for (const [apiVersion, kind] of TENANTS) {
    const found = await kube.list<KubeObject>({ apiVersion, kind, namespace: NAMESPACE });
    tenants.push(
      ...found
        .filter((object) => object.metadata.name !== "kube-root-ca.crt" && !isInstalled(object))
        .map((object) => describeRef(refOf(object))),
    );
  }
  if (tenants.length > 0) {
    say(`kept Namespace ${NAMESPACE}, because it contains ${tenants.join(", ")}`);
    return;
  }
  await kube.delete({ apiVersion: "v1", kind: "Namespace", name: NAMESPACE });
  say(`removed Namespace ${NAMESPACE}`);
}
