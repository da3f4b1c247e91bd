/**
 * A removed voter must stop acknowledging before anything relies on its removal (I6). Either it reports that
 * it has stopped, or the leader locks its account and kills its dump threads. A former leader also tracks the
 * voters removed since its term: if such a voter's agent is dead, its receiver runs indefinitely and
 * reconnects whenever this mysqld returns.
 */
import { getInstanceName } from "../../../api/kinds/names";
import { isMemberResponsive } from "./eligibleMembers";
import { chainSteps, persistState, withoutActions, startMysqldAction } from "./state";
import type {
  RaftConfiguration,
  DurableRaftState,
  HeartbeatMessage,
  RaftStepInput,
  LeaderRole,
  RemovedVoter,
  MemberId,
  RaftState,
  RaftStepResult,
} from "./types";

/** The time that a responsive member gets to learn of its removal and follow again without acknowledging. */
const GRACE_MS = 1_000;
/** Voters that were removed longer ago are assumed to be permanently gone. */
const MAX_REMOVED_VOTERS = 16;

/** Lists the removed voters that have neither reported that they stopped acknowledging nor been excluded. */
export function listUnconfirmedRemovals({ role, durable }: RaftState): readonly RemovedVoter[] {
  const excluded = role.role === "leader" ? role.excluded : [];
  return durable.removedVoters.filter(({ member }) => !excluded.includes(member));
}

/**
 * Returns the removed voters to remember when adopting `config`, which is undefined if the cluster continues
 * without this member. `addresses` comes from the leader, so that excluding them in a later term needs no
 * DNS.
 */
export function computeRemovedVoters(
  durable: DurableRaftState,
  config: RaftConfiguration | undefined,
  addresses: HeartbeatMessage["addresses"] = {},
): readonly RemovedVoter[] {
  const stays = (id: MemberId): boolean => config?.voters.includes(id) ?? false;
  const dataVoter = (id: MemberId, { voters, witnesses }: RaftConfiguration): boolean =>
    voters.includes(id) && !witnesses.includes(id);
  const before = durable.config?.voters.filter((id) => durable.config && dataVoter(id, durable.config)) ?? [];
  // A receiver can point only to a member that has been leader.
  const removed = durable.lastWonTerm > 0 ? before.filter((id) => id !== durable.memberId && !stays(id)) : [];
  const known = durable.removedVoters.filter(({ member }) => !stays(member) && !removed.includes(member));
  return [...known, ...removed.map((member) => ({ member, address: addresses[member] ?? "" }))].slice(
    -MAX_REMOVED_VOTERS,
  );
}

/** Takes the next step for each removed voter. */
export function stopRemovedVoterAcks(state: RaftState, input: RaftStepInput): RaftStepResult {
  const { removedVoters } = state.durable;
  const steps = removedVoters.map((one) => (current: RaftState) => stopVoterAcks(current, one, input));
  return chainSteps(withoutActions(state), ...steps, (current) => removeObsoleteLocks(current, input));
}

/** Removes the account locks that are no longer needed. */
function removeObsoleteLocks(state: RaftState, { now }: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader" || (role.pausedUntil ?? -Infinity) > now) return withoutActions(state);
  const waiting = role.pendingReadmissions.filter(({ running }) => !running);
  if (waiting.length === 0) return withoutActions(state);
  const pendingReadmissions = role.pendingReadmissions.map((one) => ({ ...one, running: true }));
  return [
    { ...state, role: { ...role, pendingReadmissions } },
    waiting.map(({ member, address }) => startMysqldAction(state, { name: "admit", member, address })),
  ];
}

function stopVoterAcks(state: RaftState, left: RemovedVoter, input: RaftStepInput): RaftStepResult {
  const { role } = state;
  if (role.role !== "leader") return withoutActions(state);
  // An exclusion in progress must finish before it can be undone.
  if (role.excluding.includes(left.member)) return withoutActions(state);
  if (hasStoppedAcknowledging(state, role, left)) return forgetRemovedVoter(state, role, left);
  if (role.pendingReadmissions.some(({ member }) => member === left.member)) return withoutActions(state);
  const due = !role.excluded.includes(left.member) && (role.pausedUntil ?? -Infinity) <= input.now;
  if (!due || isExpectedToStop(state, role, left, input)) return withoutActions(state);
  const [excluding, everExcluded] = [role.excluding, role.everExcluded].map((list) => [
    ...new Set([...list, left.member]),
  ]);
  const next: RaftState = {
    ...state,
    role: { ...role, excluding: excluding ?? [], everExcluded: everExcluded ?? [] },
  };
  return [next, [startMysqldAction(next, { name: "exclude", ...left })]];
}

/**
 * The voter has stopped if it has persisted its removal and reports that it does not acknowledge, or if
 * another member now has its address.
 */
function hasStoppedAcknowledging(
  { durable }: RaftState,
  { peers }: LeaderRole,
  { member, address }: RemovedVoter,
): boolean {
  const { config, memberId } = durable;
  const peer = peers[member];
  const knows =
    peer !== undefined &&
    peer.configTerm === config?.term &&
    peer.configVersion >= (config?.version ?? Infinity);
  if (knows && !peer.acknowledging) return true;
  const last = peer?.lastReplyAt ?? -Infinity;
  const others = Object.values(peers).filter(
    ({ id, lastReplyAt }) => id !== member && id !== memberId && lastReplyAt > last,
  );
  return address === ""
    ? // Its instance has another volume now.
      others.some(({ id }) => getInstanceName(id) === getInstanceName(member))
    : others.some(({ health }) => health?.address === address);
}

/** A responsive voter stops acknowledging without being excluded. */
function isExpectedToStop(
  state: RaftState,
  role: LeaderRole,
  { member }: RemovedVoter,
  { now }: RaftStepInput,
): boolean {
  const since = Math.max(role.electedAt, role.change?.stageStartedAt ?? -Infinity);
  return now - since < GRACE_MS && isMemberResponsive(state, member, now);
}

function forgetRemovedVoter(state: RaftState, role: LeaderRole, left: RemovedVoter): RaftStepResult {
  const others = state.durable.removedVoters.filter(({ member }) => member !== left.member);
  const keep = (member: MemberId): boolean => member !== left.member;
  const locked = role.everExcluded.includes(left.member) ? [{ ...left, running: false }] : [];
  const next: LeaderRole = {
    ...role,
    everExcluded: role.everExcluded.filter(keep),
    excluded: role.excluded.filter(keep),
    pendingReadmissions: [...role.pendingReadmissions, ...locked],
  };
  return persistState({ ...state, role: next }, { removedVoters: others });
}
