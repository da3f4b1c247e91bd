/**
 * Corrects the two Deployments that `pepr build` writes. For the reasons, see docs/design/pepr.md, Manifests.
 */
import { LINUX_NODE_SELECTOR } from "../../api/kinds/labels";
import { buildImageEnvironment, COMPONENT_IMAGES } from "../../api/mysql/images";
import type { ProgramBundle } from "../../api/wire/packages";
import {
  WEBHOOK_API_PATH,
  OPERATOR_METRICS_PORT,
  WEBHOOK_TLS_SECRET,
  CONTROLLER_DEPLOYMENT_NAME,
  DEFAULT_WEBHOOK_PORT,
  WEBHOOK_PORT_NAME,
  type InstallOptions,
  type KubernetesManifest,
} from "./manifest";
import { buildModulePodSettings, type ModulePodSettings } from "./moduleDelivery";

/**
 * The requests and limits are based on measurements (docs/benchmarks.md). A ResourceQuota can reject pods
 * without a CPU limit, so there is one, but it exceeds what a JavaScript thread can use. Throttling would
 * slow down every `kubectl apply` and delay the controller's Service updates.
 */
export const OPERATOR_POD_RESOURCES = {
  admission: { requests: { cpu: "50m", memory: "192Mi" }, limits: { cpu: "2", memory: "512Mi" } },
  watcher: { requests: { cpu: "50m", memory: "192Mi" }, limits: { cpu: "2", memory: "2Gi" } },
} as const;

/**
 * Both Deployments serve the whole cluster. Some clusters require a quota for this class (buildManifests.ts).
 */
export const OPERATOR_PRIORITY_CLASS = "system-cluster-critical";

/**
 * How long an operator pod stays on a lost node, which has already been unresponsive for 40 s. With the
 * Kubernetes default of 300 s, the effects of the loss would go unreported for six minutes.
 */
const NODE_LOSS_TOLERATION_SECONDS = 10;
const TOLERATIONS = ["not-ready", "unreachable"].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: NODE_LOSS_TOLERATION_SECONDS,
}));

/** Tells the controller whether it runs on OpenShift, without a setting or a permission (ADR 0091). */
const OPENSHIFT_SCC_VARIABLE = {
  name: "PORPOISE_OPENSHIFT_SCC",
  valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "metadata.annotations['openshift.io/scc']" } },
};

interface Container {
  readonly name: string;
  readonly image?: string;
  readonly env?: readonly { readonly name: string; readonly value?: string }[];
  readonly volumeMounts?: readonly { readonly name: string }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly securityContext?: object;
}

interface PodSpec {
  readonly initContainers?: readonly object[];
  readonly containers: readonly Container[];
  readonly volumes?: readonly { readonly name: string; readonly secret?: object }[];
  readonly securityContext?: object;
  readonly tolerations?: readonly object[];
  readonly [field: string]: unknown;
}

export interface DeploymentSpec {
  readonly replicas?: number;
  readonly template: {
    readonly metadata: {
      readonly labels: Readonly<Record<string, string>>;
      readonly annotations?: Readonly<Record<string, string>>;
    };
    readonly spec: PodSpec;
  };
  readonly [field: string]: unknown;
}

/**
 * Corrects one of Pepr's Deployments. `revision` identifies the bundle, so that pods restart when it changes
 * and not after every build.
 */
export function buildOperatorDeployment(
  manifest: KubernetesManifest,
  options: InstallOptions,
  { revision, packages }: { readonly revision: string; readonly packages: readonly ProgramBundle[] },
): KubernetesManifest {
  const spec = manifest["spec"] as DeploymentSpec;
  const { template } = spec;
  const isWatcher = manifest.metadata.name === CONTROLLER_DEPLOYMENT_NAME;
  const delivery = buildModulePodSettings(options, {
    packages: isWatcher ? packages : packages.filter(({ name }) => name === "module"),
    resources: OPERATOR_POD_RESOURCES[isWatcher ? "watcher" : "admission"],
  });
  const pod: PodSpec = {
    ...template.spec,
    serviceAccountName: manifest.metadata.name,
    priorityClassName: OPERATOR_PRIORITY_CLASS,
    nodeSelector: LINUX_NODE_SELECTOR,
    tolerations: TOLERATIONS,
    ...(!isWatcher && { topologySpreadConstraints: buildSpreadConstraints(template.metadata.labels) }),
    ...(delivery.installer && { initContainers: [delivery.installer] }),
    containers: template.spec.containers.map((one) => buildContainer(one, options, { isWatcher, delivery })),
    // This exceeds the time that a pod keeps serving after SIGTERM plus a slow request
    // (capabilities/core/startup/webhookServer.ts).
    terminationGracePeriodSeconds: 30,
    volumes: [buildCertificateVolume(isWatcher), { name: "tmp", emptyDir: {} } as never, ...delivery.volumes],
    securityContext: { ...template.spec.securityContext, seccompProfile: { type: "RuntimeDefault" } },
  };
  // Pepr's buildTimestamp is dropped, so that a release without changes restarts nothing.
  const annotations = { "porpoise.dev/module": revision };
  return {
    ...manifest,
    spec: { ...spec, template: { metadata: { ...template.metadata, annotations }, spec: pod } },
  };
}

/**
 * The controller creates the Secret, so its pod must not wait for it. Admission pods cannot serve without it.
 */
function buildCertificateVolume(isWatcher: boolean): { readonly name: string } {
  const secret = { secretName: WEBHOOK_TLS_SECRET, ...(isWatcher && { optional: true }) };
  return { name: "tls-certs", secret } as { readonly name: string };
}

export function findWebhookPort(manifest: KubernetesManifest): number | undefined {
  const { containers } = (manifest["spec"] as DeploymentSpec).template.spec;
  const ports = containers.flatMap((one) => one.ports ?? []);
  return ports.find(({ name }) => name === WEBHOOK_PORT_NAME)?.containerPort;
}

/** Returns a Deployment's image if the user chose it, or undefined if it is the default. */
export function findCustomOperatorImage(manifest: KubernetesManifest): string | undefined {
  const [container] = (manifest["spec"] as DeploymentSpec).template.spec.containers;
  const { porpoise, node } = COMPONENT_IMAGES;
  const choices: readonly string[] = [porpoise.envVariable, node.envVariable];
  const isChosen = container?.env?.some(({ name, value = "" }) => choices.includes(name) && value !== "");
  return isChosen ? container?.image : undefined;
}

/** Sets the last segment of the webhook URL in the admission pods. */
export function setWebhookApiPath(manifest: KubernetesManifest, value: string): KubernetesManifest {
  if (manifest.kind !== "Deployment") return manifest;
  const spec = manifest["spec"] as DeploymentSpec;
  const { template } = spec;
  const containers = template.spec.containers.map((one) => ({
    ...one,
    env: one.env?.map((each) => (each.name === "PEPR_API_PATH" ? { ...each, value } : each)),
  }));
  const pod = { ...template.spec, containers };
  return { ...manifest, spec: { ...spec, template: { ...template, spec: pod } } };
}

/**
 * Restarts the controller when the agent bundle in its image changes, even under the same tag. The controller
 * updates the agents of running pods, so an old controller would restore the old agent.
 */
export function annotateAgentRevision(
  manifests: readonly KubernetesManifest[],
  revision: string,
): KubernetesManifest[] {
  return manifests.map((manifest) => {
    if (manifest.kind !== "Deployment" || manifest.metadata.name !== CONTROLLER_DEPLOYMENT_NAME)
      return manifest;
    const spec = manifest["spec"] as DeploymentSpec;
    const { metadata } = spec.template;
    const annotations = { ...metadata.annotations, "porpoise.dev/agent": revision };
    const template = { ...spec.template, metadata: { ...metadata, annotations } };
    return { ...manifest, spec: { ...spec, template } };
  });
}

function buildContainer(
  generated: Container,
  options: InstallOptions,
  { isWatcher, delivery }: { readonly isWatcher: boolean; readonly delivery: ModulePodSettings },
): Container {
  // Probe Porpoise's own health endpoints (capabilities/core/startup/healthServer.ts). Pepr's /healthz passes even
  // when other parts of the process have failed.
  const probe = (path: "/healthz" | "/readyz", timing: object) => ({
    httpGet: { path, port: OPERATOR_METRICS_PORT },
    ...timing,
  });
  const tuned = {
    ...generated,
    imagePullPolicy: "IfNotPresent",
    ...delivery.container,
    env: [
      ...(generated.env ?? []),
      ...(isWatcher ? [] : [{ name: "PEPR_API_PATH", value: WEBHOOK_API_PATH }]),
      // The Porpoise image sets this variable, but a standard Node.js image does not.
      ...(delivery.installer ? [{ name: "NODE_ENV", value: "production" }] : []),
      ...(isWatcher ? [OPENSHIFT_SCC_VARIABLE] : []),
      // These come last, because the chart appends the optional ones.
      ...buildEnvironment(options),
    ],
    // The process starts in a second or two, whereas Pepr's probes wait ten. This probe avoids /readyz, so
    // that the pod can wait out an API server outage.
    startupProbe: probe("/healthz", { periodSeconds: 1, failureThreshold: 90, timeoutSeconds: 3 }),
    readinessProbe: probe("/readyz", { periodSeconds: 5, timeoutSeconds: 3 }),
    livenessProbe: probe("/healthz", { periodSeconds: 10, failureThreshold: 6, timeoutSeconds: 5 }),
    ports: [
      { containerPort: options.webhookPort, name: WEBHOOK_PORT_NAME },
      { containerPort: OPERATOR_METRICS_PORT, name: "metrics" },
    ],
    resources: OPERATOR_POD_RESOURCES[isWatcher ? "watcher" : "admission"],
    securityContext: { ...generated.securityContext, readOnlyRootFilesystem: true },
    volumeMounts: [
      ...(generated.volumeMounts ?? []).filter(({ name }) => name === "tls-certs"),
      { name: "tmp", mountPath: "/tmp" },
      ...delivery.mounts,
    ],
  };
  return tuned;
}

function buildEnvironment(options: InstallOptions): { name: string; value: string }[] {
  const { image, namespaces, clusterDomain, webhookPort } = options;
  const all: Record<string, string | undefined> = {
    SSL_KEY_PATH: "/etc/certs/tls.key",
    SSL_CERT_PATH: "/etc/certs/tls.crt",
    [COMPONENT_IMAGES.porpoise.envVariable]: image,
    // These settings detect stalled watches within minutes and wait out API server outages. By default,
    // Pepr's client exits after a few failures, five seconds apart. capabilities/core/startup/health.ts
    // decides that instead.
    PEPR_RELIST_INTERVAL_SECONDS: "60",
    PEPR_LAST_SEEN_LIMIT_SECONDS: "120",
    PEPR_RESYNC_FAILURE_MAX: "1000000",
    // Without this limit, every relist adds a metric label permanently.
    PEPR_MAX_CACHE_MISS_WINDOWS: "10",
    PORPOISE_NAMESPACES: namespaces.length > 0 ? namespaces.join(",") : undefined,
    ...buildImageEnvironment(options),
    PORPOISE_CLUSTER_DOMAIN: clusterDomain,
    PORPOISE_WEBHOOK_PORT: webhookPort === DEFAULT_WEBHOOK_PORT ? undefined : String(webhookPort),
  };
  return Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
}

/** Spreads the replicas over zones and nodes, but still schedules them in a single-node cluster. */
function buildSpreadConstraints(labels: Readonly<Record<string, string>>): object[] {
  return ["topology.kubernetes.io/zone", "kubernetes.io/hostname"].map((topologyKey) => ({
    maxSkew: 1,
    topologyKey,
    whenUnsatisfiable: "ScheduleAnyway",
    labelSelector: { matchLabels: labels },
    // Count only this revision's pods, because those of the previous one are being replaced.
    matchLabelKeys: ["pod-template-hash"],
  }));
}
