/**
 * A cluster is bootstrapped only once, when all members are present and empty and the intent states that it
 * has never been initialised (protocol.md, Membership). The first voter in the intent creates the
 * configuration, and the others accept it only while they have none. Any member with the configuration
 * returns it in response to a voter's `hello`, so a lost message does no harm.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { fullK } from "./eligibleMembers";
import { tendMysqld } from "./recovery";
import { isSuperseded, joinSuccessor } from "./majorityLost";
import { onStop } from "./transfer";
import { removedVotersAfter } from "./stopAcknowledging";
import { configNewer, lastTermOf } from "./logComparison";
import {
  chain,
  deadline,
  envelope,
  follower,
  isVoter,
  observe,
  persist,
  same,
  send,
  unchanged,
  votersOf,
} from "./state";
import { rearmElection, standSoon } from "./term";
import type {
  Action,
  Bootstrap,
  Configuration,
  Event,
  Hello,
  Input,
  MemberId,
  State,
  Step,
  IntendedMember,
} from "./types";

/** An older `hello` does not prove that its sender is still present. */
const HELLO_FRESH_MS = 5_000;

export function onIntent(state: State, event: Extract<Event, { type: "intent" }>, input: Input): Step {
  const { clusterId, members, initialised, tuning, stopped, rebuildDiverged, restored, zones, lossy } = event;
  // This intent predates a recovery that the controller does not know about yet.
  if (state.durable.former.includes(clusterId)) return unchanged({ ...state, tuning });
  const since = same(members, state.intent?.members) ? state.intent?.since : input.now;
  const intent = {
    clusterId,
    members,
    initialised,
    since,
    ...(stopped === true && { stopped }),
    ...(rebuildDiverged === true && { rebuildDiverged }),
    ...(restored === true && { restored }),
    ...(zones && { zones }),
    ...(lossy && { lossy }),
  };
  const known = (current: State): State => ({ ...current, tuning, intent });
  return chain(
    isSuperseded(state, event) ? joinSuccessor(state, clusterId, input) : unchanged(state),
    (current) => (mustSayHello(current) ? onHelloTimer(known(current), input) : unchanged(known(current))),
    (current) => (stopped === true ? onStop(current, input) : unchanged(current)),
  );
}

/**
 * A member without a configuration sends `hello` immediately. So does a restarted learner, which knows no
 * leader to wait for.
 */
const mustSayHello = (state: State): boolean =>
  state.durable.config === undefined || (!isVoter(state) && state.deadlines.hello === undefined);

/**
 * A member outside the configuration announces itself, either to bootstrap a cluster or to become a learner
 * of the next leader.
 */
export function onHelloTimer(state: State, input: Input): Step {
  const { intent, durable, tuning } = state;
  if (isVoter(state) || intent === undefined) return unchanged(deadline(state, { hello: undefined }));
  const message = envelope(state, { type: "hello", empty: isEmpty(state), dataless: state.dataless });
  const own = instanceOfMember(durable.memberId);
  const others = intent.members.filter(({ name }) => name !== own);
  const sends = others.map(({ name: to }): Action => ({
    do: "sendByName",
    to,
    message: { ...message, clusterId: intent.clusterId },
  }));
  return chain([deadline(state, { hello: input.now + 2 * tuning.heartbeatMs }), sends], (current) =>
    tryBootstrap(current, input),
  );
}

const isEmpty = ({ dataless, mysqld, received }: State): boolean =>
  dataless || (mysqld === "running" && received === "");

export function onHello(state: State, { from, empty, dataless }: Hello, input: Input): Step {
  const { config } = state.durable;
  if (config === undefined) {
    const hellos = {
      ...state.hellos,
      [instanceOfMember(from)]: { id: from, empty, dataless, at: input.now },
    };
    return tryBootstrap({ ...state, hellos }, input);
  }
  if (config.voters.includes(from)) return [state, [send(state, from, { type: "bootstrap", config })]];
  return unchanged(state.role.role === "leader" ? observe(state, from, dataless) : state);
}

function tryBootstrap(state: State, input: Input): Step {
  const { intent, durable } = state;
  if (intent === undefined || intent.initialised || durable.config !== undefined) return unchanged(state);
  const wanted = intent.members.filter(({ role }) => role !== "learner");
  const founder = wanted.find(({ role }) => role === "voter");
  if (founder?.name !== instanceOfMember(durable.memberId)) return unchanged(state);
  if (state.restored === true) return formAlone(state, intent.clusterId, input);
  if (intent.restored === true || !isEmpty(state)) return unchanged(state);
  const present = wanted.flatMap((one) => presentAndEmpty(state, one, input) ?? []);
  if (present.length !== wanted.length) return unchanged(state);
  const voters = present.map(({ id }) => id);
  const witnesses = present.flatMap(({ id, role }) => (role === "witness" ? [id] : []));
  const config = firstConfig(intent, voters, witnesses);
  return chain(adopt(state, intent.clusterId, config, input), (current) => [
    current,
    votersOf(current)
      .filter((id) => id !== durable.memberId)
      .map((to) => send(current, to, { type: "bootstrap", config })),
  ]);
}

/**
 * With restored data, the first member forms the cluster alone, because two empty voters could otherwise
 * elect an empty leader. It must not use the backup's cluster ID: the barriers of the first terms would
 * already be in the data, and MySQL skips a known GTID and returns OK (I5).
 */
function formAlone(state: State, clusterId: string, input: Input): Step {
  if (state.mysqld !== "running" || lastTermOf(state.received, clusterId) > 0) return unchanged(state);
  const voters = [state.durable.memberId];
  return adopt(state, clusterId, firstConfig(state.intent, voters, []), input);
}

function firstConfig(
  intent: State["intent"],
  voters: readonly MemberId[],
  witnesses: readonly MemberId[],
): Configuration {
  const mode = intent?.lossy && { lossy: true };
  return { term: 1, version: 1, voters, witnesses, k: fullK({ voters, witnesses, ...mode }), ...mode };
}

/** Returns the member if it has reported that it is present, empty and of the intended kind. */
function presentAndEmpty(
  state: State,
  { name, role }: IntendedMember,
  { now }: Input,
): { readonly id: MemberId; readonly role: IntendedMember["role"] } | undefined {
  const { memberId } = state.durable;
  if (name === instanceOfMember(memberId))
    return state.dataless === (role === "witness") ? { id: memberId, role } : undefined;
  const hello = state.hellos[name];
  if (hello === undefined || !hello.empty || hello.dataless !== (role === "witness")) return undefined;
  return now - hello.at < HELLO_FRESH_MS ? { id: hello.id, role } : undefined;
}

export function onBootstrap(state: State, { clusterId, config }: Bootstrap, input: Input): Step {
  const { durable, intent } = state;
  if (durable.config !== undefined) return learnConfig(state, clusterId, config, input);
  const mine = intent?.clusterId === clusterId && config.voters.includes(durable.memberId);
  if (!mine || !isEmpty(state)) return unchanged(state);
  return adopt(state, clusterId, config, input);
}

/**
 * Adopts a newer configuration from any member. It may show that this member, or every voter that it knew,
 * was removed. It may also show that a leader added this member and failed before notifying it, in which case
 * its vote may be needed. A candidate withdraws, because its votes would be requested under one configuration
 * and counted under another.
 */
export function learnConfig(state: State, clusterId: string, config: Configuration, input: Input): Step {
  const { durable, role } = state;
  const news = clusterId === durable.clusterId && configNewer(config, durable.config);
  if (!news || role.role === "leader") return unchanged(state);
  const stands = role.role === "preCandidate" || role.role === "candidate";
  return chain(persist(state, { config, left: removedVotersAfter(durable, config) }), (current) => {
    const next = stands ? standSoon({ ...current, role: follower() }, input) : current;
    return unchanged(deadline(next, { hello: isVoter(next) ? undefined : input.now }));
  });
}

function adopt(state: State, clusterId: string, config: Configuration, input: Input): Step {
  return chain(
    persist({ ...state, hellos: {} }, { clusterId, config }),
    (current) =>
      unchanged(isVoter(current) ? rearmElection(deadline(current, { hello: undefined }), input) : current),
    (current) => tendMysqld(current, input),
  );
}
