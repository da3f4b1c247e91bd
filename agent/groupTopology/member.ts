/** Derives the topology-independent view of this member from its group state. */
import { getInstanceName } from "../../api/kinds/names";
import { filterRecentReports } from "../group/reports";
import { findPrimaryChangeObstacle } from "../group/switchover";
import type { MemberSummary, ReadEndpointCandidate } from "../topology/member";
import type { SwitchoverTargetResult } from "../topology/topology";
import { isGroupLeader, findGroupLeader, findMemberByServerUuid, type GroupMemberState } from "./state";

/** `desiredMembers` is absent until the controller has sent an intent. */
export function summariseGroupMember(
  state: GroupMemberState,
  desiredMembers?: readonly string[],
): MemberSummary {
  const { durable, leadership, isEnding, lagMs } = state;
  const writer = findGroupLeader(state);
  return {
    id: durable.memberId,
    clusterId: durable.clusterId,
    formerClusterIds: durable.former,
    role: getRole(state),
    epoch: durable.term,
    leadership,
    stage: leadership === "none" ? "secondary" : leadership,
    writers: writer === undefined ? [] : [writer],
    cause: state.cause,
    mayWrite: leadership !== "none" || isGroupLeader(state),
    isEnding,
    configuration: buildConfiguration(state, desiredMembers),
    servesReads: isGroupSecondaryReadable(state),
    lagMs,
  };
}

function getRole({ leadership, durable }: GroupMemberState): MemberSummary["role"] {
  if (leadership === "open") return "primary";
  return durable.config === undefined ? "unknown" : "replica";
}

/**
 * The voters are the members that the group lists. A majority of them agrees on each commit before the client
 * receives OK.
 */
function buildConfiguration(
  state: GroupMemberState,
  desiredMembers: readonly string[] | undefined,
): MemberSummary["configuration"] {
  const { config } = state.durable;
  if (config === undefined) return undefined;
  const listed = state.look?.members.flatMap(({ uuid }) => findMemberByServerUuid(state, uuid) ?? []) ?? [];
  // A member that has left permanently must report that, because the controller does not remove it until
  // then.
  const remembered = config.voters.filter((id) => desiredMembers?.includes(getInstanceName(id)) !== false);
  const voters = listed.length > 0 ? [...listed].sort() : remembered;
  return { ...config, voters, k: Math.floor(voters.length / 2) };
}

export const isGroupSecondaryReadable = ({ look, leadership }: GroupMemberState): boolean =>
  leadership === "none" && look?.standing === "in" && !look.offline;

/**
 * The local member list may be stale, so a majority of the listed members must have reported recently without
 * having dropped this member.
 */
export function isMembershipConfirmed(state: GroupMemberState, now: number): boolean {
  const { look, others, durable } = state;
  const listed = look?.members.map(({ uuid }) => uuid) ?? [];
  const agreeing = filterRecentReports(others, now).filter(
    ({ serverUuid = "", lists }) =>
      listed.includes(serverUuid) && lists?.includes(durable.memberId) !== false,
  );
  return 2 * (agreeing.length + 1) > listed.length;
}

export const listGroupReaders = (state: GroupMemberState, now: number): readonly ReadEndpointCandidate[] =>
  filterRecentReports(state.others, now).map(({ from, address, serving, lagMs, standing, writes }) => ({
    instance: getInstanceName(from),
    ip: address,
    serving,
    lagMs,
    follows: standing === "in",
    writes,
  }));

/** In multi-primary mode a switchover only updates the leader row, which MySQL does not restrict. */
export const findSwitchoverObstacle = (
  { look }: GroupMemberState,
  targetUuid: string | undefined,
): string | undefined =>
  look?.isMulti === false ? findPrimaryChangeObstacle(look.members, targetUuid) : undefined;

/** After a switchover, writers wait until the target has applied its backlog. */
const MAX_TARGET_LAG_MS = 10_000;

/** Selects the requested member, or by default the member with the least lag. */
export function selectGroupSwitchoverTarget(
  state: GroupMemberState,
  to: string | undefined,
  now: number,
): SwitchoverTargetResult {
  const self = getInstanceName(state.durable.memberId);
  if (!isGroupLeader(state)) return { reason: `${self} is not the primary` };
  if (to === self) return { reason: `${self} is already the primary` };
  const eligible = filterRecentReports(state.others, now)
    .filter(({ standing, lagMs }) => standing === "in" && lagMs <= MAX_TARGET_LAG_MS)
    .sort((a, b) => a.lagMs - b.lagMs)
    .map(({ from, serverUuid }) => ({
      name: getInstanceName(from),
      obstacle: findSwitchoverObstacle(state, serverUuid),
    }))
    .filter(({ name }) => to === undefined || name === to);
  const found = eligible.find(({ obstacle }) => obstacle === undefined) ?? eligible[0];
  if (found) return found.obstacle === undefined ? { to: found.name } : { reason: found.obstacle };
  const limit = `${MAX_TARGET_LAG_MS / 1_000} s`;
  return {
    reason:
      to === undefined
        ? `no other member is online in the group with at most ${limit} of lag`
        : `${to} is not online in the group, or has more than ${limit} of lag`,
  };
}
