import { describe, expect, test } from "vitest";
import {
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  sampleFollowerRole,
  sampleHeartbeat,
  sampleHeartbeatReply,
  RAFT_STEP_INPUT,
  sampleLeaderState,
  sampleRaftState,
  SAMPLE_NOW_MS,
  samplePeerState,
  listPersistedStates,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage } from "../../../test/samples/raftSteps";
import { getElectionTimeoutMultiplier, recordHeartbeatArrival } from "./votePromise";
import { step, type HeartbeatHistory, type LeaderRole, type RaftState, type RaftStepResult } from "./index";

const { electionMinMs, leaseMs } = SAMPLE_RAFT_TUNING;
const fenceMs = electionMinMs - leaseMs;

const recordArrival = (history: HeartbeatHistory | undefined, now: number, from = MEMBER_B, term = 7) =>
  recordHeartbeatArrival(history, { from, term }, SAMPLE_RAFT_TUNING, now);

/** Simulates heartbeats with the given gaps, as fractions of the minimum election timeout. */
function simulateHeartbeats(...gaps: number[]): { history: HeartbeatHistory; now: number } {
  let now = SAMPLE_NOW_MS;
  let history = recordArrival(undefined, now);
  for (const gap of gaps) history = recordArrival(history, (now += gap * electionMinMs));
  return { history, now };
}

describe("the election timeout multiplier", () => {
  test.each([
    [1, "on time", [0.25, 0.25, 0.25]],
    [1, "late once", [0.25, 0.7, 0.25]],
    [2, "late twice", [0.7, 0.25, 0.7]],
    [4, "late twice, once beyond the minimum timeout", [0.7, 1.1, 0.25]],
    [1, "absent for longer than any promise", [0.7, 4.1, 0.25, 9]],
    [1, "on time again for a minute", [0.7, 0.7, ...Array<number>(500).fill(0.25)]],
  ])("is %i when heartbeats are %s", (multiplier, _description, gaps) => {
    const { history, now } = simulateHeartbeats(...gaps);
    const role = sampleFollowerRole(MEMBER_B);
    expect(getElectionTimeoutMultiplier({ heartbeats: history, role }, now)).toBe(multiplier);
  });

  test("ignores the gap before a new leader's first heartbeat", () => {
    const { history, now } = simulateHeartbeats(0.7);
    const next = recordArrival(history, now + electionMinMs, MEMBER_C);
    expect(next).toMatchObject({ leader: MEMBER_C, lateHeartbeats: 1 });
  });

  test("ignores the gap before the same leader's first heartbeat in a new term", () => {
    const { history, now } = simulateHeartbeats(0.7);
    const next = recordArrival(history, now + electionMinMs, MEMBER_B, 9);
    expect(next).toMatchObject({ leader: MEMBER_B, term: 9, lateHeartbeats: 1 });
  });
});

test("late heartbeats do not extend the election timeout while the local mysqld is starting", () => {
  const after = (mysqld: RaftState["mysqld"], dataless = false): number => {
    let now = SAMPLE_NOW_MS;
    let state = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B), mysqld, dataless } });
    for (const silence of [0, 0.7, 0.7, 0.25]) {
      now += silence * electionMinMs;
      state = { ...receiveHeartbeat(state, now)[0], mysqld };
    }
    return getElectionTimeoutMultiplier(state, now);
  };
  expect([after("running"), after("starting"), after("rewinding"), after("cloning")]).toEqual([2, 1, 1, 1]);
  expect(after("down", true)).toBe(2); // A witness.
});

/** Delivers a heartbeat from b to a follower. */
const receiveHeartbeat = (state: RaftState, now = SAMPLE_NOW_MS): RaftStepResult =>
  step(state, { type: "message", message: sampleHeartbeat({ from: MEMBER_B }) }, { ...RAFT_STEP_INPUT, now });

const promised = ([, actions]: RaftStepResult): number | undefined =>
  listSentMessages(actions).flatMap((one) => (one.type === "heartbeatReply" ? [one.patienceMs] : []))[0];

describe("a follower's promise", () => {
  const slowTuning = {
    ...SAMPLE_RAFT_TUNING,
    electionMinMs: 5 * electionMinMs,
    electionMaxMs: 6 * electionMinMs,
  };

  test("is extended only in the reply after the longer value has been persisted", () => {
    const state = sampleRaftState({
      durable: { votePromiseMs: electionMinMs },
      state: { role: sampleFollowerRole(MEMBER_B), tuning: slowTuning },
    });
    const first = receiveHeartbeat(state);
    expect(promised(first)).toBe(electionMinMs);
    expect(first[1].map((action) => action.do)).toEqual(["send", "persist"]);
    expect(listPersistedStates(first[1])[0]).toMatchObject({ votePromiseMs: slowTuning.electionMinMs });
    expect(promised(receiveHeartbeat(first[0], SAMPLE_NOW_MS + 100))).toBe(slowTuning.electionMinMs);
  });

  test("has the maximum length only while the leader cannot be replaced", () => {
    const message = sampleHeartbeat({ from: MEMBER_B, needed: true });
    const first = deliverMessage(sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } }), message);
    expect(listPersistedStates(first[1]).at(-1)).toMatchObject({ votePromiseMs: 4 * electionMinMs });
    const next = step(
      first[0],
      { type: "message", message },
      { ...RAFT_STEP_INPUT, now: SAMPLE_NOW_MS + 100 },
    );
    expect(promised(next)).toBe(4 * electionMinMs);
    // The leader can be replaced again, so the existing promise is honoured but not extended.
    expect(promised(receiveHeartbeat(next[0], SAMPLE_NOW_MS + 200))).toBe(4 * electionMinMs - 100);
    expect(promised(receiveHeartbeat(next[0], SAMPLE_NOW_MS + 4 * electionMinMs))).toBe(electionMinMs);
  });

  test("is shortened only after the longer promise has expired", () => {
    const role = sampleFollowerRole(MEMBER_B, {
      lastReplyAt: SAMPLE_NOW_MS - 100,
      votePromiseMs: slowTuning.electionMinMs,
    });
    const first = receiveHeartbeat(
      sampleRaftState({ durable: { votePromiseMs: slowTuning.electionMinMs }, state: { role } }),
    );
    expect(promised(first)).toBe(slowTuning.electionMinMs - 100);
    expect(listPersistedStates(first[1])).toEqual([]);
    const later = receiveHeartbeat(first[0], SAMPLE_NOW_MS + slowTuning.electionMinMs);
    expect(promised(later)).toBe(electionMinMs);
    expect(listPersistedStates(later[1])[0]).toMatchObject({ votePromiseMs: electionMinMs });
  });
});

describe("the leader's lease", () => {
  const lease = (state: RaftState, ...replies: Parameters<typeof sampleHeartbeatReply>[]): number => {
    const after = replies.reduce(
      (current, reply) => applyEvent(current, sampleHeartbeatReply(...reply))[0],
      state,
    );
    return (after.role as LeaderRole).leaseUntil;
  };
  const sentAt = SAMPLE_NOW_MS - 10;
  const silent = sampleLeaderState({
    leaseUntil: SAMPLE_NOW_MS,
    peers: {
      [MEMBER_B]: samplePeerState(MEMBER_B, { leaseUntil: -Infinity }),
      [MEMBER_C]: samplePeerState(MEMBER_C, { leaseUntil: -Infinity }),
    },
  });

  test("lasts as long as a majority has promised, regardless of the leader's settings", () => {
    expect(lease(silent, [MEMBER_B, { patienceMs: 300 }])).toBe(sentAt + 300 - fenceMs);
    expect(lease(silent, [MEMBER_B, { patienceMs: 2_400 }])).toBe(sentAt + 2_400 - fenceMs);
    expect(lease(silent, [MEMBER_B, { patienceMs: 300 }], [MEMBER_C, { patienceMs: 700 }])).toBe(
      sentAt + 700 - fenceMs,
    );
  });

  test("needs promises from two followers if there are five voters", () => {
    const [d, e] = ["shop-3.dddd", "shop-4.eeee"];
    const config = { term: 7, version: 1, voters: [MEMBER_A, MEMBER_B, MEMBER_C, d, e], witnesses: [], k: 2 };
    const five = { ...silent, durable: { ...silent.durable, config } };
    expect(lease(five, [MEMBER_B, { patienceMs: 2_400 }])).toBe(SAMPLE_NOW_MS);
    expect(lease(five, [MEMBER_B, { patienceMs: 2_400 }], [MEMBER_C, { patienceMs: 600 }])).toBe(
      sentAt + 600 - fenceMs,
    );
  });
});

test("I7: a promise from before a restart stays persisted and delays the member's candidacy", () => {
  const long = 4 * electionMinMs;
  const restarted = sampleRaftState({
    durable: { votePromiseMs: long },
    state: { startedAt: SAMPLE_NOW_MS - 100 },
  });
  const receiveHeartbeat = (now: number): RaftStepResult =>
    step(restarted, { type: "message", message: sampleHeartbeat() }, { now, random: 0 });
  const [heard] = receiveHeartbeat(SAMPLE_NOW_MS);
  expect(heard.durable.votePromiseMs).toBe(long);
  expect(heard.deadlines.election).toBe(SAMPLE_NOW_MS - 100 + long);
  expect(receiveHeartbeat(SAMPLE_NOW_MS - 100 + long)[0].durable.votePromiseMs).toBe(electionMinMs);
});
