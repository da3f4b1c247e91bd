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
import { imageOf, type ImagePart } from "../../../api/mysql/images";
import type { KubeObject } from "../../../kube/objects";
import type { Cluster } from "../cluster";
import type { Settings } from "../settings";
import { withAdditions, type Additions } from "./additions";
import { deliver, type Program } from "./programs";
import { hardened, podSecurity } from "./security";
import type { PodVolumes } from "./volumes";

/** The pod settings that a user can specify. */
export type PodOptions = Partial<
  Pick<
    Cluster["spec"]["pod"],
    | "labels"
    | "annotations"
    | "nodeSelector"
    | "tolerations"
    | "priorityClassName"
    | "schedulerName"
    | "topologySpreadConstraints"
  >
> &
  Additions;

/** An auxiliary pod inherits the members' scheduling and security settings, unless it overrides them. */
export function optionsBeside({ spec }: Cluster, own: PodOptions = {}): PodOptions {
  const { nodeSelector, tolerations, priorityClassName, schedulerName } = spec.pod;
  const { runtimeClassName, dnsConfig, securityContext } = spec.pod;
  const where = { nodeSelector, tolerations, priorityClassName, schedulerName };
  return { ...where, runtimeClassName, dnsConfig, securityContext, ...own };
}

/** Limits how long a pod stays on an unreachable node before it is evicted. */
export const leavesLostNode = (tolerationSeconds: number): NonNullable<PodOptions["tolerations"]> =>
  ["not-ready", "unreachable"].map((state) => ({
    key: `node.kubernetes.io/${state}`,
    operator: "Exists",
    effect: "NoExecute",
    tolerationSeconds,
  }));

interface AnyContainer {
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
export interface ContainerRecipe extends AnyContainer {
  /** Selects the container's image. */
  readonly runsOn: ImagePart;
  readonly program: Program;
}

/** A container that runs its image's own software, such as a proxy or an exporter. */
export interface ForeignRecipe extends AnyContainer {
  readonly image: string;
  /** Defaults to the image's entrypoint. */
  readonly command?: readonly string[];
  readonly args?: readonly string[];
}

/** The parts that differ between pods. `buildPodSpec` adds the common ones. */
export interface PodRecipe {
  /** The pod runs to completion and is never restarted. */
  readonly runsOnce?: true;
  /** Kubernetes injects the addresses of all Services as environment variables. */
  readonly hasServiceLinks?: true;
  readonly graceSeconds: number;
  readonly account?: Pick<V1PodSpec, "serviceAccountName" | "automountServiceAccountToken">;
  /** The cluster whose images and pull settings apply, if the pod belongs to one. */
  readonly cluster?: Cluster;
  readonly affinity?: V1Affinity;
  readonly options?: PodOptions;
  readonly container: ContainerRecipe | ForeignRecipe;
  /** Additional containers. */
  readonly beside?: readonly (ContainerRecipe | ForeignRecipe)[];
}

export interface PodInput {
  readonly settings: Pick<Settings, "images" | "packages">;
  /** Porpoise's labels and annotations, which override the user's. */
  readonly metadata: Pick<KubeObject["metadata"], "labels" | "annotations">;
  readonly recipe: PodRecipe;
}

export function buildPod({ settings, metadata, recipe }: PodInput): V1PodTemplateSpec {
  const { labels, annotations, ...options } = recipe.options ?? {};
  return {
    metadata: {
      labels: { ...labels, ...metadata.labels },
      annotations: { ...annotations, ...metadata.annotations },
    },
    spec: withAdditions(specOf(recipe, settings), options),
  };
}

/**
 * The fields follow the order of the definition's properties, so that the output can be compared as text with
 * that of earlier releases (golden files).
 */
function specOf(recipe: PodRecipe, settings: PodInput["settings"]): V1PodSpec {
  const { account, affinity, cluster, graceSeconds, hasServiceLinks, options = {} } = recipe;
  const { nodeSelector, tolerations, priorityClassName, schedulerName, topologySpreadConstraints } = options;
  const fields: Readonly<Record<keyof PodRecipe, object | undefined>> = {
    runsOnce: { restartPolicy: "Never" },
    hasServiceLinks: undefined,
    graceSeconds: {
      ...(!hasServiceLinks && { enableServiceLinks: false }),
      securityContext: podSecurity,
      terminationGracePeriodSeconds: graceSeconds,
    },
    account,
    cluster: { imagePullSecrets: cluster?.spec.imagePullSecrets?.map(({ name }) => ({ name })) },
    affinity: { affinity },
    options: { nodeSelector, tolerations, priorityClassName, schedulerName, topologySpreadConstraints },
    container: contentsOf(recipe, settings),
    beside: undefined,
  };
  const named = Object.keys(recipe) as (keyof PodRecipe)[];
  const all = named.flatMap((part) => Object.entries(fields[part] ?? {}));
  return Object.fromEntries(all.filter(([, value]) => value !== undefined)) as unknown as V1PodSpec;
}

type Contents = Pick<V1PodSpec, "initContainers" | "containers" | "volumes">;

function contentsOf(recipe: PodRecipe, settings: PodInput["settings"]): Contents {
  const all = [recipe.container, ...(recipe.beside ?? [])].map((one) => ({
    recipe: one,
    running: "image" in one ? foreign(one) : ours(one, recipe.cluster, settings),
  }));
  const installers = all.flatMap(({ running }) => running.installers);
  const volumes = [
    ...all.flatMap(({ running }) => running.folders),
    ...all.flatMap((one) => one.recipe.volumes),
  ];
  return {
    ...(installers.length > 0 && { initContainers: installers }),
    containers: all.map((one) => containerOf(one.recipe, one.running)),
    volumes: volumes.flatMap((one) => one.volumes),
  };
}

/** A container's image, command and code volumes. */
interface Running extends Required<Pick<V1Container, "image" | "imagePullPolicy">> {
  readonly started: Pick<V1Container, "command" | "args">;
  readonly folders: readonly PodVolumes[];
}

const containerOf = (
  { name, env, ports, resources, probes, ending, volumes }: AnyContainer,
  { image, imagePullPolicy, started, folders }: Running,
): V1Container => ({
  name,
  image,
  imagePullPolicy,
  ...started,
  env,
  ...(ports && { ports }),
  resources,
  securityContext: hardened,
  ...probes,
  ...ending,
  volumeMounts: [...folders, ...volumes].flatMap(({ mounts }) => mounts),
});

function ours(
  { program, runsOn, resources }: ContainerRecipe,
  cluster: Cluster | undefined,
  settings: PodInput["settings"],
): Running & { readonly installers: V1Container[] } {
  const { imagePullPolicy = "IfNotPresent" } = cluster?.spec ?? {};
  const { images } = settings;
  const host = { ...settings, runsOn, resources, imagePullPolicy };
  const { image, command, installers, folders } = deliver(program, host);
  return {
    image: image ?? (cluster ? imageOf(runsOn, cluster.spec, images) : images[runsOn]),
    // `spec.imagePullPolicy` does not apply to containers that run the Porpoise image.
    imagePullPolicy: runsOn === "porpoise" ? "IfNotPresent" : imagePullPolicy,
    started: { command },
    installers,
    folders,
  };
}

const foreign = ({
  image,
  command,
  args,
}: ForeignRecipe): Running & { readonly installers: V1Container[] } => ({
  image,
  imagePullPolicy: "IfNotPresent",
  installers: [],
  folders: [],
  started: { ...(command && { command: [...command] }), ...(args && { args: [...args] }) },
});

/** Exposes a pod field, such as `status.podIP`, as an environment variable. */
export const podField = (name: string, fieldPath: string): V1EnvVar => ({
  name,
  valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
});
