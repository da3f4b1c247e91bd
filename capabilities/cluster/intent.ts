/** What the agents are told. Pure. */
import { beginsWithData } from "../../api/kinds/bootstrap";
import type { Intent, WantedMember } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { closingOptions } from "./cleanStop";
import { parseDurationMs } from "../../api/kinds/duration";
import { depositionOf } from "../../api/kinds/deposed";
import { fencesOf } from "../../api/kinds/fences";
import { ANNOTATION } from "../../api/kinds/labels";
import { membersOf, type SpecMember } from "../../api/kinds/members";
import { memoryBytes, type MySQLCluster } from "../../api/kinds/mysqlcluster";
import { names } from "../../api/kinds/names";
import { wantsBothFamilies } from "../../api/plan/services";
import { printedLogs } from "../../api/plan/logs";
import { onlineConfig } from "../../api/plan/state";
import { groupCluster, isStopped, type Cluster } from "./cluster";
import type { ObservedInstance } from "./instance";
import { memoryFor } from "./sizing";
import { zonesIn } from "./zones";

/** Which object of this name it is: one made anew counts its generations from 1 again. ms since 1970. */
export function epochOf({ metadata }: Pick<MySQLCluster, "metadata">): number {
  return Date.parse(metadata.creationTimestamp ?? "") || 0;
}

/** Whether a member holds an intent from before `wanted`. */
export function isBehind(
  { epoch, generation }: Pick<MemberStatus, "epoch" | "generation">,
  wanted: Pick<Intent, "epoch" | "generation">,
): boolean {
  // Without an intent it has generation 0, and no epoch.
  if (epoch === undefined || epoch === wanted.epoch) return generation < wanted.generation;
  return epoch < wanted.epoch;
}

/**
 * What to do when volumes hold another cluster's data: their agents refuse our intent. undefined = they do
 * not. Neither the id nor the data is guessed away: only a person knows which of the two is wanted.
 */
export function foreignVolumes(
  c: string,
  ids: ClusterIds,
  members: readonly MemberStatus[],
): string | undefined {
  const { clusterId } = ids;
  const foreign = members.filter((member) => isForeign(member, ids));
  const [first] = foreign;
  if (!first) return undefined;
  const whose = foreign.map((member) => `${names.dataVolume(member.name)} of ${member.clusterId}`).join(", ");
  const keep = `restore Secret ${names.systemSecret(c)} and set annotation ${ANNOTATION.clusterId}=${first.clusterId}`;
  return `Volumes belong to another cluster than ${clusterId}: ${whose}. To keep their data, ${keep}; else delete them and their pods.`;
}

/** What a cluster is known by. */
export interface ClusterIds {
  readonly clusterId: string;
  /** Ids it had before recoveries after the loss of a majority, oldest first. */
  readonly formerClusterIds: readonly string[];
}

/**
 * Whether a member's volume belongs to another cluster. One of before a recovery is ours: it is being
 * rebuilt.
 */
export function isForeign({ clusterId }: MemberStatus, ids: ClusterIds): boolean {
  return clusterId !== undefined && clusterId !== ids.clusterId && !ids.formerClusterIds.includes(clusterId);
}

/** The intent of this cluster, the same for every agent but for the options that its memory decides. */
export function intentOf(
  context: ClusterIds & {
    readonly cluster: Cluster;
    readonly initialised: boolean;
    /** Nobody may lead for now, though the pods stay. */
    readonly closed?: boolean;
    /** `spec.stopped` must wait (stopOrder.ts): until then it serves. */
    readonly isHeld?: boolean;
  },
  instances: readonly Pick<ObservedInstance, "name" | "leaving" | "pod">[],
): Omit<Intent, "onlineConfig"> {
  const { cluster, clusterId, formerClusterIds, initialised, closed = false, isHeld = false } = context;
  const { failover, services, encryption } = cluster.spec;
  const keyRotation = encryption && cluster.metadata.annotations?.[ANNOTATION.rotate];
  const leaving = new Set(instances.flatMap((one) => (one.leaving ? [one.name] : [])));
  return {
    epoch: epochOf(cluster),
    generation: cluster.metadata.generation ?? 1,
    clusterId,
    members: membersOf(cluster)
      .filter(({ name }) => !leaving.has(name))
      .map(wantedMember),
    formerClusterIds,
    initialised,
    timing: {
      heartbeatMs: parseDurationMs(failover.heartbeat),
      electionTimeoutMs: parseDurationMs(failover.electionTimeout),
    },
    autoFailover: failover.auto,
    ...(failover.onDivergence === "rebuild" && { rebuildDiverged: true }),
    ...(beginsWithData(cluster.spec) && { restored: true }),
    ...(((isStopped(cluster) && !isHeld) || closed) && { stopped: true }),
    ...zonesIn(cluster, instances),
    ...lossyIn(cluster.spec),
    ...delaysIn(cluster.spec),
    ...groupIn(cluster, clusterId),
    ...accessIn(cluster.spec),
    ...(keyRotation !== undefined && { keyRotation }),
    ...fencedIn(cluster),
    ...logsIn(cluster.spec),
    ...(wantsBothFamilies(cluster.spec) && { bothFamilies: true }),
    maxLagMs: parseDurationMs(services.replicas.maxLag),
    usePrimary: services.replicas.usePrimary,
  };
}

const delaysIn = ({ failover }: Cluster["spec"]): Pick<Intent, "catchUpDelayMs" | "drainDelayMs"> => ({
  ...(failover.catchUpDelay !== undefined && { catchUpDelayMs: parseDurationMs(failover.catchUpDelay) }),
  ...(failover.drainDelay !== undefined && { drainDelayMs: parseDurationMs(failover.drainDelay) }),
});

const lossyIn = ({ topology, failover }: Cluster["spec"]): Pick<Intent, "lossy"> =>
  topology === "async" ? { lossy: { waitMs: parseDurationMs(failover.wait) } } : {};

/** A group that begins anew is compared with `published`: less must not be opened as if it were all. */
function groupIn(
  { metadata, spec, status }: Cluster,
  clusterId: string,
): Pick<Intent, "published" | "consistency" | "writers"> {
  if (spec.topology !== "group") return {};
  // What it held before a restore or a recovery was given up.
  const members = status?.clusterId === clusterId ? status.members : undefined;
  const published = members?.find(({ name }) => name === status?.primary)?.executed;
  const { consistency, multiPrimary, writers = "one" } = spec.group ?? {};
  return {
    ...(published !== undefined && { published }),
    ...(consistency && { consistency }),
    // Only a single primary can be closed for another site.
    ...(multiPrimary && !depositionOf({ metadata }) && !status?.replicaOf && { writers }),
  };
}

const accessIn = ({ readOnly, rootAccess }: Cluster["spec"]): Pick<Intent, "readOnly" | "remoteRoot"> => ({
  ...(readOnly && { readOnly }),
  ...(rootAccess === "remote" && { remoteRoot: true }),
});

function logsIn(spec: Cluster["spec"]): Pick<Intent, "logs"> {
  const logs = printedLogs(spec);
  return logs === undefined ? {} : { logs };
}

function fencedIn(cluster: Cluster): Pick<Intent, "fenced"> {
  const fenced = Object.entries(fencesOf(cluster)).map(([name, { by, since }]) => ({ name, by, since }));
  return fenced.length === 0 ? {} : { fenced };
}

function wantedMember({ name, kind, group, delay }: SpecMember): WantedMember {
  const delayMs = parseDurationMs(delay);
  return { name, role: kind, ...(kind === "learner" && { pool: group }), ...(delayMs > 0 && { delayMs }) };
}

/** Whether mysqld deletes binary logs by their age. */
const AUTO_PURGE = "binlog_expire_logs_auto_purge";

/**
 * Options that this member takes online, sized by the memory that its pod has now. While it keeps binary logs
 * for the archive (capabilities/backup/archive), it deletes none.
 */
export function onlineConfigOf(cluster: Cluster, instance: ObservedInstance): Intent["onlineConfig"] {
  const { name, kind, group, pod, sizing } = instance;
  if (kind === "witness") return {};
  const present = pod?.memoryBytes ?? memoryBytes(groupCluster(cluster, group));
  const online = onlineConfig(cluster.spec, memoryFor(sizing, present));
  // Said in both cases: an option that is not named stays as it was.
  const isKeeping = cluster.status?.backup?.keepingLogs?.includes(name) === true;
  const purges = { [AUTO_PURGE]: isKeeping ? "OFF" : (online[AUTO_PURGE] ?? "ON") };
  return { ...online, ...purges, ...closingOptions(cluster, instance) };
}
