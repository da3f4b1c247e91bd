import { expect, test } from "vitest";
import {
  MEMBER_B,
  MEMBER_C,
  THREE_VOTER_CONFIG,
  sampleLeaderState,
  SAMPLE_NOW_MS,
  samplePeerState,
} from "../../../test/samples/raft";
import type { LeaderRole, PeerProgress, RaftState } from "../core/types";
import { updateCatchUpThrottle, NO_CATCH_UP_THROTTLE } from "./catchUp";
import { describeRaftPhase } from "./phase";

const health = (lagMs: number, serving = true) => ({ serving, lagMs, address: "10.0.0.3" });
const learner = "x-3.d";

function buildLeader(third: Partial<PeerProgress>, role: Partial<LeaderRole> = {}) {
  const peers = {
    [MEMBER_B]: samplePeerState(MEMBER_B, { health: health(500) }),
    [MEMBER_C]: samplePeerState(MEMBER_C, { health: health(4_000), ...third }),
    [learner]: samplePeerState(learner, { health: health(60_000) }),
  };
  return sampleLeaderState({ phase: "open", peers, ...role });
}

const getThrottle = (state: RaftState, now: number, delayMs: number) =>
  updateCatchUpThrottle(NO_CATCH_UP_THROTTLE, state, { now, configuredDelayMs: delayMs }).activeThrottle;

/**
 * Returns the instances that writes are throttled for after `seconds` at 1,000 commits per second. The third
 * voter starts to lag at `fromS`.
 */
function simulateDefaultThrottle(seconds: number, { fromS = 0, change = (state: RaftState) => state } = {}) {
  let catchUp = NO_CATCH_UP_THROTTLE;
  for (let ms = 0; ms <= seconds * 1_000; ms += 200) {
    const now = SAMPLE_NOW_MS + ms;
    const state = buildLeader({ lastReplyAt: now, ...(ms < fromS * 1_000 && { health: health(0) }) });
    const seen = { ...state, observedAt: now, received: `aaaaaaaa-0000-4000-8000-000000000001:1-${ms + 1}` };
    catchUp = updateCatchUpThrottle(catchUp, change(seen), { now, configuredDelayMs: undefined });
  }
  return catchUp.activeThrottle?.instances;
}

test("by default, writes are throttled for 30 s after a lagging voter rejoins", () => {
  expect([0.2, 1, 29, 31].map((seconds) => simulateDefaultThrottle(seconds))).toEqual([
    undefined,
    ["x-2"],
    ["x-2"],
    undefined,
  ]);
});

test("by default, writes are not throttled for a voter that lags later, or with the async topology", () => {
  expect(simulateDefaultThrottle(40, { fromS: 35 })).toBeUndefined();
  const change = (state: RaftState) => ({
    ...state,
    durable: { ...state.durable, config: { ...THREE_VOTER_CONFIG, lossy: true } },
  });
  expect(simulateDefaultThrottle(5, { change })).toBeUndefined();
});

test("a configured delay throttles writes for a lagging voter, and the primary reports it", () => {
  const writeThrottle = getThrottle(buildLeader({}), SAMPLE_NOW_MS, 20);
  expect(writeThrottle).toEqual({ delayMs: 20, instances: ["x-2"] });
  expect(describeRaftPhase(buildLeader({}), { writeThrottle })).toBe(
    "primary in term 7, open for writes; delaying commits by 20 ms so that x-2 can catch up (failover.catchUpDelay)",
  );
});

test.each([
  ["the delay is 0", buildLeader({}), 0],
  ["the voter has caught up", buildLeader({ health: health(0) }), 20],
  ["the voter's applier has stopped", buildLeader({ health: health(4_000, false) }), 20],
  [
    "the voter is receiving from another leader",
    buildLeader({ receivingTerm: THREE_VOTER_CONFIG.term - 1 }),
    20,
  ],
  ["the voter is unresponsive", buildLeader({ lastReplyAt: SAMPLE_NOW_MS - 60_000 }), 20],
  ["the leader is switching over", buildLeader({}, { phase: "quiescing" }), 20],
])("writes are not throttled when %s", (_why, state, delayMs) => {
  expect(getThrottle(state, SAMPLE_NOW_MS, delayMs)).toBeUndefined();
});
