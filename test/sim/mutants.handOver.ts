/** Mutants (see mutants.ts) of a switchover in which replicas repoint to the target in advance. */
import type { Event, State } from "../../agent/raft";
import { subtractText } from "../../agent/raft/logComparison";
import { after, before } from "./mutants.membership";
import * as scenarios from "./scenarios.handOver";

/** The leader assumes that all replicas have repointed, and the target ignores the condition on its vote. */
function trustsTheVote(state: State, event: Event): readonly [State, Event] {
  if (event.type !== "message") return [state, event];
  const { message } = event;
  if (message.type === "timeoutNow" && message.votedIf !== undefined)
    return [state, { ...event, message: { ...message, votedIf: "" } }];
  if (message.type === "heartbeat") return [state, { ...event, message: { ...message, turn: undefined } }];
  if (message.type !== "heartbeatReply" || state.role.role !== "leader") return [state, event];
  return [state, { ...event, message: { ...message, via: state.role.turn?.to } }];
}

const callsNobodyBack = after((_old, next) => ({
  ...next,
  deadlines: { ...next.deadlines, turn: undefined },
}));

const notesTheTermItKnows = after((_old, next) => {
  const { term, receivedTerm } = next.durable;
  return receivedTerm > term ? { ...next, durable: { ...next.durable, receivedTerm: term } } : next;
});

function overlooksTheBarrier(state: State, event: Event): readonly [State, Event] {
  if (event.type !== "diverged") return [state, event];
  const { clusterId, term } = state.durable;
  return [state, { ...event, errant: subtractText(event.errant, `${clusterId}:${term + 1}`) }];
}

function stopsForTheSuccessor(state: State, event: Event): readonly [State, Event] {
  const { role } = state;
  const isNews = event.type === "message" && event.message.type === "heartbeat" && !event.message.turn;
  return [
    isNews && role.role === "follower" ? { ...state, role: { ...role, via: undefined } } : state,
    event,
  ];
}

export const ofHandOvers = [
  {
    name: "ignoresVoteCondition",
    breaks: "I11: the switchover target is missing an acknowledged commit",
    scenario: scenarios.successorIsBehind,
    options: { core: before(trustsTheVote) },
  },
  {
    name: "turnsWithMore",
    breaks: "I9",
    scenario: scenarios.successorIsBehind,
    options: { bugs: new Set(["turnsWithMore"] as const) },
  },
  {
    name: "neverRevertsRepointing",
    breaks: "transfer: all commits hang",
    scenario: scenarios.successorDiesWhenTheOtherHasTurned,
    options: { core: callsNobodyBack },
  },
  {
    name: "recordsStaleReceivedTerm",
    breaks: "I1",
    scenario: scenarios.turnedAndLosesPower,
    options: { core: notesTheTermItKnows },
  },
  {
    name: "overlooksTheBarrier",
    breaks: "transfer: a member is cloned",
    scenario: scenarios.turnedAndCalledBackLate,
    options: { core: before(overlooksTheBarrier) },
  },
  {
    name: "reconnectsAfterSwitchover",
    breaks: "transfer: writers wait for a new connection",
    scenario: scenarios.turnsAndStays,
    options: { core: before(stopsForTheSuccessor) },
  },
];
