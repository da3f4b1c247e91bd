/**
 * Removes only the operator. Clusters keep running, because they need the controller only for changes. The
 * CRDs are kept, because deleting a CRD deletes all of its objects. The plan is printed first, and if
 * clusters exist the user must pass --keep-clusters.
 */
import { formatCount } from "../../../utils/formatCount";
import {
  describeObjectRef,
  toObjectRef,
  type KubeObject,
  type KubeObjectRef,
} from "../../../lib/kube/objects";
import {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  PART_OF_PORPOISE_LABEL,
  WEBHOOK_TLS_SECRET,
  belongsToInstallation,
} from "../../install/manifest";
import { type KubeClient, KubeError } from "../../../lib/kube/port";
import type { ProgressPrinter } from "./apply";
import { buildCrdQuery, type CrdSpec } from "./pendingDeletions";

type Kind = readonly [apiVersion: string, kind: string];

/**
 * The kinds in order of removal. The webhooks come first, because without their pods they would reject
 * writes.
 */
const REMOVAL_ORDER: readonly Kind[] = [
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
const STORE = { apiVersion: "pepr.dev/v1", kind: "PeprStore", namespace: OPERATOR_NAMESPACE };

/** The namespace is kept if it contains another owner's objects of these kinds. */
const KINDS_THAT_KEEP_NAMESPACE: readonly Kind[] = [
  ["apps/v1", "Deployment"],
  ["apps/v1", "StatefulSet"],
  ["apps/v1", "DaemonSet"],
  ["v1", "Secret"],
  ["v1", "ConfigMap"],
  ["v1", "PersistentVolumeClaim"],
  ["v1", "Service"],
];

export interface InstallationInventory {
  /** Objects of the installation, in the order of their removal. */
  readonly installed: readonly KubeObjectRef[];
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
export function formatUninstallPlan({ installed, kinds, volumes }: InstallationInventory): string[] {
  const inUse = kinds.filter(({ objects }) => objects.length > 0);
  const crds = kinds.map(({ crd }) => crd).join(" ");
  return [
    `To remove: ${installed.length === 0 ? "nothing, because Porpoise is not installed" : `the operator (${formatCount(installed.length, "object")})`}`,
    ...inUse.map(({ kind, objects }) => `To keep: ${kind} ${objects.join(", ")}`),
    ...(getClusterNames(kinds).length > 0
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

export function findUninstallBlocker(
  { kinds }: InstallationInventory,
  clusters: string | undefined,
): string | undefined {
  const names = getClusterNames(kinds);
  if (clusters !== undefined && clusters !== "keep")
    return `The environment variable CLUSTERS must be "keep" or unset; got ${clusters}.`;
  if (names.length === 0 || clusters === "keep") return undefined;
  return `Nothing was removed: ${formatCount(names.length, "cluster")} would keep running without an operator. Delete all clusters first, or pass --keep-clusters (CLUSTERS=keep).`;
}

function getClusterNames(kinds: InstallationInventory["kinds"]): readonly string[] {
  return kinds.find(({ kind }) => kind === "MySQLCluster")?.objects ?? [];
}

/**
 * Returns the operator's objects in order of removal. Other owners' objects are excluded regardless of their
 * labels.
 */
export async function listOperatorObjects(kube: Pick<KubeClient, "list">): Promise<KubeObjectRef[]> {
  const installed: KubeObjectRef[] = [];
  for (const [apiVersion, kind] of REMOVAL_ORDER) {
    const found = await kube.list<KubeObject>({ apiVersion, kind, labels: PART_OF_PORPOISE_LABEL });
    installed.push(...found.filter(belongsToInstallation).map(toObjectRef));
  }
  return installed;
}

export async function readInstallationInventory(
  kube: Pick<KubeClient, "list">,
): Promise<InstallationInventory> {
  const installed = await listOperatorObjects(kube);
  const crds = (
    await kube.list<KubeObject & { readonly spec: CrdSpec }>({
      apiVersion: CRD[0],
      kind: CRD[1],
      labels: PART_OF_PORPOISE_LABEL,
    })
  ).filter(({ spec }) => spec.group === "porpoise.dev");
  const kinds = [];
  for (const { metadata, spec } of crds) {
    const objects = (await kube.list<KubeObject>(buildCrdQuery(spec))).map(
      (object) => `${object.metadata.namespace ?? ""}/${object.metadata.name}`,
    );
    kinds.push({ crd: metadata.name, kind: spec.names.kind, objects });
  }
  const claims = { apiVersion: "v1", kind: "PersistentVolumeClaim", labels: MANAGED_LABELS };
  return { installed, kinds, volumes: (await kube.list<KubeObject>(claims)).length };
}

const MANAGED_LABELS = { "app.kubernetes.io/managed-by": "porpoise" } as const;

/** Removes the objects in the inventory, and those that the controller created for itself. */
export async function uninstallOperator(
  kube: KubeClient,
  { installed }: InstallationInventory,
  print: ProgressPrinter,
): Promise<void> {
  for (const ref of installed) await kube.delete(ref);
  if (installed.length > 0) print(`removed ${formatCount(installed.length, "object")}`);
  await kube.delete({
    apiVersion: "v1",
    kind: "Secret",
    namespace: OPERATOR_NAMESPACE,
    name: WEBHOOK_TLS_SECRET,
  });
  for (const name of [`${PEPR_MODULE_NAME}-store`, `${PEPR_MODULE_NAME}-schedule`])
    await kube.delete({ ...STORE, name }).catch(ignoreAbsentKind);
  await removeNamespace(kube, print);
}

function ignoreAbsentKind(error: unknown): void {
  if (!(error instanceof KubeError) || error.status !== 404) throw error;
}

async function removeNamespace(kube: KubeClient, print: ProgressPrinter): Promise<void> {
  const tenants: string[] = [];
  for (const [apiVersion, kind] of KINDS_THAT_KEEP_NAMESPACE) {
    const found = await kube.list<KubeObject>({ apiVersion, kind, namespace: OPERATOR_NAMESPACE });
    tenants.push(
      ...found
        .filter((object) => object.metadata.name !== "kube-root-ca.crt" && !belongsToInstallation(object))
        .map((object) => describeObjectRef(toObjectRef(object))),
    );
  }
  if (tenants.length > 0) {
    print(`kept Namespace ${OPERATOR_NAMESPACE}, because it contains ${tenants.join(", ")}`);
    return;
  }
  await kube.delete({ apiVersion: "v1", kind: "Namespace", name: OPERATOR_NAMESPACE });
  print(`removed Namespace ${OPERATOR_NAMESPACE}`);
}
