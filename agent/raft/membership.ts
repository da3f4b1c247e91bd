/**
 * Configuration changes (protocol.md, Membership). The leader compares the configuration with the intent and
 * changes one voter at a time. Only `reconcileMembership` decides the next step. It uses the current state
 * rather than an earlier plan, and does nothing if no step is due.
 *
 * A change has three preconditions. A majority of voters has persisted the current configuration, stamped
 * with the leader's term. No removed member can still acknowledge. And everything acknowledged under the old
 * configuration is stored on as many members as the new one requires.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { electionQuorum } from "../../api/plan/quorum";
import { admissible, canAdd, fullK, canRemove, unwantedVoters, canElectWithout } from "./eligibleMembers";
import { restsOnPresentVoters } from "./votePromise";
import { stopAcknowledging, stillAcknowledging } from "./stopAcknowledging";
import { done, enter, giveUp, holdersOf, install, mark, raise, setAcks, withoutChange } from "./changeSteps";
import { changeMode, continueGuarding } from "./commitMode";
import { chain, dataVoters, unchanged } from "./state";
import { retryDelayMs } from "./timing";
import { onTransferToWanted } from "./transfer";
import { elsewhere, isLastElsewhere, notSilentYet } from "./zones";
import type {
  Change,
  Configuration,
  Input,
  Leader,
  MemberId,
  Observer,
  State,
  Step,
  VerbName,
} from "./types";

/**
 * The time that a new voter has to receive the marker. If k was raised for it, commits are blocked meanwhile.
 */
const ADD_LIMIT_MS = 1_500;

/** Decides the leader's next step towards the configuration in the intent. */
export function changeMembership(state: State, input: Input): Step {
  const { role, durable } = state;
  if (role.role !== "leader" || durable.config === undefined || !STEERED.has(role.phase))
    return unchanged(state);
  if (role.turn !== undefined) return unchanged(state); // Leave changes to the switchover target.
  return chain(stopAcknowledging(state, input), (current) => proceed(current, input));
}

const STEERED: ReadonlySet<Leader["phase"]> = new Set(["gathering", "barrier", "leasing", "open"]);

function proceed(state: State, input: Input): Step {
  const { role, durable } = state;
  if (role.role !== "leader" || durable.config === undefined) return unchanged(state);
  if (role.acks === undefined || (role.pausedUntil ?? -Infinity) > input.now || !settled(state))
    return unchanged(state);
  const { config } = durable;
  // I7: no further voter change may start while the lease depends on a removed voter. Its promise will
  // expire.
  const isFree = restsOnPresentVoters(state, role, input.now);
  const lost = isFree ? lostVoter(state, role, config, input) : undefined;
  if (lost !== undefined) return remove(withoutChange(state), lost, input);
  if (role.change !== undefined) return continueChange(state, role.change, input);
  if (role.acks !== config.k) return setAcks(state, config.k);
  const begins = isFree && role.phase === "open" && stillAcknowledging(state).length === 0;
  return begins ? nextChange(state, input) : unchanged(state);
}

/** Checks that a majority of the voters has persisted the configuration, stamped with this leader's term. */
export function settled({ role, durable }: State): boolean {
  const { config, memberId, term } = durable;
  if (role.role !== "leader" || config === undefined || config.term !== term) return false;
  const has = (id: MemberId): boolean => {
    const peer = role.peers[id];
    return id === memberId || (peer?.configTerm === config.term && peer.configVersion >= config.version);
  };
  return config.voters.filter(has).length >= electionQuorum(config.voters.length);
}

// -------------------------------------------------------------- losing a voter with a witness

/**
 * With a witness, losing a data voter must not block writes for long. The voter is removed if fewer than k
 * others are following and the remaining voters have a majority. Without a witness, a voter is removed only
 * by the intent or by replacement.
 */
function lostVoter(state: State, role: Leader, config: Configuration, { now }: Input): MemberId | undefined {
  if (config.witnesses.length === 0) return undefined;
  const others = dataVoters(config).filter((id) => id !== state.durable.memberId);
  const limit = now - 2 * state.tuning.electionMaxMs;
  const seen = (id: MemberId): number => Math.max(role.peers[id]?.followedAt ?? -Infinity, role.electedAt);
  const silent = others.filter((id) => seen(id) < limit).sort((a, b) => seen(a) - seen(b));
  if (others.length - silent.length >= config.k || silent.length === 0) return undefined;
  return silent.find((id) => canElectWithout(state, id, now) && !isLastElsewhere(state, id));
}

// -------------------------------------------------------------- applying the intent

function nextChange(state: State, input: Input): Step {
  const { durable, intent, role } = state;
  const waits = role.role !== "leader" || (role.changeAfter ?? -Infinity) > input.now;
  if (waits || intent?.clusterId !== durable.clusterId) return unchanged(state);
  return changeMode(state, input) ?? changeVoters(state, input);
}

function changeVoters(state: State, input: Input): Step {
  const { durable } = state;
  const { now } = input;
  const able = admissible(state, now);
  const replaced = durable.config?.voters.find((id) => able.some((one) => isSuccessor(one, id)));
  if (replaced !== undefined && replaced !== durable.memberId)
    return canRemove(state, replaced, now) ? remove(state, replaced, input) : unchanged(state);
  const arrived = arrival(state, able, now);
  if (arrived !== undefined) return arrived;
  const extra = unwantedVoters(state);
  const unwanted = extra.filter((id) => id !== durable.memberId);
  const removed = unwanted.find((id) => canRemove(state, id, now));
  if (removed !== undefined) return remove(state, removed, input);
  return unwanted.length === 0 && extra.length > 0 ? onTransferToWanted(state, input) : unchanged(state);
}

/**
 * Additions come before removals, because a voter may have just failed, and a removal could then leave too
 * few voters permanently.
 */
function arrival(state: State, able: readonly Observer[], now: number): Step | undefined {
  const added = able.find((one) => isBack(state, one) && canAdd(state, one, now));
  if (added !== undefined)
    return enter(state, { kind: "add", member: added.id, stage: "catchingUp", since: now });
  return able.some((one) => !isBack(state, one)) ? unchanged(state) : undefined;
}

/**
 * A member counts only if it has responded since the intent listed it. Before that, it may have been deleted
 * with its volume, and a voter that never returns would permanently cost a two-voter cluster its majority.
 */
const isBack = ({ role, intent }: State, { id }: Observer): boolean =>
  role.role === "leader" && (role.peers[id]?.answeredAt ?? -Infinity) >= (intent?.since ?? -Infinity);

/** Checks whether the voter's volume was wiped and its instance has returned as this new member. */
const isSuccessor = (one: Observer, voter: MemberId): boolean =>
  one.id !== voter && instanceOfMember(one.id) === instanceOfMember(voter);

// -------------------------------------------------------------- stages

function continueChange(state: State, change: Change, input: Input): Step {
  if (change.kind === "remove") return continueRemoval(state, change, input);
  if (change.kind === "guard") return continueGuarding(state, change, input);
  if (change.stage === "spreading") return done(state); // A quorum has persisted the configuration.
  return wantsStill(state, change, input) ? continueAddition(state, change, input) : giveUp(state, input);
}

function continueAddition(state: State, change: Change, input: Input): Step {
  const { role } = state;
  const observer = state.observers.find(({ id }) => id === change.member);
  if (role.role !== "leader" || observer === undefined || role.acks === undefined) return done(state);
  const next = withVoter(state, observer);
  if (change.stage === "catchingUp" && !observer.dataless && holdersOf(state, change, [change.member]) === 0)
    return change.marker === undefined ? mark(state, change, input) : unchanged(state);
  if (role.acks < next.k) return raise(state, role, { change, k: next.k }, input);
  // The marker must be written after k is raised. Otherwise some commits could have too few acknowledgements.
  if (change.stage === "raising")
    return enter(state, { ...change, stage: "holding", marker: undefined, since: input.now });
  if (change.stage === "catchingUp") return enter(state, { ...change, stage: "holding", since: input.now });
  if (!needsMarker(state, observer, next)) return join(state, observer, next, input);
  if (change.marker === undefined) return mark(state, change, input);
  return held(state, change, next, observer) ? join(state, observer, next, input) : unchanged(state);
}

/** Adding a witness without raising k does not change which members must have which commits. */
const needsMarker = ({ durable }: State, { dataless }: Observer, { k }: Configuration): boolean =>
  !dataless || k > (durable.config?.k ?? 0);

/**
 * Checks that the marker has reached the new k of the other data voters, including the new member if it has
 * data.
 */
function held(state: State, change: Change, next: Configuration, observer: Observer): boolean {
  const others = dataVoters(next).filter((id) => id !== state.durable.memberId);
  const itself = observer.dataless || holdersOf(state, change, [observer.id]) === 1;
  return itself && holdersOf(state, change, others) >= next.k;
}

function join(state: State, { id }: Observer, config: Configuration, input: Input): Step {
  const next: State = { ...state, observers: state.observers.filter((one) => one.id !== id) };
  return chain(
    install(next, config, input),
    (current) =>
      unchanged(
        current.role.role === "leader" ? { ...current, role: { ...current.role, givenUp: 0 } } : current,
      ),
    (current) => enter(current, { kind: "add", member: id, stage: "spreading", since: input.now }),
    (current) => [
      current,
      [{ do: "announce", event: { what: "MemberJoined", member: id, term: current.durable.term } }],
    ],
  );
}

function remove(state: State, id: MemberId, input: Input): Step {
  const { config, left } = state.durable;
  if (config === undefined || state.role.role !== "leader") return unchanged(state);
  const rest = {
    ...config,
    voters: config.voters.filter((one) => one !== id),
    witnesses: config.witnesses.filter((one) => one !== id),
  };
  const dataless = config.witnesses.includes(id);
  const address = state.role.peers[id]?.health?.address ?? "";
  // If k becomes 0, no separate lowering step is needed: semi-sync is disabled once a majority has persisted
  // this.
  const k = fullK(rest) === 0 ? 0 : config.k;
  const known = state.observers.some((one) => instanceOfMember(one.id) === instanceOfMember(id));
  const observers = known ? state.observers : [...state.observers, { id, dataless }];
  const gone = dataless ? left : [...left.filter(({ member }) => member !== id), { member: id, address }];
  return chain(
    install({ ...state, observers }, { ...rest, version: config.version + 1, k }, input, gone),
    (current) => enter(current, { kind: "remove", member: id, stage: "spreading", since: input.now }),
    (current) => [
      current,
      [{ do: "announce", event: { what: "MemberRemoved", member: id, term: current.durable.term } }],
    ],
  );
}

/**
 * A majority knows that the member has left the configuration. Commits that only it acknowledged must reach
 * as many remaining voters as their elections require. That must happen before k is lowered and before the
 * next change, even if k stays the same.
 */
function continueRemoval(state: State, change: Change, input: Input): Step {
  const { config, memberId } = state.durable;
  if (config === undefined || state.role.role !== "leader") return done(state);
  const full = fullK(config);
  switch (change.stage) {
    case "spreading":
      if (full === 0) return finish(state, config);
      return enter(state, { ...change, stage: "silencing", since: input.now });
    case "silencing":
      if (stillAcknowledging(state).length > 0 || notSilentYet(state, input.now).length > 0)
        return unchanged(state);
      return enter(state, { ...change, stage: "holding", marker: undefined, since: input.now });
    case "holding": {
      if (change.marker === undefined) return mark(state, change, input);
      const others = dataVoters(config).filter((id) => id !== memberId);
      if (holdersOf(state, change, others) < full) return unchanged(state);
      // I13: the voters that have since stopped acknowledging may be the only ones that acknowledged earlier
      // commits.
      const away = elsewhere(state);
      if (away.length > 0 && holdersOf(state, change, away) === 0) return unchanged(state);
      if (config.k === full) return finish(state, config);
      return chain(install(state, { ...config, version: config.version + 1, k: full }, input), (current) =>
        enter(current, { ...change, stage: "lowering", since: input.now }),
      );
    }
    default:
      return finish(state, config);
  }
}

/** A majority has persisted the configuration. Only now may k be lowered. */
function finish(state: State, { k }: Configuration): Step {
  const lower = state.role.role === "leader" && state.role.acks !== k;
  return chain(done(state), (current) => (lower ? setAcks(current, k) : unchanged(current)));
}

/** Checks whether the new member is keeping up. If not, the addition is abandoned and k is lowered again. */
function wantsStill(state: State, change: Change, { now }: Input): boolean {
  const patient = change.stage === "catchingUp" || now - change.since < ADD_LIMIT_MS;
  return patient && admissible(state, now).some(({ id }) => id === change.member);
}

function withVoter({ durable }: State, { id, dataless }: Observer): Configuration {
  const { config } = durable;
  if (config === undefined) throw new Error("bug: a leader without a configuration");
  const voters = [...config.voters, id];
  const witnesses = dataless ? [...config.witnesses, id] : config.witnesses;
  return {
    ...config,
    version: config.version + 1,
    voters,
    witnesses,
    k: fullK({ ...config, voters, witnesses }),
  };
}

// -------------------------------------------------------------- results of mysqld actions

export function onAcksSet(state: State, k: number, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  return changeMembership({ ...state, role: { ...role, acks: k, failures: 0 } }, input);
}

/**
 * A marker has been committed, so steps that waited for the commit can continue. Heartbeat replies show which
 * members have it.
 */
export function onMarked(state: State, input: Input): Step {
  const { role } = state;
  return role.role === "leader"
    ? changeMembership({ ...state, role: { ...role, marking: role.marking - 1 } }, input)
    : unchanged(state);
}

export function onExcluded(state: State, member: MemberId, input: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const excluding = role.excluding.filter((one) => one !== member);
  const excluded = [...new Set([...role.excluded, member])];
  return changeMembership({ ...state, role: { ...role, excluding, excluded, failures: 0 } }, input);
}

export function onAdmitted(state: State, member: MemberId): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const admitting = role.admitting.filter((one) => one.member !== member || !one.running);
  return unchanged({ ...state, role: { ...role, admitting, failures: 0 } });
}

/** After a delay, `reconcileMembership` finds and retries whatever is still missing. */
export function onMembershipFailed(state: State, failed: VerbName, { now }: Input): Step {
  const { role } = state;
  if (role.role !== "leader") return unchanged(state);
  const failures = role.failures + 1;
  const paused: Leader = { ...role, failures, pausedUntil: now + retryDelayMs(failures) };
  // The value in mysqld is now unknown, so the configuration's k must be set again.
  if (failed === "setAcks") return unchanged({ ...state, role: { ...paused, acks: -1 } });
  if (failed === "admit") {
    const admitting = role.admitting.map((one) => ({ ...one, running: false }));
    return unchanged({ ...state, role: { ...paused, admitting } });
  }
  if (failed === "exclude") return unchanged({ ...state, role: { ...paused, excluding: [] } });
  const change = role.change === undefined ? undefined : { ...role.change, marker: undefined };
  return failed === "mark"
    ? unchanged({ ...state, role: { ...paused, change, marking: role.marking - 1 } })
    : unchanged({ ...state, role: paused });
}
