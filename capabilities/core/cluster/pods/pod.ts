/**
 * Builds every pod of a cluster, for members, Jobs and Deployments. Callers describe only what is specific to
 * theirs.
 */
import type {
  V1Affinity,
  V1Container,
  V1EnvVar,
  V1PodSpec,
  V1PodTemplateSpec,
  V1ResourceRequirements,
} from "@kubernetes/client-node";
import { LINUX_NODE_SELECTOR } from "../../../../api/kinds/labels";
import { resolveComponentImage, type ImageComponent } from "../../../../api/mysql/images";
import type { KubeObject } from "../../../../lib/kube/objects";
import type { DefaultedCluster } from "../cluster";
import type { ControllerSettings } from "../settings";
import { applyUserPodAdditions, type UserPodAdditions } from "./additions";
import { planBundleDelivery, type BundleInvocation } from "./bundleDelivery";
import { CONTAINER_SECURITY_CONTEXT, deriveSelinuxLevel, POD_SECURITY_CONTEXT } from "./security";
import type { PodVolumes } from "./volumes";

/** The pod settings that a user can specify. */
export type UserPodOptions = Partial<
  Pick<
    DefaultedCluster["spec"]["pod"],
    | "labels"
    | "annotations"
    | "nodeSelector"
    | "tolerations"
    | "priorityClassName"
    | "schedulerName"
    | "topologySpreadConstraints"
  >
> &
  Pick<DefaultedCluster["spec"], "imagePullSecrets"> &
  UserPodAdditions;

/** Every pod inherits the members' scheduling and security settings, unless it overrides them. */
function inheritMemberPodOptions({ spec }: DefaultedCluster, overrides: UserPodOptions = {}): UserPodOptions {
  const { nodeSelector, tolerations, priorityClassName, schedulerName } = spec.pod;
  const { runtimeClassName, dnsConfig, securityContext } = spec.pod;
  const where = { nodeSelector, tolerations, priorityClassName, schedulerName };
  return { ...where, runtimeClassName, dnsConfig, securityContext, ...overrides };
}

/** Limits how long a pod stays on an unreachable node before it is evicted. */
export const buildLostNodeTolerations = (
  tolerationSeconds: number,
): NonNullable<UserPodOptions["tolerations"]> =>
  ["not-ready", "unreachable"].map((state) => ({
    key: `node.kubernetes.io/${state}`,
    operator: "Exists",
    effect: "NoExecute",
    tolerationSeconds,
  }));

interface BaseContainerDefinition {
  readonly name: string;
  readonly env: V1EnvVar[];
  readonly resources: V1ResourceRequirements;
  readonly volumes: readonly PodVolumes[];
  readonly ports?: NonNullable<V1Container["ports"]>;
  readonly probes?: Pick<V1Container, "startupProbe" | "livenessProbe" | "readinessProbe">;
  /** The lifecycle hooks and the termination message policy. */
  readonly ending?: Pick<V1Container, "lifecycle" | "terminationMessagePolicy">;
}

/** A container that runs one of Porpoise's bundles. */
export interface BundleContainerDefinition extends BaseContainerDefinition {
  /** Selects the container's image. */
  readonly runsOn: ImageComponent;
  readonly program: BundleInvocation;
}

/** A container that runs its image's own software, such as a proxy or an exporter. */
export interface ThirdPartyContainerDefinition extends BaseContainerDefinition {
  readonly image: string;
  /** Defaults to the image's entrypoint. */
  readonly command?: readonly string[];
  readonly args?: readonly string[];
}

/** The parts that differ between pods. `buildPodSpec` adds the common ones. */
export interface PodDefinition {
  /** The pod runs to completion and is never restarted. */
  readonly runsOnce?: true;
  /** Kubernetes injects the addresses of all Services as environment variables. */
  readonly hasServiceLinks?: true;
  readonly graceSeconds: number;
  readonly account?: Pick<V1PodSpec, "serviceAccountName" | "automountServiceAccountToken">;
  /** The cluster whose images, pull secrets, placement and security settings apply, if there is one. */
  readonly cluster?: DefaultedCluster | undefined;
  readonly affinity?: V1Affinity;
  /** Each field replaces the one that is inherited from the cluster. */
  readonly options?: UserPodOptions;
  readonly container: BundleContainerDefinition | ThirdPartyContainerDefinition;
  /** Additional containers. */
  readonly beside?: readonly (BundleContainerDefinition | ThirdPartyContainerDefinition)[];
}

export interface PodTemplateInput {
  readonly settings: Pick<ControllerSettings, "images" | "packages" | "setsSelinuxLevel">;
  /** Defaults to the namespace of the pod's cluster. */
  readonly namespace?: string;
  /** Porpoise's labels and annotations, which override the user's. */
  readonly metadata: Pick<KubeObject["metadata"], "labels" | "annotations">;
  readonly recipe: PodDefinition;
}

export function buildPodTemplate(input: PodTemplateInput): V1PodTemplateSpec {
  const { settings, metadata, recipe } = input;
  const { cluster, options: own = {} } = recipe;
  const { labels, annotations, ...options } = cluster ? inheritMemberPodOptions(cluster, own) : own;
  const seLinuxOptions = selectSelinuxOptions(input);
  const securityContext = {
    ...(seLinuxOptions !== undefined && { seLinuxOptions }),
    ...options.securityContext,
  };
  return {
    metadata: {
      labels: { ...labels, ...metadata.labels },
      annotations: { ...annotations, ...metadata.annotations },
    },
    spec: applyUserPodAdditions(buildPodSpec({ ...recipe, cluster, options }, settings), {
      ...options,
      securityContext,
    }),
  };
}

/**
 * A pod relabels each volume that it mounts, which locks out any pod with another level. The members' own options
 * therefore apply even to a pod that overrides their security context.
 */
function selectSelinuxOptions({
  settings,
  recipe: { cluster },
  namespace = cluster?.metadata.namespace,
}: PodTemplateInput): unknown {
  const { containerSecurityContext, securityContext } = cluster?.spec.pod ?? {};
  const chosen = containerSecurityContext?.["seLinuxOptions"] ?? securityContext?.["seLinuxOptions"];
  const isDerived = settings.setsSelinuxLevel === true && namespace !== undefined;
  return chosen ?? (isDerived ? { level: deriveSelinuxLevel(namespace) } : undefined);
}

/**
 * The fields follow the order of the definition's properties, so that the output can be compared as text with
 * that of earlier releases (golden files).
 */
function buildPodSpec(recipe: PodDefinition, settings: PodTemplateInput["settings"]): V1PodSpec {
  const { account, affinity, cluster, graceSeconds, hasServiceLinks, options = {} } = recipe;
  const { tolerations, priorityClassName, schedulerName, topologySpreadConstraints } = options;
  const nodeSelector = { ...LINUX_NODE_SELECTOR, ...options.nodeSelector };
  const pullSecrets = options.imagePullSecrets ?? cluster?.spec.imagePullSecrets;
  const fields: Readonly<Record<keyof PodDefinition, object | undefined>> = {
    runsOnce: { restartPolicy: "Never" },
    hasServiceLinks: undefined,
    graceSeconds: {
      ...(!hasServiceLinks && { enableServiceLinks: false }),
      securityContext: POD_SECURITY_CONTEXT,
      terminationGracePeriodSeconds: graceSeconds,
    },
    account,
    cluster: { imagePullSecrets: pullSecrets?.map(({ name }) => ({ name })) },
    affinity: { affinity },
    options: { nodeSelector, tolerations, priorityClassName, schedulerName, topologySpreadConstraints },
    container: buildContainersAndVolumes(recipe, settings),
    beside: undefined,
  };
  const named = Object.keys(recipe) as (keyof PodDefinition)[];
  const all = named.flatMap((part) => Object.entries(fields[part] ?? {}));
  return Object.fromEntries(all.filter(([, value]) => value !== undefined)) as unknown as V1PodSpec;
}

type PodContents = Pick<V1PodSpec, "initContainers" | "containers" | "volumes">;

function buildContainersAndVolumes(
  recipe: PodDefinition,
  settings: PodTemplateInput["settings"],
): PodContents {
  const all = [recipe.container, ...(recipe.beside ?? [])].map((one) => ({
    recipe: one,
    running:
      "image" in one ? resolveThirdPartyRuntime(one) : resolveBundleRuntime(one, recipe.cluster, settings),
  }));
  const installers = all.flatMap(({ running }) => running.installers);
  const volumes = [
    ...all.flatMap(({ running }) => running.folders),
    ...all.flatMap((one) => one.recipe.volumes),
  ];
  return {
    ...(installers.length > 0 && { initContainers: installers }),
    containers: all.map((one) => buildContainer(one.recipe, one.running)),
    volumes: volumes.flatMap((one) => one.volumes),
  };
}

/** A container's image, command and code volumes. */
interface ContainerRuntime extends Required<Pick<V1Container, "image" | "imagePullPolicy">> {
  readonly started: Pick<V1Container, "command" | "args">;
  readonly folders: readonly PodVolumes[];
}

const buildContainer = (
  { name, env, ports, resources, probes, ending, volumes }: BaseContainerDefinition,
  { image, imagePullPolicy, started, folders }: ContainerRuntime,
): V1Container => ({
  name,
  image,
  imagePullPolicy,
  ...started,
  env,
  ...(ports && { ports }),
  resources,
  securityContext: CONTAINER_SECURITY_CONTEXT,
  ...probes,
  ...ending,
  volumeMounts: [...folders, ...volumes].flatMap(({ mounts }) => mounts),
});

function resolveBundleRuntime(
  { program, runsOn, resources }: BundleContainerDefinition,
  cluster: DefaultedCluster | undefined,
  settings: PodTemplateInput["settings"],
): ContainerRuntime & { readonly installers: V1Container[] } {
  const { imagePullPolicy = "IfNotPresent" } = cluster?.spec ?? {};
  const { images } = settings;
  const host = { ...settings, runsOn, resources, imagePullPolicy };
  const { image, command, installers, folders } = planBundleDelivery(program, host);
  return {
    image: image ?? (cluster ? resolveComponentImage(runsOn, cluster.spec, images) : images[runsOn]),
    // `spec.imagePullPolicy` does not apply to containers that run the Porpoise image.
    imagePullPolicy: runsOn === "porpoise" ? "IfNotPresent" : imagePullPolicy,
    started: { command },
    installers,
    folders,
  };
}

const resolveThirdPartyRuntime = ({
  image,
  command,
  args,
}: ThirdPartyContainerDefinition): ContainerRuntime & { readonly installers: V1Container[] } => ({
  image,
  imagePullPolicy: "IfNotPresent",
  installers: [],
  folders: [],
  started: { ...(command && { command: [...command] }), ...(args && { args: [...args] }) },
});

/** Exposes a pod field, such as `status.podIP`, as an environment variable. */
export const buildDownwardApiEnvVar = (name: string, fieldPath: string): V1EnvVar => ({
  name,
  valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
});
