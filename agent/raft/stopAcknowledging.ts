/**
 * A removed voter must stop acknowledging before anything relies on its removal (I6). Either it reports that
 * it has stopped, or the leader locks its account and kills its dump threads. A former leader also tracks the
 * voters removed since its term: if such a voter's agent is dead, its receiver runs indefinitely and
 * reconnects whenever this mysqld returns.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { isAlive } from "./eligibleMembers";
import { chain, persist, unchanged, verb } from "./state";
import type {
  Configuration,
  Durable,
  Heartbeat,
  Input,
  Leader,
  RemovedVoter,
  MemberId,
  State,
  Step,
} from "./types";

/** The time that a responsive member gets to learn of its removal and follow again without acknowledging. */
const GRACE_MS = 1_000;
/** Voters that were removed longer ago are assumed to be permanently gone. */
const LEFT_MAX = 16;

/** Lists the removed voters that have neither reported that they stopped acknowledging nor been excluded. */
export function stillAcknowledging({ role, durable }: State): readonly RemovedVoter[] {
  const excluded = role.role === "leader" ? role.excluded : [];
  return durable.left.filter(({ member }) => !excluded.includes(member));
}

/**
 * Returns the removed voters to remember when adopting `config`, which is undefined if the cluster continues
 * without this member. `addresses` comes from the leader, so that excluding them in a later term needs no
 * DNS.
 */
export function removedVotersAfter(
  durable: Durable,
  config: Configuration | undefined,
  addresses: Heartbeat["addresses"] = {},
): readonly RemovedVoter[] {
  const stays = (id: MemberId): boolean => config?.voters.includes(id) ?? false;
  const dataVoter = (id: MemberId, { voters, witnesses }: Configuration): boolean =>
    voters.includes(id) && !witnesses.includes(id);
  const before = durable.config?.voters.filter((id) => durable.config && dataVoter(id, durable.config)) ?? [];
  // A receiver can point only to a member that has been leader.
  const gone = durable.ledTerm > 0 ? before.filter((id) => id !== durable.memberId && !stays(id)) : [];
  const known = durable.left.filter(({ member }) => !stays(member) && !gone.includes(member));
  return [...known, ...gone.map((member) => ({ member, address: addresses[member] ?? "" }))].slice(-LEFT_MAX);
}

/** Takes the next step for each removed voter. */
export function stopAcknowledging(state: State, input: Input): Step {
  const { left } = state.durable;
  const steps = left.map((one) => (current: State) => stopOne(current, one, input));
  return chain(unchanged(state), ...steps, (current) => admit(current, input));
}

/** Removes the account locks that are no longer needed. */
function admit(state: State, { now }: Input): Step {
  const { role } = state;
  if (role.role !== "leader" || (role.pausedUntil ?? -Infinity) > now) return unchanged(state);
  const waiting = role.admitting.filter(({ running }) => !running);
  if (waiting.length === 0) return unchanged(state);
  const admitting = role.admitting.map((one) => ({ ...one, running: true }));
  return [
    { ...state, role: { ...role, admitting } },
    waiting.map(({ member, address }) => verb(state, { verb: "admit", member, address })),
  ];
}

function stopOne(state: State, left: RemovedVoter, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  // An exclusion in progress must finish before it can be undone.
  if (role.excluding.includes(left.member)) return unchanged(state);
  if (isSilent(state, role, left)) return forget(state, role, left);
  if (role.admitting.some(({ member }) => member === left.member)) return unchanged(state);
  const due = !role.excluded.includes(left.member) && (role.pausedUntil ?? -Infinity) <= input.now;
  if (!due || isComing(state, role, left, input)) return unchanged(state);
  const [excluding, shut] = [role.excluding, role.everExcluded].map((list) => [
    ...new Set([...list, left.member]),
  ]);
  const next: State = { ...state, role: { ...role, excluding: excluding ?? [], everExcluded: shut ?? [] } };
  return [next, [verb(next, { verb: "exclude", ...left })]];
}

/**
 * The voter has stopped if it has persisted its removal and reports that it does not acknowledge, or if
 * another member now has its address.
 */
function isSilent({ durable }: State, { peers }: Leader, { member, address }: RemovedVoter): boolean {
  const { config, memberId } = durable;
  const peer = peers[member];
  const knows =
    peer !== undefined &&
    peer.configTerm === config?.term &&
    peer.configVersion >= (config?.version ?? Infinity);
  if (knows && !peer.acknowledging) return true;
  const last = peer?.answeredAt ?? -Infinity;
  const others = Object.values(peers).filter(
    ({ id, answeredAt }) => id !== member && id !== memberId && answeredAt > last,
  );
  return address === ""
    ? // Its instance has another volume now.
      others.some(({ id }) => instanceOfMember(id) === instanceOfMember(member))
    : others.some(({ health }) => health?.address === address);
}

/** A responsive voter stops acknowledging without being excluded. */
function isComing(state: State, role: Leader, { member }: RemovedVoter, { now }: Input): boolean {
  const since = Math.max(role.electedAt, role.change?.since ?? -Infinity);
  return now - since < GRACE_MS && isAlive(state, member, now);
}

function forget(state: State, role: Leader, left: RemovedVoter): Step {
  const others = state.durable.left.filter(({ member }) => member !== left.member);
  const keep = (member: MemberId): boolean => member !== left.member;
  const locked = role.everExcluded.includes(left.member) ? [{ ...left, running: false }] : [];
  const next: Leader = {
    ...role,
    everExcluded: role.everExcluded.filter(keep),
    excluded: role.excluded.filter(keep),
    admitting: [...role.admitting, ...locked],
  };
  return persist({ ...state, role: next }, { left: others });
}
