/** Derives the topology-independent view of this member from its group state. */
import { instanceOfMember } from "../../api/kinds/names";
import { recent } from "../group/accounts";
import type { Member, Reader } from "../topology/member";
import type { Successor } from "../topology/topology";
import { isPrimary, leaderOf, memberByUuid, type GroupState } from "./state";

/** `desiredMembers` is absent until the controller has sent an intent. */
export function memberOf(state: GroupState, wanted?: readonly string[]): Member {
  const { durable, leadership, isEnding, lagMs } = state;
  const writer = leaderOf(state);
  return {
    id: durable.memberId,
    clusterId: durable.clusterId,
    formerClusterIds: durable.former,
    role: roleOf(state),
    epoch: durable.term,
    leadership,
    stage: leadership === "none" ? "secondary" : leadership,
    writers: writer === undefined ? [] : [writer],
    cause: state.cause,
    mayWrite: leadership !== "none" || isPrimary(state),
    isEnding,
    configuration: configurationOf(state, wanted),
    servesReads: servesReads(state),
    lagMs,
  };
}

function roleOf({ leadership, durable }: GroupState): Member["role"] {
  if (leadership === "open") return "primary";
  return durable.config === undefined ? "unknown" : "replica";
}

/**
 * The voters are the members that the group lists. A majority of them agrees on each commit before the client
 * receives OK.
 */
function configurationOf(state: GroupState, wanted: readonly string[] | undefined): Member["configuration"] {
  const { config } = state.durable;
  if (config === undefined) return undefined;
  const listed = state.look?.members.flatMap(({ uuid }) => memberByUuid(state, uuid) ?? []) ?? [];
  // A member that has left permanently must report that, because the controller does not remove it until
  // then.
  const remembered = config.voters.filter((id) => wanted?.includes(instanceOfMember(id)) !== false);
  const voters = listed.length > 0 ? [...listed].sort() : remembered;
  return { ...config, voters, k: Math.floor(voters.length / 2) };
}

export const servesReads = ({ look, leadership }: GroupState): boolean =>
  leadership === "none" && look?.standing === "in" && !look.offline;

/**
 * The local member list may be stale, so a majority of the listed members must have reported recently without
 * having dropped this member.
 */
export function isConfirmed(state: GroupState, now: number): boolean {
  const { look, others, durable } = state;
  const listed = look?.members.map(({ uuid }) => uuid) ?? [];
  const agreeing = recent(others, now).filter(
    ({ serverUuid = "", lists }) =>
      listed.includes(serverUuid) && lists?.includes(durable.memberId) !== false,
  );
  return 2 * (agreeing.length + 1) > listed.length;
}

export const readersOf = (state: GroupState, now: number): readonly Reader[] =>
  recent(state.others, now).map(({ from, address, serving, lagMs, standing, writes }) => ({
    instance: instanceOfMember(from),
    ip: address,
    serving,
    lagMs,
    follows: standing === "in",
    writes,
  }));

/** After a switchover, writers wait until the target has applied its backlog. */
const LAG_MAX_MS = 10_000;

/** Selects the requested member, or by default the member with the least lag. */
export function successorOf(state: GroupState, to: string | undefined, now: number): Successor {
  const self = instanceOfMember(state.durable.memberId);
  if (!isPrimary(state)) return { reason: `${self} is not the primary` };
  if (to === self) return { reason: `${self} is already the primary` };
  const fit = recent(state.others, now)
    .filter(({ standing, lagMs }) => standing === "in" && lagMs <= LAG_MAX_MS)
    .sort((a, b) => a.lagMs - b.lagMs)
    .map(({ from }) => instanceOfMember(from));
  const found = to === undefined ? fit[0] : fit.find((name) => name === to);
  if (found !== undefined) return { to: found };
  const limit = `${LAG_MAX_MS / 1_000} s`;
  return {
    reason:
      to === undefined
        ? `no other member is online in the group with at most ${limit} of lag`
        : `${to} is not online in the group, or has more than ${limit} of lag`,
  };
}
