/** Reports the leader's view of the other members and the configuration change in progress. */
import { instanceOfMember } from "../../api/kinds/names";
import type { MembershipChange, PeerStatus } from "../../api/wire/memberStatus";
import { changeWaitsFor } from "../raft";
import type { MemberId, State } from "../raft/types";

/**
 * Lists all heartbeat recipients, responsive or not, or returns undefined if this member is not the leader.
 * `now` is monotonic time in milliseconds.
 */
export function peersOf({ role, durable, observers }: State, now: number): readonly PeerStatus[] | undefined {
  if (role.role !== "leader" || durable.config === undefined) return undefined;
  const { voters, witnesses } = durable.config;
  const one = (memberId: MemberId, wanted: PeerStatus["role"]): PeerStatus => {
    const peer = role.peers[memberId];
    const answered = peer !== undefined && Number.isFinite(peer.answeredAt);
    return {
      memberId,
      name: instanceOfMember(memberId),
      role: wanted,
      answeredMsAgo: answered ? Math.max(0, Math.round(now - peer.answeredAt)) : undefined,
      receiving: peer?.receiving === durable.term,
      lagMs: wanted === "witness" ? undefined : peer?.health?.lagMs,
    };
  };
  const others = voters.filter((id) => id !== durable.memberId);
  return [
    ...others.map((id) => one(id, witnesses.includes(id) ? "witness" : "voter")),
    ...observers.filter(({ id }) => !voters.includes(id)).map(({ id }) => one(id, "learner")),
  ];
}

/** `now` is monotonic time, and `wall` is the same instant as Unix time, both in milliseconds. */
export function changeOf({ role }: State, now: number, wall: number): MembershipChange | undefined {
  if (role.role !== "leader" || role.change === undefined || role.change.kind === "guard") return undefined;
  const { kind, member, stage, since } = role.change;
  const at = new Date(wall - (now - since)).toISOString();
  return { kind, member, stage, since: at, waitsFor: changeWaitsFor(role.change) };
}
