/**
 * The two Deployments, from what `pepr build` writes to what runs. Pure. Why each correction is
 * needed: docs/design/pepr.md, Manifests.
 */
import { imageVariables, PART_IMAGES } from "../../api/mysql/images";
import type { ProgramPackage } from "../../api/wire/packages";
import {
  API_PATH,
  METRICS_PORT,
  TLS_SECRET,
  WATCHER,
  WEBHOOK_PORT,
  WEBHOOK_PORT_NAME,
  type InstallOptions,
  type Manifest,
} from "./manifest";
import { programOf, type ModuleProgram } from "./program";

/**
 * Requests and limits; measured (docs/benchmarks.md). Where every namespace has a ResourceQuota, a container
 * without a limit of CPU gets no pod. Theirs is more than one thread of JavaScript takes: a throttled webhook
 * would be a slow `kubectl apply` for everybody, a throttled controller a late Service.
 */
export const RESOURCES = {
  admission: { requests: { cpu: "50m", memory: "192Mi" }, limits: { cpu: "2", memory: "512Mi" } },
  watcher: { requests: { cpu: "50m", memory: "192Mi" }, limits: { cpu: "2", memory: "2Gi" } },
} as const;

/** Both are of use to the whole cluster. Some Kubernetes want a quota for it (manifests.ts). */
export const PRIORITY_CLASS = "system-cluster-critical";

/**
 * How long a pod of ours waits for a node that is gone. The node was silent for 40 s before; with Kubernetes'
 * own 300 s more nobody would tell for six minutes what such a node has cost.
 */
const NODE_GONE_SECONDS = 10;
const TOLERATIONS = ["not-ready", "unreachable"].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: NODE_GONE_SECONDS,
}));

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
 * A Deployment of Pepr's, put right. `revision` names the bundle: pods roll when it changes, not at every
 * build.
 */
export function deployment(
  manifest: Manifest,
  options: InstallOptions,
  { revision, packages }: { readonly revision: string; readonly packages: readonly ProgramPackage[] },
): Manifest {
  const spec = manifest["spec"] as DeploymentSpec;
  const { template } = spec;
  const isWatcher = manifest.metadata.name === WATCHER;
  const program = programOf(options, {
    packages: isWatcher ? packages : packages.filter(({ name }) => name === "module"),
    resources: RESOURCES[isWatcher ? "watcher" : "admission"],
  });
  const pod: PodSpec = {
    ...template.spec,
    serviceAccountName: manifest.metadata.name,
    priorityClassName: PRIORITY_CLASS,
    tolerations: TOLERATIONS,
    ...(!isWatcher && { topologySpreadConstraints: spread(template.metadata.labels) }),
    ...(program.installer && { initContainers: [program.installer] }),
    containers: template.spec.containers.map((one) => container(one, options, { isWatcher, program })),
    // Longer than the time it still answers after SIGTERM and than a slow request (installation/serving.ts).
    terminationGracePeriodSeconds: 30,
    volumes: [certificates(isWatcher), { name: "tmp", emptyDir: {} } as never, ...program.volumes],
    securityContext: { ...template.spec.securityContext, seccompProfile: { type: "RuntimeDefault" } },
  };
  // Not Pepr's buildTimestamp: a release that changes nothing restarts nothing.
  const annotations = { "porpoise.dev/module": revision };
  return {
    ...manifest,
    spec: { ...spec, template: { metadata: { ...template.metadata, annotations }, spec: pod } },
  };
}

/** The controller makes it: its own pod must not wait for it, the others cannot answer before. */
function certificates(isWatcher: boolean): { readonly name: string } {
  const secret = { secretName: TLS_SECRET, ...(isWatcher && { optional: true }) };
  return { name: "tls-certs", secret } as { readonly name: string };
}

/** Where the pods of a Deployment take the API server's requests. */
export function portOf(manifest: Manifest): number | undefined {
  const { containers } = (manifest["spec"] as DeploymentSpec).template.spec;
  const ports = containers.flatMap((one) => one.ports ?? []);
  return ports.find(({ name }) => name === WEBHOOK_PORT_NAME)?.containerPort;
}

/** What the pods of a Deployment run on by somebody's choice; undefined = on the standard. */
export function chosenImage(manifest: Manifest): string | undefined {
  const [container] = (manifest["spec"] as DeploymentSpec).template.spec.containers;
  const choices: readonly string[] = [PART_IMAGES.porpoise.variable, PART_IMAGES.node.variable];
  const isChosen = container?.env?.some(({ name, value = "" }) => choices.includes(name) && value !== "");
  return isChosen ? container?.image : undefined;
}

/** Another last part of the webhooks' URL, in the admission pods. */
export function withApiPath(manifest: Manifest, value: string): Manifest {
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
 * The watcher's pod is made anew when the agent's bundle in its image changes, also under the same tag: it
 * renews the agents of running pods, and an old controller would bring back the old agent.
 */
export function withAgent(manifests: readonly Manifest[], revision: string): Manifest[] {
  return manifests.map((manifest) => {
    if (manifest.kind !== "Deployment" || manifest.metadata.name !== WATCHER) return manifest;
    const spec = manifest["spec"] as DeploymentSpec;
    const { metadata } = spec.template;
    const annotations = { ...metadata.annotations, "porpoise.dev/agent": revision };
    return {
      ...manifest,
      spec: { ...spec, template: { ...spec.template, metadata: { ...metadata, annotations } } },
    };
  });
}

function container(
  generated: Container,
  options: InstallOptions,
  { isWatcher, program }: { readonly isWatcher: boolean; readonly program: ModuleProgram },
): Container {
  // The process' own word (capabilities/installation/monitor.ts): Pepr's /healthz is OK whatever died beside
  // it.
  const probe = (path: "/healthz" | "/readyz", timing: object) => ({
    httpGet: { path, port: METRICS_PORT },
    ...timing,
  });
  const tuned = {
    ...generated,
    imagePullPolicy: "IfNotPresent",
    ...program.container,
    env: [
      ...(generated.env ?? []),
      ...(isWatcher ? [] : [{ name: "PEPR_API_PATH", value: API_PATH }]),
      // As our image says.
      ...(program.installer ? [{ name: "NODE_ENV", value: "production" }] : []),
      ...environment(options),
    ],
    // Up in a second or two; the generated probes wait ten. Not /readyz: an API server that is away is waited
    // for.
    startupProbe: probe("/healthz", { periodSeconds: 1, failureThreshold: 90, timeoutSeconds: 3 }),
    readinessProbe: probe("/readyz", { periodSeconds: 5, timeoutSeconds: 3 }),
    livenessProbe: probe("/healthz", { periodSeconds: 10, failureThreshold: 6, timeoutSeconds: 5 }),
    ports: [
      { containerPort: options.webhookPort, name: WEBHOOK_PORT_NAME },
      { containerPort: METRICS_PORT, name: "metrics" },
    ],
    resources: RESOURCES[isWatcher ? "watcher" : "admission"],
    securityContext: { ...generated.securityContext, readOnlyRootFilesystem: true },
    volumeMounts: [
      ...(generated.volumeMounts ?? []).filter(({ name }) => name === "tls-certs"),
      { name: "tmp", mountPath: "/tmp" },
      ...program.mounts,
    ],
  };
  return tuned;
}

function environment(options: InstallOptions): { name: string; value: string }[] {
  const { image, namespaces, clusterDomain, webhookPort } = options;
  const all: Record<string, string | undefined> = {
    SSL_KEY_PATH: "/etc/certs/tls.key",
    SSL_CERT_PATH: "/etc/certs/tls.crt",
    [PART_IMAGES.porpoise.variable]: image,
    // Watches that went deaf are found in minutes, and an API server that is away is waited for: Pepr's
    // client would end the process after so many failures, five seconds each; ours
    // (capabilities/installation/health.ts) says when.
    PEPR_RELIST_INTERVAL_SECONDS: "60",
    PEPR_LAST_SEEN_LIMIT_SECONDS: "120",
    PEPR_RESYNC_FAILURE_MAX: "1000000",
    // Without it, one metric label per relist for ever.
    PEPR_MAX_CACHE_MISS_WINDOWS: "10",
    PORPOISE_NAMESPACES: namespaces.length > 0 ? namespaces.join(",") : undefined,
    ...imageVariables(options),
    PORPOISE_CLUSTER_DOMAIN: clusterDomain,
    PORPOISE_WEBHOOK_PORT: webhookPort === WEBHOOK_PORT ? undefined : String(webhookPort),
  };
  return Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
}

/** One lost zone or node must not take both replicas; with one node only they still start. */
function spread(labels: Readonly<Record<string, string>>): object[] {
  return ["topology.kubernetes.io/zone", "kubernetes.io/hostname"].map((topologyKey) => ({
    maxSkew: 1,
    topologyKey,
    whenUnsatisfiable: "ScheduleAnyway",
    labelSelector: { matchLabels: labels },
    // Of this release's pods alone: those of the former are on their way out.
    matchLabelKeys: ["pod-template-hash"],
  }));
}
