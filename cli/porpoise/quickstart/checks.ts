/** Preflight checks for the quickstart. */
import type { Capacity } from "./capacity";

/** The state of the Kubernetes cluster before the quickstart changes anything. */
export interface ClusterFacts {
  /** "v1.33.1" */
  readonly version: string;
  readonly nodes: readonly NodeFacts[];
  readonly storageClasses: readonly {
    readonly name: string;
    readonly isDefault: boolean;
    readonly provisioner?: string;
  }[];
  readonly isOpenShift: boolean;
  /** The quickstart's namespace, if it exists. `isOurs` is true if an earlier quickstart created it. */
  readonly namespace?: { readonly isOurs: boolean };
}

export interface NodeFacts {
  readonly name: string;
  /** "linux/arm64" */
  readonly platform: string;
  /** False when it is cordoned or has a taint that keeps pods away. */
  readonly takesPods: boolean;
  readonly allocatable: Capacity;
}

/** A dedicated namespace keeps the demo cluster apart from the user's own clusters. */
export const NAMESPACE = "porpoise-quickstart";

/** Older versions reject the CRDs, whose validation rules use features of this version. */
export const OLDEST_MINOR = 30;
const PLATFORMS: readonly string[] = ["linux/amd64", "linux/arm64"];

/** Returns the reason why the quickstart cannot run and the remedy, or undefined if it can run. */
export function refusal(facts: ClusterFacts): string | undefined {
  return (
    versionTrouble(facts) ??
    nodeTrouble(facts) ??
    storageTrouble(facts) ??
    minikubeTrouble(facts) ??
    namespaceTrouble(facts)
  );
}

function versionTrouble({ version }: ClusterFacts): string | undefined {
  const [major = 0, minor = 0] = version
    .replace(/^v/, "")
    .split(".")
    .map((part) => parseInt(part, 10));
  if (major > 1 || minor >= OLDEST_MINOR) return undefined;
  return `Kubernetes ${version} is not supported. Porpoise requires 1.${OLDEST_MINOR} or later: upgrade Kubernetes, or use another context.`;
}

function nodeTrouble({ nodes }: ClusterFacts): string | undefined {
  const able = nodes.filter(({ takesPods }) => takesPods);
  if (able.length === 0)
    return "No node is schedulable. Add a node, or check for cordons and taints with kubectl describe nodes.";
  const others = able.filter(({ platform }) => !PLATFORMS.includes(platform));
  if (others.length === 0) return undefined;
  const named = others.map(({ name, platform }) => `${name} is ${platform}`).join(", ");
  return `Porpoise supports ${PLATFORMS.join(" and ")}, but ${named}: cordon the unsupported nodes, or use another context.`;
}

function storageTrouble({ storageClasses }: ClusterFacts): string | undefined {
  if (storageClasses.some(({ isDefault }) => isDefault)) return undefined;
  const [first] = storageClasses;
  if (!first)
    return "The Kubernetes cluster has no StorageClass, so volumes cannot be provisioned: install one, for example https://github.com/rancher/local-path-provisioner, and make it the default.";
  const names = storageClasses.map(({ name }) => name).join(", ");
  return `There is no default StorageClass (available: ${names}), so volumes cannot be provisioned. To set one, run: kubectl annotate storageclass ${first.name} storageclass.kubernetes.io/is-default-class=true`;
}

/** minikube's default volumes have no node affinity, and only root can write to them on additional nodes. */
function minikubeTrouble({ nodes, storageClasses }: ClusterFacts): string | undefined {
  const defaults = storageClasses.filter(({ isDefault }) => isDefault);
  if (nodes.length < 2 || defaults.some(({ provisioner }) => provisioner !== "k8s.io/minikube-hostpath"))
    return undefined;
  return "minikube's default StorageClass does not work with more than one node: MySQL could not write to its volumes. Use one node, or make local-path the default: minikube addons enable storage-provisioner-rancher";
}

function namespaceTrouble({ namespace }: ClusterFacts): string | undefined {
  if (namespace === undefined || namespace.isOurs) return undefined;
  return `The namespace ${NAMESPACE} was not created by the quickstart and may contain data. Delete it, or empty it and run: kubectl label namespace ${NAMESPACE} ${OWN}=true`;
}

/** Marks a namespace that the quickstart created. */
export const OWN = "porpoise.dev/quickstart";

/** Returns a warning if there are fewer than three schedulable nodes. */
export function remark({ nodes }: Pick<ClusterFacts, "nodes">): string | undefined {
  const able = nodes.filter(({ takesPods }) => takesPods).length;
  if (able === 1)
    return "Only one node is schedulable, so all three instances share it. Failover works, but losing the node would stop the cluster.";
  if (able === 2)
    return "Only two nodes are schedulable, so two of the three instances share one. Failover works, but losing that node would stop writes.";
  return undefined;
}
