/**
 * Transforms the output of `pepr build` into the manifests that Porpoise installs. The other files in this
 * folder explain each correction.
 */
import { createHash } from "node:crypto";
import { packageConfigMap, piecesOf } from "../api/wire/packages";
import type { PackedPrograms } from "./install/program";
import { version } from "../package.json";
import { accounts, type Rbac } from "./install/accounts";
import { peprStores } from "./install/peprStores";
import {
  METRICS_PORT,
  MODULE,
  NAMESPACE,
  PART_OF,
  PODS,
  RELEASE,
  WATCHER,
  WEBHOOK_PORT_NAME,
  isWebhook,
  type InstallOptions,
  type Manifest,
} from "./install/manifest";
import { networkPolicies } from "./install/network";
import { openshiftRights } from "./install/openshift";
import { advised } from "./install/podSecurity";
import { webhookConfiguration } from "./install/webhooks";
import { PRIORITY_CLASS, deployment, withAgent } from "./install/workloads";

export { MODULE, NAMESPACE, isWebhook, type Manifest } from "./install/manifest";

export interface InstallInput {
  /** The objects that `pepr build` wrote. */
  readonly generated: readonly Manifest[];
  /** Porpoise's CustomResourceDefinitions, which nothing else applies. */
  readonly crds: readonly Manifest[];
  /** The RBAC rules from package.json. */
  readonly rbac: Rbac;
  /**
   * The module bundle's hash (`computeBundleRevision`). Pods restart when it changes, not after every build.
   */
  readonly revision: string;
  /** The packed bundles, for installations without a Porpoise image. */
  readonly packages?: readonly PackedPrograms[];
  readonly options: InstallOptions;
}

export const revisionOf = (text: string): string =>
  createHash("sha256").update(text).digest("hex").slice(0, 16);

/**
 * Builds all objects in the order in which they are applied. Webhooks come last, when pods can serve them.
 */
export function installManifests(input: InstallInput): Manifest[] {
  const { generated, crds, rbac, revision, packages = [], options } = input;
  // Pepr's roles are dropped: they use one account for both Deployments, lack `list` and allow changing CRDs.
  // Its Secrets are dropped too: the module exceeds the 1 MiB limit, and the certificate and URL would change
  // with every build.
  const of = (...kinds: string[]) => generated.filter(({ kind }) => kinds.includes(kind));
  const all = [
    ...of("Namespace").map(advised),
    ...crds.map(kept),
    peprStores,
    ...accounts(rbac, options.namespaces),
    ...(options.openshift ? [openshiftRights] : []),
    ...of("Service").map(withMetrics),
    ...networkPolicies(options),
    admissionBudget,
    criticalPods,
    ...(options.image === "" ? packages.flatMap(packageObjects) : []),
    ...of("Deployment").map((manifest) => deployment(manifest, options, { revision, packages })),
    ...generated.filter(isWebhook).map((manifest) => webhookConfiguration(manifest, options.namespaces)),
  ];
  return all.map(labelled);
}

/** The inputs of an installation, apart from its options. */
export interface Parts extends Omit<InstallInput, "options"> {
  /** The revision of the agent in the Porpoise image, if the image came from the same build. */
  readonly agent?: string;
}

export function manifestsOf({ agent, ...parts }: Parts, options: InstallOptions): Manifest[] {
  const manifests = installManifests({ ...parts, options });
  // If the agent comes from ConfigMaps, the pod template already identifies it by their names.
  return options.image === "" || agent === undefined ? manifests : withAgent(manifests, agent);
}

const packageObjects = (all: PackedPrograms): Manifest[] =>
  piecesOf(all).map((piece, at) =>
    packageConfigMap(piece, { data: all.contents[at] ?? "", namespace: NAMESPACE }),
  );

/** Adds the labels by which uninstall and prune find the objects. */
function labelled(manifest: Manifest): Manifest {
  const { metadata, kind } = manifest;
  const release = kind === "Deployment" && { [RELEASE]: version };
  return { ...manifest, metadata: { ...metadata, labels: { ...metadata.labels, ...PART_OF, ...release } } };
}

/**
 * Pepr's Services expose only Pepr's port, whose metrics stay at 0. Porpoise serves its metrics on a separate
 * port. That is the only port the controller needs, and the only one that its network policy allows.
 */
function withMetrics(manifest: Manifest): Manifest {
  const webhooks = { name: "https", port: 443, targetPort: WEBHOOK_PORT_NAME };
  const metrics = { name: "metrics", port: METRICS_PORT, targetPort: METRICS_PORT };
  const ports = manifest.metadata.name === WATCHER ? [metrics] : [webhooks, metrics];
  return { ...manifest, spec: { ...(manifest["spec"] as object), ports } };
}

/** Deleting a CRD deletes all its objects, so Helm must never remove one. */
function kept(manifest: Manifest): Manifest {
  const { metadata } = manifest;
  const annotations = { ...metadata.annotations, "helm.sh/resource-policy": "keep" };
  return { ...manifest, metadata: { ...metadata, annotations } };
}

const admissionBudget: Manifest = {
  apiVersion: "policy/v1",
  kind: "PodDisruptionBudget",
  metadata: { name: MODULE, namespace: NAMESPACE },
  // With a single replica, minAvailable would block every drain of its node indefinitely.
  spec: { maxUnavailable: 1, selector: { matchLabels: PODS.admission } },
};

/**
 * Some clusters, such as GKE, admit pods of a system priority class only in namespaces with a quota for that
 * class. The limit is far higher than Porpoise needs.
 */
const criticalPods: Manifest = {
  apiVersion: "v1",
  kind: "ResourceQuota",
  metadata: { name: MODULE, namespace: NAMESPACE },
  spec: {
    hard: { pods: "100" },
    scopeSelector: {
      matchExpressions: [{ scopeName: "PriorityClass", operator: "In", values: [PRIORITY_CLASS] }],
    },
  },
};
