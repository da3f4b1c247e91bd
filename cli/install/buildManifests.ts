/**
 * Transforms the output of `pepr build` into the manifests that Porpoise installs. The other files in this
 * folder explain each correction.
 */
import { createHash } from "node:crypto";
import { buildBundleConfigMap, listBundleChunks } from "../../api/wire/packages";
import type { PackedBundles } from "./moduleDelivery";
import { version } from "../../package.json";
import { buildOperatorRbac, type OperatorRbacRules } from "./serviceAccounts";
import { PEPR_STORE_CRD } from "./peprStoreCrd";
import {
  OPERATOR_METRICS_PORT,
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  PART_OF_PORPOISE_LABEL,
  OPERATOR_POD_LABELS,
  APP_VERSION_LABEL,
  CONTROLLER_DEPLOYMENT_NAME,
  WEBHOOK_PORT_NAME,
  isWebhookConfiguration,
  type InstallOptions,
  type KubernetesManifest,
} from "./manifest";
import { buildOperatorNetworkPolicies } from "./networkPolicies";
import { OPENSHIFT_NONROOT_BINDING } from "./openshift";
import { addPodSecurityWarnings } from "./podSecurity";
import { buildWebhookConfiguration } from "./webhooks";
import { OPERATOR_PRIORITY_CLASS, buildOperatorDeployment, annotateAgentRevision } from "./deployments";

export {
  PEPR_MODULE_NAME,
  OPERATOR_NAMESPACE,
  isWebhookConfiguration,
  type KubernetesManifest,
} from "./manifest";

export interface InstallManifestInput {
  /** The objects that `pepr build` wrote. */
  readonly generated: readonly KubernetesManifest[];
  /** Porpoise's CustomResourceDefinitions, which nothing else applies. */
  readonly crds: readonly KubernetesManifest[];
  /** The RBAC rules from package.json. */
  readonly rbac: OperatorRbacRules;
  /**
   * The module bundle's hash (`computeBundleRevision`). Pods restart when it changes, not after every build.
   */
  readonly revision: string;
  /** The packed bundles, for installations without a Porpoise image. */
  readonly packages?: readonly PackedBundles[];
  readonly options: InstallOptions;
}

export const computeBundleRevision = (text: string): string =>
  createHash("sha256").update(text).digest("hex").slice(0, 16);

/**
 * Builds all objects in the order in which they are applied. Webhooks come last, when pods can serve them.
 */
export function buildInstallManifests(input: InstallManifestInput): KubernetesManifest[] {
  const { generated, crds, rbac, revision, packages = [], options } = input;
  // Pepr's roles are dropped: they use one account for both Deployments, lack `list` and allow changing CRDs.
  // Its Secrets are dropped too: the module exceeds the 1 MiB limit, and the certificate and URL would change
  // with every build.
  const selectKinds = (...kinds: string[]) => generated.filter(({ kind }) => kinds.includes(kind));
  const all = [
    ...selectKinds("Namespace").map(addPodSecurityWarnings),
    ...crds.map(addHelmKeepPolicy),
    PEPR_STORE_CRD,
    ...buildOperatorRbac(rbac, options.namespaces),
    ...(options.openshift ? [OPENSHIFT_NONROOT_BINDING] : []),
    ...selectKinds("Service").map(exposeMetricsPort),
    ...buildOperatorNetworkPolicies(options),
    admissionBudget,
    criticalPodsQuota,
    ...(options.image === "" ? packages.flatMap(buildBundleConfigMaps) : []),
    ...selectKinds("Deployment").map((manifest) =>
      buildOperatorDeployment(manifest, options, { revision, packages }),
    ),
    ...generated
      .filter(isWebhookConfiguration)
      .map((manifest) => buildWebhookConfiguration(manifest, options.namespaces)),
  ];
  return all.map(addInstallationLabels);
}

/** The inputs of an installation, apart from its options. */
export interface InstallBuildOutputs extends Omit<InstallManifestInput, "options"> {
  /** The revision of the agent in the Porpoise image, if the image came from the same build. */
  readonly agent?: string;
}

export function buildManifestsFromOutputs(
  { agent, ...parts }: InstallBuildOutputs,
  options: InstallOptions,
): KubernetesManifest[] {
  const manifests = buildInstallManifests({ ...parts, options });
  // If the agent comes from ConfigMaps, the pod template already identifies it by their names.
  return options.image === "" || agent === undefined ? manifests : annotateAgentRevision(manifests, agent);
}

const buildBundleConfigMaps = (all: PackedBundles): KubernetesManifest[] =>
  listBundleChunks(all).map((piece, at) =>
    buildBundleConfigMap(piece, { data: all.contents[at] ?? "", namespace: OPERATOR_NAMESPACE }),
  );

/** Adds the labels by which uninstall and prune find the objects. */
function addInstallationLabels(manifest: KubernetesManifest): KubernetesManifest {
  const { metadata, kind } = manifest;
  const release = kind === "Deployment" && { [APP_VERSION_LABEL]: version };
  return {
    ...manifest,
    metadata: { ...metadata, labels: { ...metadata.labels, ...PART_OF_PORPOISE_LABEL, ...release } },
  };
}

/**
 * Pepr's Services expose only Pepr's port, whose metrics stay at 0. Porpoise serves its metrics on a separate
 * port. That is the only port the controller needs, and the only one that its network policy allows.
 */
function exposeMetricsPort(manifest: KubernetesManifest): KubernetesManifest {
  const webhooks = { name: "https", port: 443, targetPort: WEBHOOK_PORT_NAME };
  const metrics = { name: "metrics", port: OPERATOR_METRICS_PORT, targetPort: OPERATOR_METRICS_PORT };
  const ports = manifest.metadata.name === CONTROLLER_DEPLOYMENT_NAME ? [metrics] : [webhooks, metrics];
  return { ...manifest, spec: { ...(manifest["spec"] as object), ports } };
}

/** Deleting a CRD deletes all its objects, so Helm must never remove one. */
function addHelmKeepPolicy(manifest: KubernetesManifest): KubernetesManifest {
  const { metadata } = manifest;
  const annotations = { ...metadata.annotations, "helm.sh/resource-policy": "keep" };
  return { ...manifest, metadata: { ...metadata, annotations } };
}

const admissionBudget: KubernetesManifest = {
  apiVersion: "policy/v1",
  kind: "PodDisruptionBudget",
  metadata: { name: PEPR_MODULE_NAME, namespace: OPERATOR_NAMESPACE },
  // With a single replica, minAvailable would block every drain of its node indefinitely.
  spec: { maxUnavailable: 1, selector: { matchLabels: OPERATOR_POD_LABELS.admission } },
};

/**
 * Some clusters, such as GKE, admit pods of a system priority class only in namespaces with a quota for that
 * class. The limit is far higher than Porpoise needs.
 */
const criticalPodsQuota: KubernetesManifest = {
  apiVersion: "v1",
  kind: "ResourceQuota",
  metadata: { name: PEPR_MODULE_NAME, namespace: OPERATOR_NAMESPACE },
  spec: {
    hard: { pods: "100" },
    scopeSelector: {
      matchExpressions: [{ scopeName: "PriorityClass", operator: "In", values: [OPERATOR_PRIORITY_CLASS] }],
    },
  },
};
