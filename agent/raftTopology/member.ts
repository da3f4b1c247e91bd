/** Derives the topology-independent view of this member from the Raft state. */
import { leaderOf } from "../raft";
import type { Role, State } from "../raft/types";
import type { Leadership, Member } from "../topology/member";
import { memberRole, servesReplica } from "./serving";

export function memberOf(state: State): Member {
  const { durable, role, health } = state;
  const leader = leaderOf(state);
  return {
    id: durable.memberId,
    clusterId: durable.clusterId,
    formerClusterIds: durable.former,
    role: memberRole(state),
    epoch: durable.term,
    leadership: leadershipOf(role),
    stage: stageOf(state),
    writers: leader === undefined ? [] : [leader],
    answeredAt: role.role === "follower" && Number.isFinite(role.answeredAt) ? role.answeredAt : undefined,
    cause: role.role === "leader" ? role.cause : undefined,
    mayWrite: role.role === "leader" || state.writable,
    handsOver: role.role === "leader" && role.turn !== undefined,
    isEnding: state.shuttingDown,
    configuration: configurationOf(state),
    servesReads: servesReplica(state),
    lagMs: health.lagMs,
  };
}

/** Returns the member's state in one word, such as "follower", "candidate", "draining" or "open". */
export function stageOf({ role }: State): string {
  return role.role === "leader" ? role.phase : role.role;
}

function leadershipOf(role: Role): Leadership {
  switch (role.role) {
    case "follower":
      return "none";
    case "preCandidate":
      return "asks";
    case "candidate":
      return "stands";
    case "leader":
      if (role.phase === "open") return "open";
      return role.phase === "quiescing" ? "ending" : "won";
  }
}

function configurationOf({ durable }: State): Member["configuration"] {
  if (!durable.config) return undefined;
  const { term, version, voters, witnesses, k } = durable.config;
  return { term, version, voters, witnesses, k };
}
