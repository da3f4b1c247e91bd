/** Reports the leader's view of the other members and the configuration change in progress. */
import { getInstanceName } from "../../../api/kinds/names";
import type { MembershipChange, PeerStatus } from "../../../api/wire/memberStatus";
import { describeConfigChangeWait } from "../core";
import type { MemberId, RaftState } from "../core/types";

/**
 * Lists all heartbeat recipients, responsive or not, or returns undefined if this member is not the leader.
 * `now` is monotonic time in milliseconds.
 */
export function buildPeerStatuses(
  { role, durable, nonVoters }: RaftState,
  now: number,
): readonly PeerStatus[] | undefined {
  if (role.role !== "leader" || durable.config === undefined) return undefined;
  const { voters, witnesses } = durable.config;
  const buildStatus = (memberId: MemberId, peerRole: PeerStatus["role"]): PeerStatus => {
    const peer = role.peers[memberId];
    const answered = peer !== undefined && Number.isFinite(peer.lastReplyAt);
    return {
      memberId,
      name: getInstanceName(memberId),
      role: peerRole,
      answeredMsAgo: answered ? Math.max(0, Math.round(now - peer.lastReplyAt)) : undefined,
      receiving: peer?.receivingTerm === durable.term,
      canVote: peer?.canVote,
      lagMs: peerRole === "witness" ? undefined : peer?.health?.lagMs,
    };
  };
  const others = voters.filter((id) => id !== durable.memberId);
  return [
    ...others.map((id) => buildStatus(id, witnesses.includes(id) ? "witness" : "voter")),
    ...nonVoters.filter(({ id }) => !voters.includes(id)).map(({ id }) => buildStatus(id, "learner")),
  ];
}

/** `now` is monotonic time, and `wall` is the same instant as Unix time, both in milliseconds. */
export function buildMembershipChangeStatus(
  { role }: RaftState,
  now: number,
  wall: number,
): MembershipChange | undefined {
  if (role.role !== "leader" || role.change === undefined || role.change.kind === "enableSemiSync")
    return undefined;
  const { kind, member, stage, stageStartedAt } = role.change;
  const at = new Date(wall - (now - stageStartedAt)).toISOString();
  return { kind, member, stage, since: at, waitsFor: describeConfigChangeWait(role.change) };
}
