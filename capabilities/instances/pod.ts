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
import { AGENT_PORT, HEALTH_PORT, MYSQL_PORT } from "../../api/wire/agent";
import { ANNOTATION, LABEL, clusterLabels } from "../../api/kinds/labels";
import { VOTERS, type SpecMember } from "../../api/kinds/members";
import { memoryBytes } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { imageOf } from "../../api/mysql/images";
import { serverId } from "../../api/mysql/serverId";
import { CLIENT_OPTIONS_DIRECTORY, POD_ENV, POD_PATHS, SECRET_KEYS } from "../../api/wire/paths";
import { sizeOf } from "../../api/plan/groups";
import { templateText } from "../../api/plan/rollout";
import type { Cluster } from "../cluster/cluster";
import { MY_CNF, poolCnf } from "../cluster/configFiles";
import type { Options } from "../cluster/options";
import { buildPod, podField, type ContainerRecipe, type PodRecipe } from "../cluster/pods/pod";
import { limited, resources } from "../cluster/pods/resources";
import { SECRET_MODE } from "../cluster/pods/security";
import { engineFolders, readOnly, secretVolume, type PodVolumes } from "../cluster/pods/volumes";
import type { Settings } from "../cluster/settings";
import { STARTED_WITH } from "../cluster/optionChanges";
import { encryptionParts } from "./encryption";
import { extraFolders } from "./extraVolumes";
import { dataFolder } from "./podData";

/** Leaves space for a dump that a user creates in the pod. */
const TMP_LIMIT = "10Gi";

export interface InstanceInput {
  /** The cluster with the settings of the member's group (resolveClusterForGroup). */
  readonly cluster: Cluster;
  readonly member: SpecMember;
  readonly options: Options;
  readonly settings: Settings;
  /** Defaults to 1, and is 0 in a stopped cluster. */
  readonly replicas?: number;
}

/** These labels must never change, because a StatefulSet's selector is immutable. */
export function instanceSelector(cluster: string, instance: string): Record<string, string> {
  return { [LABEL.cluster]: cluster, [LABEL.member]: instance };
}

/** Used on both the StatefulSet and the pod. */
export function memberLabels(c: string, { name, group }: SpecMember): Record<string, string> {
  const pool: Record<string, string> = group === VOTERS ? {} : { [LABEL.pool]: group };
  return { ...clusterLabels(c, "instance"), ...instanceSelector(c, name), ...pool };
}

/**
 * Hashes the user-controlled parts of the pod. A pod with another revision is restarted. The agent's image,
 * probes and mounts are excluded, so that upgrading Porpoise does not restart MySQL.
 */
export function templateRevision({ cluster, settings }: Pick<InstanceInput, "cluster" | "settings">): string {
  const text = templateText(cluster.spec, imageOf("engine", cluster.spec, settings.images));
  return createHash("sha256").update(text).digest("hex").slice(0, 10);
}

export function podTemplate(input: InstanceInput): V1PodTemplateSpec {
  const { cluster, member, settings } = input;
  const { pod } = cluster.spec;
  const options: Record<string, string> =
    member.kind === "witness" ? {} : { [STARTED_WITH]: JSON.stringify(input.options) };
  return buildPod({
    settings,
    metadata: {
      labels: memberLabels(cluster.metadata.name, member),
      annotations: { [ANNOTATION.revision]: templateRevision(input), ...options },
    },
    recipe: {
      account: { serviceAccountName: pod.serviceAccountName ?? names.serviceAccount(cluster.metadata.name) },
      hasServiceLinks: true,
      graceSeconds: pod.terminationGracePeriodSeconds,
      cluster,
      ...scheduling(input),
      container: mysqlContainer(input),
    },
  });
}

/**
 * By default, prefers to spread members across nodes: the voters and witness as one set, and each pool
 * separately.
 */
function scheduling({ cluster, member }: InstanceInput): Pick<PodRecipe, "affinity" | "options"> {
  const { metadata, spec } = cluster;
  const { pod } = spec;
  const own = { matchLabels: { [LABEL.cluster]: metadata.name, [LABEL.component]: "instance" } };
  const voting = { ...own, matchExpressions: [{ key: LABEL.pool, operator: "DoesNotExist" } as const] };
  const pooled = { matchLabels: { ...own.matchLabels, [LABEL.pool]: member.group } };
  const term = {
    labelSelector: member.kind === "learner" ? pooled : voting,
    topologyKey: pod.topologyKey,
  };
  // Without a spread constraint, free resources and cached images can outweigh the preferred anti-affinity.
  // It is only a preference, so a single node still works.
  const spread = { ...term, maxSkew: 1, whenUnsatisfiable: "ScheduleAnyway" } as const;
  const topologySpreadConstraints =
    pod.topologySpreadConstraints ?? (pod.antiAffinity === "preferred" ? [spread] : undefined);
  const terms: Readonly<Record<typeof pod.antiAffinity, Terms | undefined>> = {
    none: undefined,
    preferred: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }] },
    required: { requiredDuringSchedulingIgnoredDuringExecution: [term] },
  };
  const apart = terms[pod.antiAffinity];
  const podAntiAffinity = apart && joined(apart, pod.affinity?.podAntiAffinity);
  const affinity = { ...pod.affinity, ...(podAntiAffinity && { podAntiAffinity }) };
  return { affinity, options: { ...pod, topologySpreadConstraints } };
}

/** The required and preferred lists of a V1PodAntiAffinity. */
type Terms = Readonly<Record<string, readonly unknown[]>>;

/** Appends the user's terms to each list, so that all of them apply. */
function joined(ours: Terms, own: Readonly<Record<string, unknown>> = {}): V1PodAntiAffinity {
  const lists = Object.entries(ours).map(([when, terms]) => [when, [...terms].concat(own[when] ?? [])]);
  return { ...own, ...Object.fromEntries(lists) } as V1PodAntiAffinity;
}

function mysqlContainer(input: InstanceInput): ContainerRecipe {
  const { cluster, member } = input;
  const own = resources(cluster);
  const encryption = encryptionParts(cluster, member);
  return {
    name: "mysql",
    runsOn: "engine",
    program: { bundle: "supervisor.js", isRenewed: true },
    env: [...environment(input), ...encryption.env, ...withClientDefaults(cluster.spec.pod.env ?? [])],
    ports: [
      { name: "mysql", containerPort: MYSQL_PORT },
      { name: "agent", containerPort: AGENT_PORT },
      { name: "health", containerPort: HEALTH_PORT },
    ],
    resources: member.kind === "witness" ? limited(own) : own,
    probes: {
      // The agent reports liveness early, without waiting for a clone or for other members.
      startupProbe: probe("/livez", { periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 300 }),
      // The supervisor restarts an agent and the election replaces a primary long before this.
      livenessProbe: probe("/livez", { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12 }),
      // Readiness is displayed and counts for the disruption budget. The data Services do not depend on it.
      readinessProbe: probe("/readyz", { periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 3 }),
    },
    volumes: [...volumes(input), ...encryption.volumes, ...extraFolders(cluster, member)],
  };
}

/**
 * Makes a plain `mysql` in the pod use utf8mb4 (agent/clientOptions.ts). The locale lets its line editor accept
 * non-ASCII input. The user's own values take precedence.
 */
function withClientDefaults(userEnv: readonly V1EnvVar[]): V1EnvVar[] {
  const defaults = [
    { name: "LANG", value: "C.UTF-8" },
    { name: "MYSQL_HOME", value: `${POD_PATHS.run}/${CLIENT_OPTIONS_DIRECTORY}` },
  ];
  return [...defaults.filter(({ name }) => !userEnv.some((own) => own.name === name)), ...userEnv];
}

function probe(path: string, timing: Partial<V1Probe>): V1Probe {
  return { httpGet: { path, port: "health", scheme: "HTTP" }, ...timing };
}

function environment({ cluster, member }: InstanceInput): V1EnvVar[] {
  return [
    { name: POD_ENV.cluster, value: cluster.metadata.name },
    { name: POD_ENV.instance, value: member.name },
    ...(member.kind === "witness" ? [{ name: POD_ENV.role, value: "witness" }] : []),
    { name: POD_ENV.serverId, value: String(serverId(cluster, member)) },
    ...(cluster.spec.topology === "group" ? [{ name: POD_ENV.topology, value: "group" }] : []),
    ...(cluster.spec.failover.durability === "disk" ? [{ name: POD_ENV.durability, value: "disk" }] : []),
    podField(POD_ENV.namespace, "metadata.namespace"),
    podField(POD_ENV.pod, "metadata.name"),
    podField(POD_ENV.podIp, "status.podIP"),
    podField(POD_ENV.node, "spec.nodeName"),
    // The downward API would report the node's memory if the container has no limit.
    { name: POD_ENV.memory, value: String(memoryBytes(cluster)) },
    {
      name: POD_ENV.shutdownLimit,
      value: String(shutdownLimitMs(cluster.spec.pod.terminationGracePeriodSeconds)),
    },
  ];
}

/**
 * Slightly shorter than the grace period, so that the supervisor stops everything before the kubelet kills
 * it.
 */
const shutdownLimitMs = (graceSeconds: number): number =>
  1_000 * graceSeconds - Math.min(5_000, 200 * graceSeconds);

/**
 * The temporary directory is on the node's disk, and Porpoise writes nothing large there
 * (agent/mysqld/spill.ts). The size limit evicts this pod, instead of its neighbours, if a user fills it.
 * There is no limit if a MySQL option points to the directory.
 */
function temporary(options: Options): V1EmptyDirVolumeSource {
  const isUsed = Object.values(options).some((value) => value.startsWith(POD_PATHS.tmp));
  return isUsed ? {} : { sizeLimit: TMP_LIMIT };
}

function volumes({ cluster, member, options }: InstanceInput): PodVolumes[] {
  const size = member.kind === "witness" ? "" : sizeOf(cluster.spec, member);
  const c = cluster.metadata.name;
  const items = size === "" ? {} : { items: [{ key: poolCnf(size), path: MY_CNF }] };
  const keys = (name: string, directory: string, from: readonly string[]) => ({
    secret: { name, items: from.map((key) => ({ key, path: `${directory}/${key}` })) },
  });
  const sources = [
    keys(names.systemSecret(c), "system", SECRET_KEYS.system),
    keys(names.rootSecret(c), "root", SECRET_KEYS.root),
    keys(names.appSecret(c), "app", SECRET_KEYS.app),
  ];
  const passwords: V1Volume = { name: "secrets", projected: { defaultMode: SECRET_MODE, sources } };
  return [
    engineFolders(dataFolder(cluster), temporary(options)),
    readOnly({ name: "config", configMap: { name: names.configMap(c), ...items } }, POD_PATHS.config),
    readOnly(secretVolume("tls", names.tlsSecret(c)), POD_PATHS.tls),
    readOnly(secretVolume("agent-tls", names.agentSecret(c)), POD_PATHS.agentTls),
    readOnly(passwords, POD_PATHS.secrets),
  ];
}
