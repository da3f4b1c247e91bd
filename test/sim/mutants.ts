/**
 * Deliberate bugs, each of which breaks one guarantee of the Raft core, the runner or the mysqld port. The
 * simulation must detect them all, or it would prove nothing about the real code (`make test-mutants`). Each
 * must fail within a limited number of random schedules or, if it is rare, in a dedicated scenario
 * (scenarios.ts).
 */
import type { Event, PreVote, State, Vote } from "../../agent/raft";
import { countGtid, parseGtidSet, unionGtid, formatGtidSet } from "../../api/mysql/gtid";
import type { SimulationOptions } from "./simulation";
import { ofHandOvers } from "./mutants.handOver";
import * as membership from "./mutants.membership";
import * as membershipScenarios from "./scenarios.membership";
import * as scenarios from "./scenarios";
import type { Scenario } from "./scenarios";
import { runSchedule } from "./schedule";
import type { Bug } from "./verbHost";
import { errorText } from "../../testkit/errors";

/** A mutant without a scenario must be detected within this many random schedules. */
const SCHEDULES = 250;
export const SEEDS_PER_SCENARIO = 20;

export interface Mutant {
  readonly name: string;
  /** Describes the check that is expected to detect the mutant. */
  readonly breaks: string;
  /**
   * Triggers a bug that random schedules rarely reach. The failure must start with the first word of
   * `breaks`.
   */
  readonly scenario?: Scenario;
  readonly options: Pick<SimulationOptions, "core" | "bugs" | "retune">;
}

const bug = (name: Bug, breaks: string, scenario?: Scenario): Mutant => ({
  name,
  breaks,
  scenario,
  options: { bugs: new Set([name]) },
});

const core = membership.before;

/** The longest log wins: the number of transactions counts, and not their terms. */
function byCount(state: State, event: Event): readonly [State, Event] {
  if (event.type === "receivedRead")
    return [{ ...state, preVotes: state.preVotes.map((asked) => flattered(asked, event)) }, event];
  if (event.type !== "receiverStopped" || state.ballot === undefined) return [state, event];
  return [{ ...state, ballot: { ...state.ballot, request: flattered(state.ballot.request, event) } }, event];
}

/**
 * If the candidate has at least as many transactions as the voter, pretends that it has all of the voter's.
 */
function flattered<R extends PreVote | Vote>(request: R, voter: { received: string; term: number }): R {
  const [theirs, own] = [parseGtidSet(request.standing.received), parseGtidSet(voter.received)];
  if (countGtid(theirs) < countGtid(own)) return request;
  const lastTerm = Math.max(request.standing.lastTerm, voter.term);
  return { ...request, standing: { lastTerm, received: formatGtidSet(unionGtid(theirs, own)) } };
}

const asks = (event: Event): boolean =>
  event.type === "message" && (event.message.type === "vote" || event.message.type === "preVote");

/** Votes although the leader is alive. */
function votesUnderALivingLeader(state: State, event: Event): readonly [State, Event] {
  if (!asks(event) || state.role.role !== "follower") return [state, event];
  return [{ ...state, startedAt: -Infinity, role: { ...state.role, answeredAt: -Infinity } }, event];
}

/** Assumes that an already running mysqld will receive no more transactions. */
function trustsWhatItFinds(state: State, event: Event): readonly [State, Event] {
  if (event.type !== "mysqldReady" || state.ballot === undefined) return [state, event];
  const { term } = state.durable;
  const ballot = { ...state.ballot, stage: "stopping" } as const;
  return [
    { ...state, mysqld: "running", ballot },
    { type: "receiverStopped", term, received: event.received },
  ];
}

/** Treats an interrupted clone as valid data. */
function trustsHalfAClone(state: State, event: Event): readonly [State, Event] {
  const trusting = { ...state.durable, cloning: false, abstain: false };
  return [event.type === "started" ? { ...state, durable: trusting } : state, event];
}

/** Assumes that every follower has caught up. */
const asksUnseen = (state: State, event: Event): readonly [State, Event] => [
  state,
  event.type === "quiesced" ? { ...event, executed: "" } : event,
];

export const mutants: readonly Mutant[] = [
  bug(
    "readsBeforeStop",
    "I11: the GTID set was read while the receiver was still running",
    scenarios.commitWhileTheVoterStops,
  ),
  ...ofHandOvers,
  bug("skipsBarrier", "I5"),
  bug("skipsFence", "I7: the old primary keeps serving"),
  bug("armsWithoutSemisync", "I5"),
  bug("followsWithoutComparing", "I9"),
  bug("repointsAtRest", "I1: relay logs that were acknowledged are purged", scenarios.turnsWithABacklog),
  bug("cutsNothing", "I9, I10: unacknowledged transactions are kept"),
  bug("keepsServerUuid", "I9: one GTID, two transactions", scenarios.cutAndLeadAgain),
  bug("votesNotPersisted", "I4", scenarios.lateRequestAfterRestart),
  bug("termsNotPersisted", "I3"),
  bug("terminatesOnFence", "I5: SIGTERM returns OK to every waiting client"),
  bug("learnersAcknowledge", "I6"),
  bug("drainSkipped", "I1: opens before it has applied what it received", scenarios.backlogAtTheLeadersEnd),
  {
    name: "dominanceByCount",
    breaks: "I11",
    scenario: scenarios.longTailOfAnOldTerm,
    options: { core: core(byCount) },
  },
  {
    name: "votesUnderALivingLeader",
    breaks: "I7",
    scenario: scenarios.standsAgainstALivingLeader,
    options: { core: core(votesUnderALivingLeader) },
  },
  {
    name: "trustsInterruptedClone",
    breaks: "I1",
    scenario: scenarios.halfAClone,
    options: { core: core(trustsHalfAClone) },
  },
  {
    name: "assumesReceiverStopped",
    breaks: "I8: a member still acknowledges to the old leader after voting",
    scenario: scenarios.restartedBesideItsMysqld,
    options: { core: core(trustsWhatItFinds) },
  },
  {
    name: "skipsSwitchoverCatchUp",
    breaks: "transfer: a member other than the target becomes the leader",
    scenario: scenarios.handOverToOneThatLacksTheLast,
    options: { core: core(asksUnseen) },
  },
  {
    name: "uncommittedConfigChange",
    breaks: "I12",
    scenario: membershipScenarios.twoAfterAnother,
    options: { core: membership.changesUnsettled },
  },
  {
    name: "skippedMarkerWait",
    breaks: "I12",
    scenario: membershipScenarios.comesBackAndHangs,
    options: { core: membership.addsWithoutHolders },
  },
  {
    name: "earlyAckReduction",
    breaks: "I12: k is lowered before the remaining voters have every commit",
    scenario: membershipScenarios.onlyTheLeavingAcknowledges,
    options: { core: membership.lowersFirst },
  },
  { name: "forgetRemovedMembers", breaks: "I6", options: { core: membership.forgetsWhoLeft } },
  { name: "addTwoVoters", breaks: "I12", options: { core: membership.addsTwoAtOnce } },
  {
    name: "witnessGrantsAll",
    breaks: "I12",
    scenario: membershipScenarios.theWitnessKnowsBetter,
    options: { core: membership.witnessGrantsAll },
  },
  {
    name: "recoveryKeepsClusterId",
    breaks: "I1",
    scenario: membershipScenarios.theLostComeBack,
    options: { core: membership.recoversUnderTheOldId },
  },
  bug("excludesNobody", "I6", membershipScenarios.itsAgentIsDead),
  {
    name: "forgetRemovedOnElection",
    breaks: "I6",
    scenario: membershipScenarios.itsAgentIsDeadForLong,
    options: { core: membership.forgetsWhoLeftByTerms },
  },
  bug("setAcksIgnored", "I5"),
  bug("finiteTimeout", "I5: semi-sync times out and the client gets OK"),
  bug("waitsForNoReplica", "I5: the client gets OK while no replica is connected"),
  {
    name: "leaseBeyondTheElectionTimeout",
    breaks: "I7",
    options: { retune: (tuning) => ({ ...tuning, leaseMs: 4 * tuning.electionMaxMs }) },
  },
  {
    name: "localLeaseTiming",
    breaks: "I7",
    scenario: scenarios.isPatientBeforeTheOthers,
    options: { core: membership.leaseByItsOwnSettings },
  },
];

export interface Noticed {
  readonly seed: number;
  readonly failure: string;
}

/** Finds the first seed that fails with the mutant and passes without it. */
export function noticed({ options, scenario, breaks }: Mutant): Noticed | undefined {
  const fails = (seed: number, how: Mutant["options"]): string | undefined =>
    scenario === undefined ? runSchedule(seed, how).failure : runScenario(scenario, { ...how, seed });
  const expected = scenario === undefined ? "" : `${breaks.split(/\W/, 1).join()}:`;
  for (let seed = 1; seed <= (scenario === undefined ? SCHEDULES : SEEDS_PER_SCENARIO); seed++) {
    const failure = fails(seed, options);
    if (failure?.startsWith(expected) === true && fails(seed, {}) === undefined) return { seed, failure };
  }
  return undefined;
}

/** Returns the failure message, or undefined if the scenario passes. */
export function runScenario(scenario: Scenario, options: Partial<SimulationOptions>): string | undefined {
  try {
    scenario(options);
    return undefined;
  } catch (error) {
    return errorText(error);
  }
}
