/** Deliberate bugs in membership changes, the witness and quorum recovery. mutants.ts runs them. */
import * as raft from "../../agent/raft/core";
import type { RaftEvent, HeartbeatReply, RaftState } from "../../agent/raft/core";
import { countRequiredAcks } from "../../api/plan/quorum";
import { formatGtidSet, parseGtidSet, unionGtidSets } from "../../api/mysql/gtid";
import type { RaftCore } from "./agent";

/** Wraps the real core, and changes its state or event before each step. */
export const mutateCoreBeforeStep = (
  change: (state: RaftState, event: RaftEvent) => readonly [RaftState, RaftEvent],
): RaftCore => ({ ...raft, step: (state, event, input) => raft.step(...change(state, event), input) });

/** Wraps the real core, and changes its new state after each step, including the state that it persists. */
export const mutateCoreAfterStep = (
  change: (old: RaftState, next: RaftState, event: RaftEvent) => RaftState,
): RaftCore => ({
  ...raft,
  step: (old, event, input) => {
    const [next, actions] = raft.step(old, event, input);
    const changed = change(old, next, event);
    if (changed.durable === next.durable) return [changed, actions];
    return [
      changed,
      actions.map((action) => (action.do === "persist" ? { ...action, durable: changed.durable } : action)),
    ];
  },
});

const getHeartbeatReply = (event: RaftEvent): HeartbeatReply | undefined =>
  event.type === "message" && event.message.type === "heartbeatReply" ? event.message : undefined;

const withReply = (event: RaftEvent, change: Partial<HeartbeatReply>): RaftEvent =>
  event.type === "message" && event.message.type === "heartbeatReply"
    ? { ...event, message: { ...event.message, ...change } }
    : event;

/** Bases the lease on the leader's own timing, which the followers may not have received yet. */
export const localLeaseTimingMutant = mutateCoreBeforeStep((state, event) => [
  state,
  withReply(event, { patienceMs: state.tuning.electionMinMs }),
]);

/** Assumes that every responding member has persisted the leader's configuration. */
export const uncommittedConfigChangeMutant = mutateCoreBeforeStep((state, event) => {
  const { config } = state.durable;
  if (config === undefined || state.role.role !== "leader") return [state, event];
  return [state, withReply(event, { configTerm: config.term, configVersion: config.version })];
});

/** Assumes that every follower has received the marker. */
export const skippedMarkerWaitMutant = mutateCoreBeforeStep((state, event) => {
  const marker = state.role.role === "leader" ? state.role.change?.marker : undefined;
  const reply = getHeartbeatReply(event);
  if (marker === undefined || reply === undefined) return [state, event];
  const received = formatGtidSet(unionGtidSets(parseGtidSet(reply.received), parseGtidSet(marker)));
  return [state, withReply(event, { received })];
});

/** Lowers the required number of acknowledgements as soon as a voter is removed. */
export const earlyAckReductionMutant = mutateCoreAfterStep((old, next) => {
  const { config } = next.durable;
  if (config === undefined || next.role.role !== "leader" || config === old.durable.config) return next;
  const k = countRequiredAcks(config.voters.length, config.voters.length - config.witnesses.length);
  if (config.k <= k) return next;
  const role = { ...next.role, change: undefined };
  return { ...next, role, durable: { ...next.durable, config: { ...config, k } } };
});

/** Forgets removed members immediately. */
export const forgetRemovedMembersMutant = mutateCoreAfterStep((_old, next) =>
  next.durable.removedVoters.length === 0
    ? next
    : { ...next, durable: { ...next.durable, removedVoters: [] } },
);

/** Adds two voters in one change if two are available. */
export const addTwoVotersMutant = mutateCoreAfterStep((old, next) => {
  const [was, config] = [old.durable.config, next.durable.config];
  const grown = was !== undefined && config !== undefined && config.voters.length === was.voters.length + 1;
  if (!grown || next.role.role !== "leader" || old.role.role !== "leader") return next;
  const more = next.nonVoters.find(({ id, dataless }) => !dataless && next.durable.memberId !== id);
  if (more === undefined) return next;
  return {
    ...next,
    durable: { ...next.durable, config: { ...config, voters: [...config.voters, more.id] } },
  };
});

/** The witness grants votes without comparing configurations. */
export const witnessGrantsAllMutant = mutateCoreBeforeStep((state, event) => {
  if (!state.dataless || event.type !== "message") return [state, event];
  const { message } = event;
  if (message.type !== "vote" && message.type !== "preVote") return [state, event];
  const { config } = state.durable;
  if (config === undefined) return [state, event];
  const inflated = { ...message, configTerm: config.term, configVersion: config.version };
  const voters = [...new Set([...config.voters, message.from])]; // As if it knew the older configuration only.
  const durable = { ...state.durable, config: { ...config, voters } };
  return [
    { ...state, durable },
    { ...event, message: inflated },
  ];
});

/** The survivor of a quorum recovery keeps the old cluster ID. */
export const recoveryKeepsClusterIdMutant = mutateCoreAfterStep((old, next, event) => {
  if (event.type !== "recover" || next.durable === old.durable) return next;
  return {
    ...next,
    durable: {
      ...next.durable,
      clusterId: old.durable.clusterId,
      formerClusterIds: old.durable.formerClusterIds,
    },
  };
});

/** A new leader does not know the members that left before its term. */
export const forgetRemovedOnElectionMutant = mutateCoreAfterStep((old, next) => {
  const won = next.role.role === "leader" && old.role.role !== "leader";
  return won ? { ...next, durable: { ...next.durable, removedVoters: [] } } : next;
});
