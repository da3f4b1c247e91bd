import type { CpuAndMemory } from "./capacity";

/** The state of the Kubernetes cluster before the quickstart changes anything. */
export interface KubernetesClusterInfo {
  /** "v1.33.1" */
  readonly version: string;
  readonly nodes: readonly KubernetesNodeInfo[];
  readonly storageClasses: readonly {
    readonly name: string;
    readonly isDefault: boolean;
    readonly provisioner?: string;
  }[];
  readonly csiDrivers: readonly string[];
  readonly isOpenShift: boolean;
  readonly namespace?: { readonly isFromQuickstart: boolean };
}

export interface KubernetesNodeInfo {
  readonly name: string;
  /** "linux/arm64" */
  readonly platform: string;
  /** False when it is cordoned or has a taint that keeps pods away. */
  readonly isSchedulable: boolean;
  readonly allocatable: CpuAndMemory;
}

/** A dedicated namespace keeps the demo cluster apart from the user's own clusters. */
export const QUICKSTART_NAMESPACE = "porpoise-quickstart";

/** Older versions reject the CRDs, whose validation rules use features of this version. */
export const MIN_KUBERNETES_MINOR_VERSION = 30;
const PLATFORMS: readonly string[] = ["linux/amd64", "linux/arm64"];

/** Kubernetes delegates these in-tree provisioners to CSI drivers, which may have to be installed separately. */
const CSI_DRIVER_BY_PROVISIONER: Readonly<Record<string, string>> = {
  "kubernetes.io/aws-ebs": "ebs.csi.aws.com",
  "kubernetes.io/azure-disk": "disk.csi.azure.com",
  "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
};

/**
 * Returns the reason why the quickstart cannot run and the remedy, or undefined if it can run. With
 * `addsNodes`, an autoscaler is expected to create nodes on demand.
 */
export function findQuickstartBlocker(
  facts: KubernetesClusterInfo,
  { addsNodes = false } = {},
): string | undefined {
  return (
    checkVersion(facts) ??
    checkNodes(facts, addsNodes) ??
    checkStorage(facts) ??
    checkMinikube(facts) ??
    checkNamespace(facts)
  );
}

function checkVersion({ version }: KubernetesClusterInfo): string | undefined {
  const [major = 0, minor = 0] = version
    .replace(/^v/, "")
    .split(".")
    .map((part) => parseInt(part, 10));
  if (major > 1 || minor >= MIN_KUBERNETES_MINOR_VERSION) return undefined;
  return `Kubernetes ${version} is not supported. Porpoise requires 1.${MIN_KUBERNETES_MINOR_VERSION} or later: upgrade Kubernetes, or use another context.`;
}

function checkNodes({ nodes }: KubernetesClusterInfo, addsNodes: boolean): string | undefined {
  const schedulable = nodes.filter(({ isSchedulable }) => isSchedulable);
  if (schedulable.length === 0 && !addsNodes)
    return "No node is schedulable. Add a node, or check for cordons and taints with kubectl describe nodes. If an autoscaler adds nodes, use --skip-capacity-check.";
  const others = schedulable.filter(({ platform }) => !PLATFORMS.includes(platform));
  if (others.length === 0) return undefined;
  const named = others.map(({ name, platform }) => `${name} is ${platform}`).join(", ");
  return `Porpoise supports ${PLATFORMS.join(" and ")}, but ${named}: cordon the unsupported nodes, or use another context.`;
}

/** Other provisioners are trusted, because they need not have a CSIDriver object. */
export function findMissingCsiDriver(provisioner = "", installed: readonly string[]): string | undefined {
  const [, driver] =
    Object.entries(CSI_DRIVER_BY_PROVISIONER).find((names) => names.includes(provisioner)) ?? [];
  return driver === undefined || installed.includes(driver) ? undefined : driver;
}

function checkStorage({ storageClasses, csiDrivers }: KubernetesClusterInfo): string | undefined {
  const defaults = storageClasses.filter(({ isDefault }) => isDefault);
  const candidates = defaults.length > 0 ? defaults : storageClasses;
  const first =
    candidates.find(({ provisioner }) => findMissingCsiDriver(provisioner, csiDrivers) === undefined) ??
    candidates[0];
  if (!first)
    return "The Kubernetes cluster has no StorageClass, so volumes cannot be provisioned: install one, for example https://github.com/rancher/local-path-provisioner, and make it the default.";
  const missing = findMissingCsiDriver(first.provisioner, csiDrivers);
  if (missing !== undefined)
    return `StorageClass ${first.name} cannot provision volumes, because the CSI driver ${missing} is not installed. Install that driver, or create a default StorageClass for an installed one (see kubectl get csidrivers).`;
  if (first.isDefault) return undefined;
  const names = storageClasses.map(({ name }) => name).join(", ");
  return `There is no default StorageClass (available: ${names}), so volumes cannot be provisioned. To set one, run: kubectl annotate storageclass ${first.name} storageclass.kubernetes.io/is-default-class=true`;
}

/** minikube's default volumes have no node affinity, and only root can write to them on additional nodes. */
function checkMinikube({ nodes, storageClasses }: KubernetesClusterInfo): string | undefined {
  const defaults = storageClasses.filter(({ isDefault }) => isDefault);
  if (nodes.length < 2 || defaults.some(({ provisioner }) => provisioner !== "k8s.io/minikube-hostpath"))
    return undefined;
  return "minikube's default StorageClass does not work with more than one node: MySQL could not write to its volumes. Use one node, or make local-path the default: minikube addons enable storage-provisioner-rancher";
}

function checkNamespace({ namespace }: KubernetesClusterInfo): string | undefined {
  if (namespace === undefined || namespace.isFromQuickstart) return undefined;
  return `The namespace ${QUICKSTART_NAMESPACE} was not created by the quickstart and may contain data. Delete it, or empty it and run: kubectl label namespace ${QUICKSTART_NAMESPACE} ${QUICKSTART_NAMESPACE_LABEL}=true`;
}

/** Marks a namespace that the quickstart created. */
export const QUICKSTART_NAMESPACE_LABEL = "porpoise.dev/quickstart";

/** Returns a warning if there are fewer than three schedulable nodes. */
export function describeNodeCountLimitation({
  nodes,
}: Pick<KubernetesClusterInfo, "nodes">): string | undefined {
  const schedulable = nodes.filter(({ isSchedulable }) => isSchedulable).length;
  if (schedulable === 1)
    return "Only one node is schedulable, so all three instances share it. Failover works, but losing the node would stop the cluster.";
  if (schedulable === 2)
    return "Only two nodes are schedulable, so two of the three instances share one. Failover works, but losing that node would stop writes.";
  return undefined;
}
