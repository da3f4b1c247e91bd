/** Builds the intent: the desired state that the controller sends to the agents. */
import { bootstrapsWithData } from "../../../api/kinds/bootstrap";
import type { ClusterIntent, DesiredMember } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { getPreUpgradeOptions } from "./lifecycle/cleanShutdown";
import { parseDurationMs } from "../../../api/kinds/duration";
import { readForcedDemotion } from "../../../api/kinds/deposed";
import { listReleasedHolds } from "../../../api/kinds/eventHolds";
import { readFencedInstances } from "../../../api/kinds/fences";
import { ANNOTATION } from "../../../api/kinds/labels";
import { listDeclaredMembers, type DeclaredMember } from "../../../api/kinds/members";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { BUFFER_POOL_SIZE, computeMaxPoolBytes } from "../../../api/plan/bufferPool";
import { getServiceMysqlPort, needsDualStackAddresses } from "../../../api/plan/services";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { deriveLogOutputSettings } from "../../../api/plan/logs";
import { buildProxyPoolIntent } from "../../../api/plan/proxyPool";
import { getUsableMemory } from "../../../api/plan/resize";
import { buildSessionLimitsIntent } from "../../../api/plan/sessionLimits";
import { computeOnlineOptions } from "../../../api/plan/state";
import { resolveClusterForGroup, isStopRequested, type DefaultedCluster } from "./cluster";
import { isAwaitingFinalArchive } from "./lifecycle/finalArchive";
import type { ObservedInstance } from "./instance";
import { buildCorruptionIntent } from "./members/pageChecks";

/** The creation time in Unix ms, which distinguishes a recreated object, whose generation restarts at 1. */
export function getIntentEpoch({ metadata }: Pick<MySQLCluster, "metadata">): number {
  return Date.parse(metadata.creationTimestamp ?? "") || 0;
}

export function hasOutdatedIntent(
  { epoch, generation }: Pick<MemberStatus, "epoch" | "generation">,
  desired: Pick<ClusterIntent, "epoch" | "generation">,
): boolean {
  // An agent without an intent reports generation 0 and no epoch.
  if (epoch === undefined || epoch === desired.epoch) return generation < desired.generation;
  return epoch < desired.epoch;
}

/**
 * Returns a message if any volume holds another cluster's data, in which case its agent rejects the intent.
 * Only an administrator can decide whether to keep the ID or the data.
 */
export function describeForeignVolumes(
  { name: clusterName, namespace }: MySQLCluster["metadata"],
  ids: ClusterIds,
  members: readonly MemberStatus[],
): string | undefined {
  const { clusterId } = ids;
  const foreign = members.filter(
    // A member undoes an uncommitted data swap by itself.
    (member) => belongsToAnotherCluster(member, ids) && member.clusterId !== member.pendingClusterId,
  );
  const [first] = foreign;
  if (!first) return undefined;
  if (first.closed === true && first.formerClusterIds?.includes(clusterId))
    return (
      `${first.name} stays closed, because it holds the data of a recovery or restore that was never committed. To keep the other members' data, delete volume ${resourceNames.dataVolume(first.name)} and its pod. ` +
      `To replace their data with it, run: kubectl annotate mysql ${clusterName} -n ${namespace} --overwrite ${ANNOTATION.clusterId}=${first.clusterId} ${ANNOTATION.formerClusterIds}=${[...ids.formerClusterIds, clusterId].join(",")}`
    );
  const volumes = foreign
    .map((member) => `${resourceNames.dataVolume(member.name)} (cluster ID ${member.clusterId})`)
    .join(", ");
  const remedy = `restore Secret ${resourceNames.systemSecret(clusterName)} and set annotation ${ANNOTATION.clusterId}=${first.clusterId}`;
  return `These volumes belong to another cluster: ${volumes}. This cluster's ID is ${clusterId}. To keep their data, ${remedy}. Otherwise, delete the volumes and their pods.`;
}

export interface ClusterIds {
  readonly clusterId: string;
  /** The IDs that the cluster had before recoveries from quorum loss, oldest first. */
  readonly formerClusterIds: readonly string[];
}

/** A member with an ID from before a recovery still belongs to this cluster, and is being rebuilt. */
export function belongsToAnotherCluster({ clusterId }: MemberStatus, ids: ClusterIds): boolean {
  return clusterId !== undefined && clusterId !== ids.clusterId && !ids.formerClusterIds.includes(clusterId);
}

/** Builds the part of the intent that all agents share. The options depend on each member's memory. */
export function buildAgentIntent(
  context: ClusterIds & {
    readonly cluster: DefaultedCluster;
    readonly initialised: boolean;
    /** No member may be the primary until this data swap is committed or revoked. */
    readonly pendingClusterId?: string;
    /** `spec.stopped` is blocked (stopOrder.ts), so the cluster keeps serving. */
    readonly isStopBlocked?: boolean;
    /** An instance that stays a voter even if it has left the spec. */
    readonly requiredVoter?: string;
  },
  instances: readonly Pick<ObservedInstance, "name" | "isBeingRemoved" | "pod">[],
): Omit<ClusterIntent, "onlineConfig"> {
  const { cluster, clusterId, formerClusterIds, initialised, pendingClusterId, isStopBlocked } = context;
  const isStopped = (isStopRequested(cluster) && !isStopBlocked) || pendingClusterId !== undefined;
  const { failover, services, encryption } = cluster.spec;
  const keyRotation = encryption && cluster.metadata.annotations?.[ANNOTATION.rotate];
  const leaving = new Set(instances.flatMap((one) => (one.isBeingRemoved ? [one.name] : [])));
  const declared = listDeclaredMembers(cluster).map(toIntentMember);
  const retained = instances
    .filter(({ name }) => name === context.requiredVoter && !declared.some((one) => one.name === name))
    .map(({ name }): DesiredMember => ({ name, role: "voter" }));
  return {
    epoch: getIntentEpoch(cluster),
    generation: cluster.metadata.generation ?? 1,
    clusterId,
    members: [...declared, ...retained].filter(({ name }) => !leaving.has(name)),
    formerClusterIds,
    ...(pendingClusterId !== undefined && { pendingClusterId }),
    initialised,
    timing: {
      heartbeatMs: parseDurationMs(failover.heartbeat),
      electionTimeoutMs: parseDurationMs(failover.electionTimeout),
    },
    autoFailover: failover.auto,
    ...(failover.onDivergence === "rebuild" && { rebuildDiverged: true }),
    ...(failover.durability === "process" && { durability: "process" }),
    ...(bootstrapsWithData(cluster.spec) && { restored: true }),
    ...((isStopped || isAwaitingFinalArchive(cluster)) && { stopped: true }),
    ...buildZoneIntent(cluster, instances),
    ...buildAsyncIntent(cluster.spec),
    ...buildDelayIntent(cluster.spec),
    ...buildGroupIntent(cluster, clusterId),
    ...buildAccessIntent(cluster.spec),
    ...(keyRotation !== undefined && { keyRotation }),
    ...buildEventIntent(cluster),
    ...buildFencingIntent(cluster),
    ...buildRebuildIntent(cluster),
    ...buildSessionLimitsIntent(cluster.spec),
    ...buildLogIntent(cluster.spec),
    ...buildProxyPoolIntent(cluster.spec),
    ...buildCorruptionIntent(cluster),
    ...(needsDualStackAddresses(cluster.spec) && { bothFamilies: true }),
    ...buildServicePortIntent(cluster.spec),
    maxLagMs: parseDurationMs(services.replicas.maxLag),
    usePrimary: services.replicas.usePrimary,
  };
}

function buildServicePortIntent({
  services,
  readReplicas = [],
}: DefaultedCluster["spec"]): Pick<ClusterIntent, "servicePorts"> {
  const ports = [
    { name: "primary", service: services.primary },
    { name: "replicas", service: services.replicas },
    ...readReplicas,
  ]
    .map(({ name, service }) => [name, getServiceMysqlPort(service)] as const)
    .filter(([, port]) => port !== MYSQL_PORT);
  return ports.length === 0 ? {} : { servicePorts: Object.fromEntries(ports) };
}

function buildEventIntent(cluster: DefaultedCluster): Pick<ClusterIntent, "releasedHolds"> {
  const releasedHolds = listReleasedHolds(cluster);
  return releasedHolds.length === 0 ? {} : { releasedHolds };
}

const buildDelayIntent = ({
  failover,
}: DefaultedCluster["spec"]): Pick<ClusterIntent, "catchUpDelayMs" | "drainDelayMs"> => ({
  ...(failover.catchUpDelay !== undefined && { catchUpDelayMs: parseDurationMs(failover.catchUpDelay) }),
  ...(failover.drainDelay !== undefined && { drainDelayMs: parseDurationMs(failover.drainDelay) }),
});

const buildAsyncIntent = ({ topology, failover }: DefaultedCluster["spec"]): Pick<ClusterIntent, "lossy"> =>
  topology === "async" ? { lossy: { waitMs: parseDurationMs(failover.wait) } } : {};

/** A group that is bootstrapped again is compared with `published`, so that it never opens with less data. */
function buildGroupIntent(
  { metadata, spec, status }: DefaultedCluster,
  clusterId: string,
): Pick<ClusterIntent, "published" | "consistency" | "writers"> {
  if (spec.topology !== "group") return {};
  // Transactions from before a restore or recovery were deliberately discarded.
  const members = status?.clusterId === clusterId ? status.members : undefined;
  const published = members?.find(({ name }) => name === status?.primary)?.executed;
  const { consistency, multiPrimary, writers = "one" } = spec.group ?? {};
  return {
    ...(published !== undefined && { published }),
    ...(consistency && { consistency }),
    // Only a single-primary group can be made read-only in favour of another cluster.
    ...(multiPrimary && !readForcedDemotion({ metadata }) && !status?.replicaOf && { writers }),
  };
}

const buildAccessIntent = ({
  readOnly,
  rootAccess,
}: DefaultedCluster["spec"]): Pick<ClusterIntent, "readOnly" | "remoteRoot"> => ({
  ...(readOnly && { readOnly }),
  ...(rootAccess === "remote" && { remoteRoot: true }),
});

function buildLogIntent(spec: DefaultedCluster["spec"]): Pick<ClusterIntent, "logs"> {
  const logs = deriveLogOutputSettings(spec);
  return logs === undefined ? {} : { logs };
}

function buildFencingIntent(cluster: DefaultedCluster): Pick<ClusterIntent, "fenced"> {
  const fenced = Object.entries(readFencedInstances(cluster)).map(([name, { by, since }]) => ({
    name,
    by,
    since,
  }));
  return fenced.length === 0 ? {} : { fenced };
}

/** The reconcile that deletes a volume also writes the status, so the new member's first intent has this. */
function buildRebuildIntent({ status }: DefaultedCluster): Pick<ClusterIntent, "rebuilding"> {
  const rebuilding = (status?.members ?? []).filter((one) => one.rebuilding).map(({ name }) => name);
  return rebuilding.length === 0 ? {} : { rebuilding };
}

function toIntentMember({ name, kind, group, delay }: DeclaredMember): DesiredMember {
  const delayMs = parseDurationMs(delay);
  return { name, role: kind, ...(kind === "learner" && { pool: group }), ...(delayMs > 0 && { delayMs }) };
}

/** Controls whether mysqld purges expired binary logs. */
const AUTO_PURGE = "binlog_expire_logs_auto_purge";

/**
 * Returns the member's dynamic options, sized for its pod's current memory. Purging is disabled while the
 * member retains binary logs for the archive (capabilities/backup/archive).
 */
export function buildMemberOptionsIntent(
  cluster: DefaultedCluster,
  instance: ObservedInstance,
): Pick<ClusterIntent, "onlineConfig" | "maxPoolBytes"> {
  const { name, kind, group, pod, pendingResize } = instance;
  if (kind === "witness") return { onlineConfig: {} };
  const present =
    pod?.memoryBytes === undefined
      ? resolveClusterForGroup(cluster, group).spec.resources
      : { requests: { memory: pod.memoryBytes }, limits: { memory: pod.memoryLimitBytes } };
  // A container that is shrinking can rely only on its future size.
  const memory = getUsableMemory(present, pendingResize?.desired);
  const online = computeOnlineOptions(cluster.spec, memory);
  // The option is always sent, because an omitted option keeps its previous value.
  const isRetainingLogs = cluster.status?.backup?.keepingLogs?.includes(name) === true;
  const purges = { [AUTO_PURGE]: isRetainingLogs ? "OFF" : (online[AUTO_PURGE] ?? "ON") };
  // A user who asks for more than fits has been warned, and gets at most that.
  const maxPoolBytes = Math.max(computeMaxPoolBytes(memory.limitBytes), Number(online[BUFFER_POOL_SIZE]));
  return {
    onlineConfig: { ...online, ...purges, ...getPreUpgradeOptions(cluster, instance) },
    ...(Number.isSafeInteger(maxPoolBytes) && { maxPoolBytes }),
  };
}

/**
 * Maps members to zones for `spec.failover.zones`. A member without a pod keeps its last known zone, so that
 * writes wait for its return instead of continuing because its zone was forgotten.
 */
function buildZoneIntent(
  { spec, status }: DefaultedCluster,
  instances: readonly Pick<ObservedInstance, "name" | "pod">[],
): Pick<ClusterIntent, "zones"> {
  const { zones: rule } = spec.failover;
  if (rule === undefined) return {};
  const known = instances.flatMap(({ name, pod }) => {
    const zone = pod?.zone ?? status?.members?.find((one) => one.name === name)?.zone;
    return zone === undefined ? [] : [[name, zone] as const];
  });
  return { zones: { rule, of: Object.fromEntries(known) } };
}
