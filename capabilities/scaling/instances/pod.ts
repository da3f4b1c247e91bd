/** Builds a member's pod template (architecture.md, Instances). */
import { createHash } from "node:crypto";
import type {
  V1EmptyDirVolumeSource,
  V1EnvVar,
  V1PodAntiAffinity,
  V1PodTemplateSpec,
  V1Probe,
  V1Volume,
} from "@kubernetes/client-node";
import { AGENT_PORT, AGENT_HEALTH_PORT, MYSQL_PORT } from "../../../api/wire/agent";
import { PORPOISE_VERSION } from "../../../api/generated/version";
import { ANNOTATION, LABEL, buildClusterLabels } from "../../../api/kinds/labels";
import { INSTANCES_GROUP, type DeclaredMember } from "../../../api/kinds/members";
import { getMysqlMemoryBytes } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { resolveComponentImage } from "../../../api/mysql/images";
import { computeServerId } from "../../../api/mysql/serverId";
import { CLIENT_OPTIONS_DIRECTORY, POD_ENV, POD_PATHS, REQUIRED_SECRET_KEYS } from "../../../api/wire/paths";
import { getOptionSetName } from "../../../api/plan/groups";
import { serializePodTemplateFields } from "../../../api/plan/rollout";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { MY_CNF_KEY, getPoolMyCnfKey } from "../../core/cluster/options/configFiles";
import { addKeyProvider, selectKeyProvider } from "../../core/cluster/pods/keyProvider";
import {
  buildPodTemplate,
  buildDownwardApiEnvVar,
  type BundleContainerDefinition,
  type PodTemplateDefinition,
} from "../../core/cluster/pods/pod";
import { withDefaultResourceLimits, buildMysqlResources } from "../../core/cluster/pods/resources";
import { SECRET_FILE_MODE } from "../../core/cluster/pods/security";
import {
  buildMysqldVolumes,
  mountReadOnly,
  buildSecretVolume,
  type PodVolumes,
} from "../../core/cluster/pods/volumes";
import type { ControllerSettings } from "../../core/cluster/settings";
import { STARTUP_OPTIONS_ANNOTATION } from "../../core/cluster/options/startupOptions";
import { buildPodEncryptionSettings } from "./encryption";
import { buildExtraVolumeMounts } from "./extraVolumes";
import { getRequiredArchitecture } from "./architecture";
import { withAutoscalerAnnotations } from "./nodeAutoscalers";
import { buildDataVolumeMount } from "./emptyDirStorage";
import type { MyCnfOptions } from "../../../api/plan/effectiveOptions";

/** Leaves space for a dump that a user creates in the pod. */
const TMP_LIMIT = "10Gi";

const ZONE_LABEL = "topology.kubernetes.io/zone";

export interface MemberPodInput {
  /** The cluster with the settings of the member's group (resolveClusterForGroup). */
  readonly cluster: DefaultedCluster;
  readonly member: DeclaredMember;
  readonly options: MyCnfOptions;
  readonly settings: ControllerSettings;
  /** Defaults to 1, and is 0 in a stopped cluster. */
  readonly replicas?: number;
}

/** These labels must never change, because a StatefulSet's selector is immutable. */
export function buildInstanceSelector(cluster: string, instance: string): Record<string, string> {
  return { [LABEL.cluster]: cluster, [LABEL.member]: instance };
}

/** Used on both the StatefulSet and the pod. */
export function buildMemberLabels(
  clusterName: string,
  { name, group }: DeclaredMember,
): Record<string, string> {
  const pool: Record<string, string> = group === INSTANCES_GROUP ? {} : { [LABEL.pool]: group };
  return {
    ...buildClusterLabels(clusterName, "instance"),
    ...buildInstanceSelector(clusterName, name),
    ...pool,
  };
}

/**
 * Hashes the user-controlled parts of the pod. A pod with another revision is restarted. The agent's image,
 * probes and mounts are excluded, so that upgrading Porpoise does not restart MySQL.
 */
export function computePodRevision({
  cluster,
  settings,
}: Pick<MemberPodInput, "cluster" | "settings">): string {
  const image = resolveComponentImage("engine", cluster.spec, settings.images);
  const text = serializePodTemplateFields(cluster.spec, image);
  return createHash("sha256").update(text).digest("hex").slice(0, 10);
}

export function buildMemberPodTemplate(input: MemberPodInput): V1PodTemplateSpec {
  const { cluster, member, settings } = input;
  const { pod } = cluster.spec;
  const options: Record<string, string> =
    member.kind === "witness" ? {} : { [STARTUP_OPTIONS_ANNOTATION]: JSON.stringify(input.options) };
  const { affinity, options: podOptions = {} } = buildScheduling(input);
  const provider = selectKeyProvider(cluster.spec, [cluster.spec.encryption?.keyring]);
  const template = buildPodTemplate({
    settings,
    metadata: {
      labels: buildMemberLabels(cluster.metadata.name, member),
      annotations: {
        [ANNOTATION.revision]: computePodRevision(input),
        [ANNOTATION.release]: PORPOISE_VERSION,
        [ANNOTATION.requestedImage]: resolveComponentImage("engine", cluster.spec, settings.images),
        ...options,
      },
    },
    definition: {
      serviceAccount: {
        serviceAccountName: pod.serviceAccountName ?? resourceNames.serviceAccount(cluster.metadata.name),
      },
      hasServiceLinks: true,
      graceSeconds: pod.terminationGracePeriodSeconds,
      cluster,
      affinity,
      architecture: getRequiredArchitecture(cluster, member.name),
      options: addKeyProvider(podOptions, provider),
      container: buildMysqlContainer(input),
    },
  });
  return withAutoscalerAnnotations(template, cluster, member);
}

/**
 * By default, prefers to spread members across nodes and zones: the voters and witness as one set, and each pool
 * separately.
 */
function buildScheduling({
  cluster,
  member,
}: MemberPodInput): Pick<PodTemplateDefinition, "affinity" | "options"> {
  const { metadata, spec } = cluster;
  const { pod } = spec;
  const own = { matchLabels: { [LABEL.cluster]: metadata.name, [LABEL.component]: "instance" } };
  const voting = { ...own, matchExpressions: [{ key: LABEL.pool, operator: "DoesNotExist" } as const] };
  const pooled = { matchLabels: { ...own.matchLabels, [LABEL.pool]: member.group } };
  const term = { labelSelector: member.kind === "learner" ? pooled : voting, topologyKey: pod.topologyKey };
  // Without a spread constraint, free resources and cached images can outweigh the preferred anti-affinity.
  // It is only a preference, so a single node still works.
  const spread = { ...term, maxSkew: 1, whenUnsatisfiable: "ScheduleAnyway" } as const;
  const topologySpreadConstraints =
    pod.topologySpreadConstraints ?? (pod.antiAffinity === "preferred" ? [spread] : undefined);
  const prefer = (topologyKey: string) => ({ weight: 100, podAffinityTerm: { ...term, topologyKey } });
  // This is not a spread constraint, because the scheduler ignores all of a pod's soft constraints for a node
  // that lacks one of their labels, and many nodes have no zone.
  const hasOwnSpread = pod.topologySpreadConstraints !== undefined || pod.topologyKey === ZONE_LABEL;
  const zones = hasOwnSpread ? [] : [prefer(ZONE_LABEL)];
  const terms: Readonly<Record<typeof pod.antiAffinity, Terms | undefined>> = {
    none: undefined,
    preferred: { preferredDuringSchedulingIgnoredDuringExecution: [...zones, prefer(pod.topologyKey)] },
    required: {
      requiredDuringSchedulingIgnoredDuringExecution: [term],
      ...(zones.length > 0 && { preferredDuringSchedulingIgnoredDuringExecution: zones }),
    },
  };
  const defaultTerms = terms[pod.antiAffinity];
  const podAntiAffinity = defaultTerms && mergeAntiAffinity(defaultTerms, pod.affinity?.podAntiAffinity);
  const affinity = { ...pod.affinity, ...(podAntiAffinity && { podAntiAffinity }) };
  return { affinity, options: { ...pod, topologySpreadConstraints } };
}

/** The required and preferred lists of a V1PodAntiAffinity. */
type Terms = Readonly<Record<string, readonly unknown[]>>;

/** Appends the user's terms to each list, so that all of them apply. */
function mergeAntiAffinity(
  defaults: Terms,
  userTerms: Readonly<Record<string, unknown>> = {},
): V1PodAntiAffinity {
  const lists = Object.entries(defaults).map(([when, terms]) => [
    when,
    [...terms].concat(userTerms[when] ?? []),
  ]);
  return { ...userTerms, ...Object.fromEntries(lists) } as V1PodAntiAffinity;
}

function buildMysqlContainer(input: MemberPodInput): BundleContainerDefinition {
  const { cluster, member } = input;
  const own = buildMysqlResources(cluster);
  const encryption = buildPodEncryptionSettings(cluster, member, input.options);
  return {
    name: "mysql",
    imageComponent: "engine",
    invocation: { bundle: "supervisor.js", isUpdatedInPlace: true },
    env: [...buildEnvironment(input), ...encryption.env, ...withClientDefaults(cluster.spec.pod.env ?? [])],
    ports: [
      { name: "mysql", containerPort: MYSQL_PORT },
      { name: "agent", containerPort: AGENT_PORT },
      { name: "health", containerPort: AGENT_HEALTH_PORT },
    ],
    resources: member.kind === "witness" ? withDefaultResourceLimits(own) : own,
    probes: {
      // The agent reports liveness early, without waiting for a clone or for other members.
      startupProbe: buildProbe("/livez", { periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 300 }),
      // The supervisor restarts an agent and the election replaces a primary long before this.
      livenessProbe: buildProbe("/livez", { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12 }),
      // Readiness is displayed and counts for the disruption budget. The data Services do not depend on it.
      readinessProbe: buildProbe("/readyz", { periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 3 }),
    },
    volumes: [...buildVolumes(input), ...encryption.volumes, ...buildExtraVolumeMounts(cluster, member)],
  };
}

/**
 * Makes a plain `mysql` in the pod use utf8mb4 (agent/assembly/clientOptions.ts). The locale lets its line editor accept
 * non-ASCII input. The user's own values take precedence.
 */
function withClientDefaults(userEnv: readonly V1EnvVar[]): V1EnvVar[] {
  const defaults = [
    { name: "LANG", value: "C.UTF-8" },
    { name: "MYSQL_HOME", value: `${POD_PATHS.run}/${CLIENT_OPTIONS_DIRECTORY}` },
  ];
  return [...defaults.filter(({ name }) => !userEnv.some((own) => own.name === name)), ...userEnv];
}

function buildProbe(path: string, timing: Partial<V1Probe>): V1Probe {
  return { httpGet: { path, port: "health", scheme: "HTTP" }, ...timing };
}

function buildEnvironment({ cluster, member }: MemberPodInput): V1EnvVar[] {
  return [
    { name: POD_ENV.cluster, value: cluster.metadata.name },
    { name: POD_ENV.instance, value: member.name },
    ...(member.kind === "witness" ? [{ name: POD_ENV.role, value: "witness" }] : []),
    { name: POD_ENV.serverId, value: String(computeServerId(cluster, member)) },
    ...(cluster.spec.topology === "group" ? [{ name: POD_ENV.topology, value: "group" }] : []),
    buildDownwardApiEnvVar(POD_ENV.namespace, "metadata.namespace"),
    buildDownwardApiEnvVar(POD_ENV.pod, "metadata.name"),
    buildDownwardApiEnvVar(POD_ENV.podIp, "status.podIP"),
    buildDownwardApiEnvVar(POD_ENV.node, "spec.nodeName"),
    buildDownwardApiEnvVar(POD_ENV.podUid, "metadata.uid"),
    // The downward API would report the node's memory if the container has no limit.
    { name: POD_ENV.memory, value: String(getMysqlMemoryBytes(cluster)) },
    {
      name: POD_ENV.shutdownLimit,
      value: String(shutdownLimitMs(cluster.spec.pod.terminationGracePeriodSeconds)),
    },
  ];
}

/** Slightly below the grace period, so that the supervisor stops everything before the kubelet kills it. */
const shutdownLimitMs = (graceSeconds: number): number =>
  1_000 * graceSeconds - Math.min(5_000, 200 * graceSeconds);

/**
 * The temporary directory is on the node's disk, and Porpoise writes nothing large there
 * (agent/mysqld/storage/spill.ts). The size limit evicts this pod, instead of its neighbours, if a user fills it.
 * There is no limit if a MySQL option points to the directory.
 */
function buildTmpVolumeSource(options: MyCnfOptions): V1EmptyDirVolumeSource {
  const isUsed = Object.values(options).some((value) => value.startsWith(POD_PATHS.tmp));
  return isUsed ? {} : { sizeLimit: TMP_LIMIT };
}

function buildVolumes({ cluster, member, options }: MemberPodInput): PodVolumes[] {
  const size = member.kind === "witness" ? "" : getOptionSetName(cluster.spec, member);
  const clusterName = cluster.metadata.name;
  const items = size === "" ? {} : { items: [{ key: getPoolMyCnfKey(size), path: MY_CNF_KEY }] };
  const keys = (name: string, directory: string, from: readonly string[]) => ({
    secret: { name, items: from.map((key) => ({ key, path: `${directory}/${key}` })) },
  });
  const sources = [
    keys(resourceNames.systemSecret(clusterName), "system", REQUIRED_SECRET_KEYS.system),
    keys(resourceNames.rootSecret(clusterName), "root", REQUIRED_SECRET_KEYS.root),
    keys(resourceNames.appSecret(clusterName), "app", REQUIRED_SECRET_KEYS.app),
  ];
  const passwords: V1Volume = { name: "secrets", projected: { defaultMode: SECRET_FILE_MODE, sources } };
  return [
    buildMysqldVolumes(buildDataVolumeMount(cluster), buildTmpVolumeSource(options)),
    mountReadOnly(
      cluster.secretOptions
        ? {
            name: "config",
            secret: {
              secretName: resourceNames.configSecret(clusterName),
              defaultMode: SECRET_FILE_MODE,
              ...items,
            },
          }
        : { name: "config", configMap: { name: resourceNames.configMap(clusterName), ...items } },
      POD_PATHS.config,
    ),
    mountReadOnly(buildSecretVolume("tls", resourceNames.tlsSecret(clusterName)), POD_PATHS.tls),
    mountReadOnly(buildSecretVolume("agent-tls", resourceNames.agentSecret(clusterName)), POD_PATHS.agentTls),
    mountReadOnly(passwords, POD_PATHS.secrets),
  ];
}
