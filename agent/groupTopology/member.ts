/** This member as the agent knows it, from what it knows of its group. Pure. */
import { instanceOfMember } from "../../api/kinds/names";
import { recent } from "../group/accounts";
import type { Member, Reader } from "../topology/member";
import type { Successor } from "../topology/topology";
import { isPrimary, leaderOf, memberByUuid, type GroupState } from "./state";

/** `wanted`: the members that the cluster is to have; absent = nobody has said. */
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

/** Those whom the group lists. A commit is agreed on by more than half of them before its client hears OK. */
function configurationOf(state: GroupState, wanted: readonly string[] | undefined): Member["configuration"] {
  const { config } = state.durable;
  if (config === undefined) return undefined;
  const listed = state.look?.members.flatMap(({ uuid }) => memberByUuid(state, uuid) ?? []) ?? [];
  // One that has left for good says so: until then the controller does not remove it.
  const remembered = config.voters.filter((id) => wanted?.includes(instanceOfMember(id)) !== false);
  const voters = listed.length > 0 ? [...listed].sort() : remembered;
  return { ...config, voters, k: Math.floor(voters.length / 2) };
}

export const servesReads = ({ look, leadership }: GroupState): boolean =>
  leadership === "none" && look?.standing === "in" && !look.offline;

/** What its own mysqld lists may be old: most of those must have been heard lately, and none have dropped it. */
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
    ...{ instance: instanceOfMember(from), ip: address, serving, lagMs, follows: standing === "in", writes },
  }));

/** Writers would wait for what it has not applied yet. */
const LAG_MAX_MS = 10_000;

/** The member to hand over to: the one asked for, else the one that is least behind. */
export function successorOf(state: GroupState, to: string | undefined, now: number): Successor {
  const self = instanceOfMember(state.durable.memberId);
  if (!isPrimary(state)) return { reason: `${self} does not lead` };
  if (to === self) return { reason: `${self} leads already` };
  const fit = recent(state.others, now)
    .filter(({ standing, lagMs }) => standing === "in" && lagMs <= LAG_MAX_MS)
    .sort((a, b) => a.lagMs - b.lagMs)
    .map(({ from }) => instanceOfMember(from));
  const found = to === undefined ? fit[0] : fit.find((name) => name === to);
  if (found !== undefined) return { to: found };
  const limit = `in the group and at most ${LAG_MAX_MS / 1_000} s behind`;
  return { reason: to === undefined ? `no other member is ${limit}` : `${to} is not ${limit}` };
}
