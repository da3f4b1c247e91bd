/** Mutants (see mutants.ts) of a switchover in which replicas repoint to the target in advance. */
import type { RaftEvent, RaftState } from "../../agent/raft/core";
import { subtractGtidText } from "../../agent/raft/core/logComparison";
import { mutateCoreAfterStep, mutateCoreBeforeStep } from "./mutants.membership";
import * as scenarios from "./scenarios.switchover";

/** The leader assumes that all replicas have repointed, and the target ignores the condition on its vote. */
function ignoresVoteCondition(state: RaftState, event: RaftEvent): readonly [RaftState, RaftEvent] {
  if (event.type !== "message") return [state, event];
  const { message } = event;
  if (message.type === "timeoutNow" && message.votedIf !== undefined)
    return [state, { ...event, message: { ...message, votedIf: "" } }];
  if (message.type === "heartbeat") return [state, { ...event, message: { ...message, turn: undefined } }];
  if (message.type !== "heartbeatReply" || state.role.role !== "leader") return [state, event];
  return [state, { ...event, message: { ...message, via: state.role.pendingSwitchover?.to } }];
}

const neverRevertsRepointing = mutateCoreAfterStep((_old, next) => ({
  ...next,
  deadlines: { ...next.deadlines, switchoverPreparation: undefined },
}));

const recordsStaleReceivedTerm = mutateCoreAfterStep((_old, next) => {
  const { term, receivedTerm } = next.durable;
  return receivedTerm > term ? { ...next, durable: { ...next.durable, receivedTerm: term } } : next;
});

function overlooksTheBarrier(state: RaftState, event: RaftEvent): readonly [RaftState, RaftEvent] {
  if (event.type !== "diverged") return [state, event];
  const { clusterId, term } = state.durable;
  return [state, { ...event, errant: subtractGtidText(event.errant, `${clusterId}:${term + 1}`) }];
}

function reconnectsAfterSwitchover(state: RaftState, event: RaftEvent): readonly [RaftState, RaftEvent] {
  const { role } = state;
  const isPlainHeartbeat =
    event.type === "message" && event.message.type === "heartbeat" && !event.message.turn;
  return [
    isPlainHeartbeat && role.role === "follower"
      ? { ...state, role: { ...role, repointTarget: undefined } }
      : state,
    event,
  ];
}

export const SWITCHOVER_MUTANTS = [
  {
    name: "ignoresVoteCondition",
    expectedViolation: "I11: the switchover target is missing an acknowledged commit",
    scenario: scenarios.laggingSwitchoverTargetScenario,
    options: { core: mutateCoreBeforeStep(ignoresVoteCondition) },
  },
  {
    name: "turnsWithMore",
    expectedViolation: "I9",
    scenario: scenarios.laggingSwitchoverTargetScenario,
    options: { bugs: new Set(["turnsWithMore"] as const) },
  },
  {
    name: "neverRevertsRepointing",
    expectedViolation: "transfer: all commits hang",
    scenario: scenarios.switchoverTargetCrashScenario,
    options: { core: neverRevertsRepointing },
  },
  {
    name: "recordsStaleReceivedTerm",
    expectedViolation: "I1",
    scenario: scenarios.powerLossAfterRepointScenario,
    options: { core: recordsStaleReceivedTerm },
  },
  {
    name: "overlooksTheBarrier",
    expectedViolation: "transfer: a member is cloned",
    scenario: scenarios.staleHeartbeatAfterRepointScenario,
    options: { core: mutateCoreBeforeStep(overlooksTheBarrier) },
  },
  {
    name: "reconnectsAfterSwitchover",
    expectedViolation: "transfer: writers wait for a new connection",
    scenario: scenarios.uninterruptedSwitchoverScenario,
    options: { core: mutateCoreBeforeStep(reconnectsAfterSwitchover) },
  },
];
