/** Builds the MemberStatus that users and the controller see. */
import { OWN_ARCHITECTURE } from "../mysqld/storage/donorArchitecture";
import { getInstanceName } from "../../api/kinds/names";
import type { ClusterIntent } from "../../api/wire/intent";
import { selectReportedFormerIds, type MemberStatus } from "../../api/wire/memberStatus";
import { AGENT_SAFETY_LEVEL } from "../../api/wire/safetyFixes";
import { describeCloneProgress } from "../../api/wire/clone";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { StaleReplicaStatus } from "../routing/drain/staleReplica";
import type { MemberHistory } from "../topology/history";
import { isElectedLeader, type MemberSummary, type TopologyStatusReport } from "../topology/member";

export interface MemberStatusInput {
  readonly member: MemberSummary;
  readonly report: TopologyStatusReport;
  readonly ready: boolean;
  readonly instance: string;
  readonly agentVersion: string;
  readonly snapshot: MysqldSnapshot;
  readonly history: MemberHistory;
  readonly intent?: ClusterIntent;
  readonly clusterMismatch?: string;
  readonly disk?: MemberStatus["disk"];
  readonly rootBlocker?: MemberStatus["rootBlocker"];
  readonly stale?: StaleReplicaStatus;
  readonly pid: number;
  readonly rssBytes: number;
  readonly supervisorRssBytes?: number;
  readonly mysqldBytes?: number;
  readonly bundle?: MemberStatus["bundle"];
  readonly publishError?: string;
  /** Digest of the certificates in use between agents (api/plan/activeCertificate.ts). */
  readonly certificatesDigest: string;
}

export function buildMemberStatus(input: MemberStatusInput): MemberStatus {
  const { member, report, snapshot, history } = input;
  const { clusterId, formerClusterIds } = member;
  return {
    name: input.instance,
    memberId: member.id,
    agentVersion: input.agentVersion,
    generation: input.intent?.generation ?? 0,
    epoch: input.intent?.epoch,
    closed: report.closed,
    clusterId: clusterId === "" ? undefined : clusterId,
    formerClusterIds: selectReportedFormerIds(formerClusterIds),
    pendingClusterId: input.intent?.pendingClusterId,
    revokedClusterIds: input.intent?.revokedClusterIds,
    role: member.role,
    term: member.epoch,
    leader: member.knownLeaders[0],
    configuration: member.configuration,
    membership: report.membership,
    waitsFor: report.waitsFor,
    secondZone: report.secondZone,
    lossy: report.lossy,
    group: report.group,
    unwritableTables: snapshot.unwritableTables,
    peers: report.peers,
    ready: input.ready,
    phase:
      input.clusterMismatch ??
      `${report.phase}${describeCloneProgress(snapshot.clone)}${describeLoginRefusal(snapshot)}`,
    crowd: snapshot.connectionLimitMessage,
    cause: report.cause,
    causeReason: report.cause === undefined ? undefined : (snapshot.startErrorReason ?? "Other"),
    startupFailure: snapshot.startupFailure,
    unpublished: input.publishError,
    mysqld: report.mysqld,
    clone: snapshot.clone,
    architecture: OWN_ARCHITECTURE,
    donorArchitecture: snapshot.donorArchitecture,
    mysqlVersion: snapshot.version,
    ports: buildPortStatus(snapshot),
    certificates: { ...snapshot.certificates, agent: input.certificatesDigest },
    serverUuid: snapshot.serverUuid,
    site: snapshot.site,
    executed: snapshot.executedGtids,
    received: snapshot.receivedGtids,
    purged: snapshot.purgedGtids,
    waitsForOthers: report.waitsForOthers,
    ...(!isElectedLeader(member) && buildLagStatus(input)),
    rootBlocker: input.rootBlocker,
    writesBlocked: report.writesBlocked,
    externalAcknowledgers: snapshot.externalAcknowledgers,
    safetyLevel: AGENT_SAFETY_LEVEL,
    errant: report.errant,
    harmless: report.harmless,
    applierError: report.applierError,
    isReplicationFailing: report.isReplicationFailing,
    suspendedMs: report.suspendedMs,
    lastTerms: report.lastTerms,
    abstains: report.abstains,
    rebuildsInPlace: report.rebuildsInPlace,
    corruption: snapshot.corruption,
    quorum: report.quorum,
    lastFailover: lastFailover(history),
    lastWritable: history.lastWritable,
    discarded: history.discarded,
    disk: input.disk,
    binlogsKeptFor: snapshot.binlogsKeptFor,
    externalReaders: snapshot.externalReaders,
    diskProbe: snapshot.diskProbe,
    writeProbe: snapshot.writeProbe,
    load: snapshot.load,
    lastEnd: snapshot.lastCrash,
    pid: { mysqld: snapshot.pid, agent: input.pid },
    rssBytes: { agent: input.rssBytes, supervisor: input.supervisorRssBytes },
    mysqldBytes: input.mysqldBytes,
    dirtyBytes: snapshot.dirtyBytes,
    bufferPoolBytes: snapshot.bufferPoolBytes,
    delayMs: report.delayMs,
    options: snapshot.options,
    keyring: snapshot.keyring,
    reservedNames: snapshot.reservedNames,
    heldEvents: snapshot.heldEvents,
    binlogAccounts: snapshot.binlogAccounts,
    lockedAccounts: snapshot.lockedAccounts,
    hasCopiedAccounts: snapshot.hasCopiedAccounts,
    accountsRefusedBehindProxy: snapshot.accountsRefusedBehindProxy,
    unusedBinlogUsers: snapshot.unusedBinlogUsers,
    replicaClusters: snapshot.replicaClusters,
    accountsDue: snapshot.needsAccountProvisioning,
    isRootTaken: snapshot.hasRootConflict,
    refusesWrites: snapshot.refusesWrites,
    bundle: input.bundle,
  };
}

/** These fields hold only numbers, enumerations, GTIDs, digests of public data, and the names and IDs of members. */
const PUBLIC_FIELDS = [
  "name",
  "memberId",
  "agentVersion",
  "mysqlVersion",
  "generation",
  "epoch",
  "clusterId",
  "formerClusterIds",
  "pendingClusterId",
  "revokedClusterIds",
  "role",
  "term",
  "leader",
  "configuration",
  "peers",
  "quorum",
  "group",
  "secondZone",
  "lossy",
  "ready",
  "closed",
  "mysqld",
  "clone",
  "ports",
  "certificates",
  "serverUuid",
  "executed",
  "received",
  "purged",
  "errant",
  "lagMs",
  "delayMs",
  "lastFailover",
  "lastWritable",
  "disk",
  "load",
  "pid",
  "rssBytes",
  "mysqldBytes",
] as const satisfies readonly (keyof MemberStatus)[];

/**
 * Selects what the unauthenticated port serves. Free text is omitted, because it may quote an account, a table or
 * MySQL. The result must still be a valid MemberStatus, which backup Jobs parse.
 */
export function redactMemberStatus(status: MemberStatus): MemberStatus {
  const fields = Object.fromEntries(PUBLIC_FIELDS.map((field) => [field, status[field]]));
  const { writeProbe, bundle } = status;
  return {
    ...(fields as Pick<MemberStatus, (typeof PUBLIC_FIELDS)[number]>),
    phase: "",
    writeProbe: writeProbe && { latencyMs: writeProbe.latencyMs },
    bundle: bundle && { sha256: bundle.sha256 },
  };
}

/** Only the comparison with the primary reveals transactions that have not been received. */
function buildLagStatus({
  snapshot,
  stale,
}: MemberStatusInput): Pick<MemberStatus, "lagMs" | "lagsFor" | "lagBlockerId" | "staleReaders"> {
  return {
    lagMs: stale ? Math.max(stale.staleMs, snapshot.lagMs ?? 0) : snapshot.lagMs,
    lagsFor: snapshot.lagCause,
    lagBlockerId: snapshot.lagBlockerId,
    staleReaders: stale?.readers,
  };
}

function buildPortStatus({ membersPort, sourcePort, readOnly }: MysqldSnapshot): MemberStatus["ports"] {
  if (membersPort === undefined) return undefined;
  return { members: membersPort, source: readOnly === true ? sourcePort : undefined };
}

function lastFailover({ lastFailover }: MemberHistory): MemberStatus["lastFailover"] {
  if (!lastFailover) return undefined;
  const { from, to } = lastFailover;
  return {
    ...lastFailover,
    from: from === undefined ? undefined : getInstanceName(from),
    to: getInstanceName(to),
  };
}

const describeLoginRefusal = ({ hasCopiedAccounts }: Pick<MysqldSnapshot, "hasCopiedAccounts">): string =>
  hasCopiedAccounts
    ? "; refusing logins until the copied accounts are locked or have caught up with the source"
    : "";
