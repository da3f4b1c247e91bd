/** Builds the MemberStatus that users and the controller see. */
import { instanceOfMember } from "../../api/kinds/names";
import type { Intent } from "../../api/wire/intent";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { SAFETY_LEVEL } from "../../api/wire/safetyFixes";
import type { MysqldSnapshot } from "../mysqld/snapshot";
import type { History } from "../topology/history";
import { leads, type Member, type MemberReport } from "../topology/member";

export interface StatusInput {
  readonly member: Member;
  readonly report: MemberReport;
  readonly ready: boolean;
  readonly instance: string;
  readonly agentVersion: string;
  readonly snapshot: MysqldSnapshot;
  readonly history: History;
  readonly intent?: Intent;
  /** The reason why the controller's current intent is not for this volume. */
  readonly foreign?: string;
  readonly disk?: MemberStatus["disk"];
  readonly pid: number;
  readonly rssBytes: number;
  readonly supervisorRssBytes?: number;
  readonly mysqldBytes?: number;
  readonly bundle?: MemberStatus["bundle"];
  readonly unpublished?: string;
  /** Digest of the certificates in use between agents (api/plan/inForce.ts). */
  readonly certificates: string;
}

export function memberStatus(input: StatusInput): MemberStatus {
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
    formerClusterIds: formerClusterIds.length === 0 ? undefined : formerClusterIds,
    role: member.role,
    term: member.epoch,
    leader: member.writers[0],
    configuration: member.configuration,
    membership: report.membership,
    waitsFor: report.waitsFor,
    secondZone: report.secondZone,
    lossy: report.lossy,
    group: report.group,
    peers: report.peers,
    ready: input.ready,
    phase: input.foreign ?? report.phase,
    crowd: snapshot.crowd,
    cause: report.cause,
    causeReason: report.cause === undefined ? undefined : (snapshot.startErrorReason ?? "Other"),
    startupFailure: snapshot.startupFailure,
    unpublished: input.unpublished,
    mysqld: report.mysqld,
    mysqlVersion: snapshot.version,
    ports: portsOf(snapshot),
    certificates: { ...snapshot.certificates, agent: input.certificates },
    serverUuid: snapshot.serverUuid,
    site: snapshot.site,
    executed: snapshot.executed,
    received: snapshot.received,
    purged: snapshot.purged,
    waitsForOthers: report.waitsForOthers,
    lagMs: leads(member) ? undefined : snapshot.lagMs,
    lagsFor: leads(member) ? undefined : snapshot.lagsFor,
    writesBlocked: report.writesBlocked,
    externalAcknowledgers: snapshot.externalAcknowledgers,
    safetyLevel: SAFETY_LEVEL,
    errant: report.errant,
    quorum: report.quorum,
    lastFailover: lastFailover(history),
    discarded: history.discarded,
    disk: input.disk,
    lastEnd: snapshot.lastEnd,
    pid: { mysqld: snapshot.pid, agent: input.pid },
    rssBytes: { agent: input.rssBytes, supervisor: input.supervisorRssBytes },
    mysqldBytes: input.mysqldBytes,
    dirtyBytes: snapshot.dirtyBytes,
    delayMs: report.delayMs,
    options: snapshot.options,
    keyring: snapshot.keyring,
    reservedNames: snapshot.reservedNames,
    accountsDue: snapshot.accountsDue,
    isRootTaken: snapshot.isRootTaken,
    refusesWrites: snapshot.refusesWrites,
    readsScrypt: true,
    fences: true,
    bundle: input.bundle,
  };
}

/**
 * Removes the key fingerprint for the unauthenticated port, because it would allow guessing passphrases
 * offline.
 */
export const toldToAll = ({ keyring, ...status }: MemberStatus): MemberStatus => ({
  ...status,
  ...(keyring && { keyring: { ...keyring, closedBy: undefined } }),
});

function portsOf({ membersPort, sourcePort, readOnly }: MysqldSnapshot): MemberStatus["ports"] {
  if (membersPort === undefined) return undefined;
  return { members: membersPort, source: readOnly === true ? sourcePort : undefined };
}

function lastFailover({ lastFailover }: History): MemberStatus["lastFailover"] {
  if (!lastFailover) return undefined;
  const { from, to } = lastFailover;
  return {
    ...lastFailover,
    from: from === undefined ? undefined : instanceOfMember(from),
    to: instanceOfMember(to),
  };
}
