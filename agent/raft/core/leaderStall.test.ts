/** Short stalls: the leader suspends mysqld, and its followers wait for it unless it is evidently gone. */
import { describe, expect, test } from "vitest";
import {
  MEMBER_B,
  MEMBER_C,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  listSentMessages,
  sampleHeartbeat,
  sampleHeartbeatReply,
  sampleLeaderState,
  sampleRaftState,
  sampleVoteRequest,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { summariseStep } from "../../../test/samples/raftSteps";
import { step, stepWhileSaving } from "./index";

const at = (ms) => ({ now: SAMPLE_NOW_MS + ms, random: 0.5 });
const TIMER = { type: "timer" };
const receive = (message) => ({ type: "message", message: { clusterId: RAFT_CLUSTER_ID, ...message } });

describe("a follower whose leader falls silent", () => {
  const receiveHeartbeat = (canSuspend = true) =>
    step(sampleRaftState(), receive(sampleHeartbeat({ canSuspend })), at(0))[0];
  const afterProbe = (listeningVoters, refusingVoters = [], silentSince = SAMPLE_NOW_MS) => {
    const [probing] = step(receiveHeartbeat(), TIMER, at(300));
    return step(probing, { type: "votersProbed", silentSince, listeningVoters, refusingVoters }, at(570))[0];
  };
  const standsAt = (state, ms) => step(state, TIMER, at(ms))[0].role.role === "preCandidate";

  test("probes the voters once, in time for the earliest election, and keeps asking the leader", () => {
    const [probing, actions] = step(receiveHeartbeat(), TIMER, at(300));
    expect(actions[0]).toMatchObject({ do: "probeVoters", voters: [MEMBER_B, MEMBER_C], timeoutMs: 270 });
    expect(summariseStep(step(probing, TIMER, at(600)))).toEqual([`send leaderQuery ${MEMBER_B}`]);
  });

  test.each([
    ["the leader's machine accepts the connection", [MEMBER_B, MEMBER_C], [], false],
    ["no voter is reachable", [], [], false],
    ["only the leader is unreachable", [MEMBER_C], [], true],
    ["the leader's agent is not running", [], [MEMBER_B], true],
  ])("decides whether to stand after the ordinary timeout if %s", (_, listening, refusing, stands) => {
    expect(standsAt(afterProbe(listening, refusing), 1_200)).toBe(stands);
  });

  test("ignores the result of a probe from an earlier silence", () => {
    expect(standsAt(afterProbe([MEMBER_C], [], SAMPLE_NOW_MS - 900), 1_200)).toBe(false);
  });

  test("waits only once, and for a bounded time", () => {
    const [waiting] = step(afterProbe([MEMBER_B]), TIMER, at(1_200));
    expect(waiting.deadlines.election).toBe(SAMPLE_NOW_MS + 3_075);
    expect(standsAt(waiting, 3_075)).toBe(true);
  });

  test("ignores pre-votes while it waits, but not an election that the leader asked for", () => {
    const waiting = afterProbe([MEMBER_B]);
    const request = sampleVoteRequest({ from: MEMBER_C });
    expect(step(waiting, receive({ ...request, type: "preVote" }), at(1_000))[1]).toEqual([]);
    expect(step(waiting, receive({ ...request, transfer: 7 }), at(1_000))[0].durable.term).toBe(8);
  });

  test("stops waiting when the leader says that it no longer leads, but keeps its promise (I7)", () => {
    const notLeader = receive({ type: "notLeader", from: MEMBER_B });
    const [waiting] = step(afterProbe([MEMBER_B]), TIMER, at(1_200));
    expect(step(waiting, notLeader, at(1_300))[0].deadlines.election).toBe(SAMPLE_NOW_MS + 1_375);
    const [early] = step(receiveHeartbeat(), notLeader, at(100));
    expect(step(early, receive(sampleVoteRequest({ from: MEMBER_C })), at(200))[0].durable.term).toBe(7);
  });

  test("neither probes nor waits for a leader that would not suspend mysqld", () => {
    expect(receiveHeartbeat(false).deadlines.probe).toBeUndefined();
    expect(standsAt(receiveHeartbeat(false), 1_200)).toBe(true);
  });

  test("does not lengthen its timeout because of stalls that were ridden out", () => {
    let state = receiveHeartbeat();
    for (const ms of [1_500, 3_000, 4_500])
      [state] = step(state, receive(sampleHeartbeat({ canSuspend: true })), at(ms));
    expect(state.durable.votePromiseMs).toBe(600);
  });
});

test("I10: a member does not enter the term of a suspended leader, which may have been replaced", () => {
  const heartbeat = receive(sampleHeartbeat({ canSuspend: true, isSuspended: true }));
  const newcomer = sampleRaftState({ durable: { term: 0 } });
  expect(step(newcomer, heartbeat, at(0))).toEqual([newcomer, []]);
  expect(listSentMessages(step(sampleRaftState(), heartbeat, at(0))[1])).toMatchObject([
    { type: "heartbeatReply" },
  ]);
});

describe("a leader whose lease expires", () => {
  const createLeader = (role = {}) =>
    sampleLeaderState(
      { leaseRenewedAt: SAMPLE_NOW_MS - 100, ...role },
      { state: { deadlines: { lease: SAMPLE_NOW_MS + 400 } } },
    );
  const suspend = () => step(createLeader(), TIMER, at(400));

  test("suspends mysqld and remains the leader", () => {
    expect(summariseStep(suspend())).toEqual(["suspend"]);
    expect(suspend()[0].role.role).toBe("leader");
  });

  test("I7: resumes mysqld only for a promise that is still valid", () => {
    const [stale] = step(suspend()[0], sampleHeartbeatReply(MEMBER_B), at(1_000));
    expect(stale.role).toMatchObject({ isSuspended: true, leaseRenewedAt: SAMPLE_NOW_MS - 100 });
    const [sent] = step({ ...stale, deadlines: { ...stale.deadlines, heartbeat: 0 } }, TIMER, at(1_100));
    const [resumed, actions] = step(sent, sampleHeartbeatReply(MEMBER_B, { round: 11 }), at(1_110));
    expect(actions).toContainEqual({ do: "lease", until: SAMPLE_NOW_MS + 1_599 });
    expect(resumed.role.isSuspended).toBeUndefined();
  });

  test("steps down at a fixed deadline, and sends TimeoutNow only after fencing (I7)", () => {
    const [after, actions] = step(suspend()[0], TIMER, at(2_900));
    expect(summariseRaftActions(actions)).toEqual(["closeGate", "verb fence", "tell Fenced"]);
    expect(step(after, sampleHeartbeatReply(MEMBER_B), at(2_901))[1]).toEqual([]);
  });

  test("steps down immediately if it is switching over", () => {
    const leader = createLeader({ phase: "quiescing" });
    expect(step(leader, TIMER, at(400))[0].role.role).toBe("follower");
  });

  test("tells a waiting follower only once it no longer leads", () => {
    const query = receive({ type: "leaderQuery", from: MEMBER_B, term: 7 });
    expect(step(suspend()[0], query, at(500))[1]).toEqual([]);
    expect(listSentMessages(step(sampleRaftState(), query, at(0))[1])).toMatchObject([{ type: "notLeader" }]);
  });

  test("tells a waiting follower if mysqld has died during a slow write", () => {
    const leader = createLeader();
    const queue = [{ type: "mysqldExited" }, receive({ type: "leaderQuery", from: MEMBER_B, term: 7 })];
    const save = { previousState: leader.durable, startedAt: SAMPLE_NOW_MS, queue, readEventCount: 0 };
    expect(listSentMessages(stepWhileSaving(leader, save, at(50))[1])).toMatchObject([{ type: "notLeader" }]);
  });
});
