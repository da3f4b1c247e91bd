import { describe, expect, test } from "vitest";
import {
  SERVER_UUID_A,
  SERVER_UUID_B,
  RAFT_CLUSTER_ID,
  SAMPLE_NOW_MS,
  MEMBER_A,
  MEMBER_B,
  MEMBER_C,
  sampleCandidateRole,
  sampleFollowerRole,
  sampleLeaderState,
  sampleRaftState,
  listPersistedStates,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
  sampleVoteRequest,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, summariseStep } from "../../../test/samples/raftSteps";
import { step, type RaftEvent, type PreVoteReply, type RaftState } from "./index";

const message = (m: Extract<RaftEvent, { type: "message" }>["message"]): RaftEvent => ({
  type: "message",
  message: m,
});
const stopped = (received: string, term = 8): RaftEvent => ({ type: "receiverStopped", term, received });
/** Runs the two steps of a vote: the request, then the result of stopReceiver. */
function runVote(state: RaftState, request = sampleVoteRequest(), received = `${RAFT_CLUSTER_ID}:1-7`) {
  const [waiting, first] = deliverMessage(state, request);
  const [after, second] = applyEvent(waiting, stopped(received, request.term));
  return { first, second, after };
}

describe("voting", () => {
  test("I4, I8: the receiver stops first, and the vote is persisted before the reply", () => {
    const { first, second, after } = runVote(sampleRaftState());
    expect(summariseRaftActions(first)).toEqual(["verb stopReceiver", "persist"]);
    expect(summariseRaftActions(second)).toEqual(["persist", `send voteReply ${MEMBER_B}`]);
    expect(after.durable).toMatchObject({ term: 8, vote: MEMBER_B });
    expect(listSentMessages(second)).toMatchObject([{ granted: true, term: 8 }]);
  });

  test("a request after the winner's heartbeat is rejected without stopping the receiver", () => {
    const late = sampleRaftState({
      durable: { term: 8 },
      state: { role: { ...sampleFollowerRole(MEMBER_B), lastReplyAt: SAMPLE_NOW_MS - 10_000 } },
    });
    const [after, actions] = deliverMessage(late, sampleVoteRequest());
    expect(summariseRaftActions(actions)).toEqual([`send voteReply ${MEMBER_B}`]);
    expect(listSentMessages(actions)).toMatchObject([{ granted: false }]);
    expect(after.role).toMatchObject({ leader: MEMBER_B, followStatus: "done" });
  });

  test("I11: a voter with more transactions rejects the candidate and starts its own election", () => {
    const { second, after } = runVote(
      sampleRaftState(),
      sampleVoteRequest(),
      `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1-10`,
    );
    expect(listSentMessages(second)).toMatchObject([{ granted: false, term: 8 }]);
    expect(after.durable.vote).toBeUndefined();
    expect(after.deadlines.election).toBeLessThan(SAMPLE_NOW_MS + 20);
  });

  test("I11: if neither set contains the other, the voter rejects the candidate and keeps its normal timeout", () => {
    const request = sampleVoteRequest({
      standing: { lastTerm: 7, received: `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_B}:1` },
    });
    const { second, after } = runVote(
      sampleRaftState(),
      request,
      `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1`,
    );
    expect(listSentMessages(second)).toMatchObject([{ granted: false }]);
    expect(after.deadlines.election).toBeGreaterThan(SAMPLE_NOW_MS + 500);
  });

  test("a higher barrier wins over a larger set", () => {
    const request = sampleVoteRequest({
      standing: { lastTerm: 8, received: `${RAFT_CLUSTER_ID}:1-8` },
      term: 9,
    });
    const { second } = runVote(sampleRaftState(), request, `${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1-10`);
    expect(listSentMessages(second)).toMatchObject([{ granted: true }]);
  });

  test("I4: a repeated request gets the same reply, and another candidate is rejected", () => {
    const voted = sampleRaftState({ durable: { term: 8, vote: MEMBER_B } });
    expect(listSentMessages(deliverMessage(voted, sampleVoteRequest())[1])).toMatchObject([
      { granted: true },
    ]);
    expect(listSentMessages(deliverMessage(voted, sampleVoteRequest({ from: MEMBER_C }))[1])).toMatchObject([
      { granted: false },
    ]);
  });

  test("I7: while the leader is alive, a request is ignored together with its term", () => {
    const state = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } });
    expect(deliverMessage(state, sampleVoteRequest({ from: MEMBER_C }))).toEqual([state, []]);
  });

  test("a transfer started by the current leader releases the voter from its promise", () => {
    const state = sampleRaftState({ state: { role: sampleFollowerRole(MEMBER_B) } });
    expect(
      summariseStep(deliverMessage(state, sampleVoteRequest({ from: MEMBER_C, transfer: 7 }))),
    ).toContain("verb stopReceiver");
    expect(deliverMessage(state, sampleVoteRequest({ from: MEMBER_C, transfer: 6 }))[1]).toEqual([]);
  });

  test("an agent that has just started ignores requests, because an earlier promise may still apply", () => {
    const state = sampleRaftState({ state: { startedAt: SAMPLE_NOW_MS - 100 } });
    expect(deliverMessage(state, sampleVoteRequest())[1]).toEqual([]);
  });

  test("I2: fencing of a writable mysqld is confirmed before its set is read", () => {
    const deposed = sampleLeaderState({ leaseUntil: SAMPLE_NOW_MS - 1 });
    const [fencing, first] = deliverMessage(deposed, sampleVoteRequest());
    expect(summariseRaftActions(first)).toEqual(["closeGate", "verb fence", "tell Fenced", "persist"]);
    const [stopping, second] = applyEvent(fencing, { type: "fenced", term: 8, killed: false });
    expect(summariseRaftActions(second)).toEqual(["watchdog off", "verb stopReceiver"]);
    expect(listSentMessages(applyEvent(stopping, stopped(`${RAFT_CLUSTER_ID}:1-7`))[1])).toMatchObject([
      { granted: true },
    ]);
  });

  test("the voter does not reply if fencing had to kill mysqld", () => {
    const [fencing] = deliverMessage(
      sampleLeaderState({ leaseUntil: SAMPLE_NOW_MS - 1 }),
      sampleVoteRequest(),
    );
    const [after, actions] = applyEvent(fencing, { type: "fenced", term: 8, killed: true });
    expect(listSentMessages(actions)).toEqual([]);
    expect(after).toMatchObject({ pendingVote: undefined, mysqld: "down" });
  });

  test("a member whose mysqld is down adopts the term but does not reply", () => {
    const [after, actions] = deliverMessage(
      sampleRaftState({ state: { mysqld: "down" } }),
      sampleVoteRequest(),
    );
    expect(summariseRaftActions(actions)).not.toContain(`send voteReply ${MEMBER_B}`);
    expect(after.durable.term).toBe(8);
  });

  test.each([
    { won: 6, lastTerm: 6, granted: true, as: "won the last term it received in" },
    { won: 5, lastTerm: 6, granted: false, as: "may be missing acknowledged commits" },
    { won: 0, lastTerm: 7, granted: true, as: "has a later barrier" },
  ])("an abstaining member votes for a candidate that $as: $granted", ({ won, lastTerm, granted }) => {
    const abstainer = sampleRaftState({ durable: { abstain: true, receivedTerm: 6 } });
    const request = sampleVoteRequest({ won, standing: { lastTerm, received: "" } });
    expect(listSentMessages(runVote(abstainer, request, `${SERVER_UUID_A}:1-99`).second)).toMatchObject([
      { granted },
    ]);
  });

  test("an abstaining member that is waiting for a clone votes without a running mysqld", () => {
    const durable = { abstain: true, cloning: true, receivedTerm: 6 };
    const state = sampleRaftState({ durable, state: { mysqld: "down" } });
    const [after, actions] = deliverMessage(state, sampleVoteRequest({ won: 6 }));
    expect(listSentMessages(actions)).toMatchObject([{ granted: true }]);
    expect(after.durable.vote).toBe(MEMBER_B);
  });

  test("I8: a restarted agent stops any running receiver before it votes", () => {
    const ready: RaftEvent = {
      type: "mysqldReady",
      received: `${RAFT_CLUSTER_ID}:1-7`,
      serverUuid: SERVER_UUID_A,
    };
    const [waiting, first] = deliverMessage(
      sampleRaftState({ state: { mysqld: "starting" } }),
      sampleVoteRequest(),
    );
    expect(summariseRaftActions(first)).toEqual(["persist"]);
    const [stopping, second] = applyEvent(waiting, ready);
    expect(listSentMessages(second)).toEqual([]);
    expect(summariseRaftActions(second)).toContain("verb stopReceiver");
    expect(listSentMessages(applyEvent(stopping, stopped(`${RAFT_CLUSTER_ID}:1-7`))[1])).toMatchObject([
      { granted: true },
    ]);
  });

  test("a candidate with an older configuration is rejected", () => {
    expect(
      listSentMessages(runVote(sampleRaftState(), sampleVoteRequest({ configTerm: 0 })).second),
    ).toMatchObject([{ granted: false }]);
  });

  test("a request from an unknown member is ignored", () => {
    const state = sampleRaftState();
    expect(deliverMessage(state, sampleVoteRequest({ from: "x-9.z" }))).toEqual([state, []]);
  });
});

describe("a pre-vote", () => {
  const ask = (from = MEMBER_B, term = 8) =>
    message({ ...sampleVoteRequest({ from, term }), type: "preVote" });
  const read = (received: string): RaftEvent => ({ type: "receivedRead", term: 7, received });

  test("changes no term and stops nothing", () => {
    const [waiting, first] = applyEvent(sampleRaftState(), ask());
    expect(summariseRaftActions(first)).toEqual(["verb readReceived"]);
    const [after, second] = applyEvent(waiting, read(`${RAFT_CLUSTER_ID}:1-7`));
    expect(listSentMessages(second)).toMatchObject([
      { type: "preVoteReply", granted: true, term: 7, askedTerm: 8 },
    ]);
    expect(listPersistedStates(second)).toEqual([]);
    expect(after.durable.term).toBe(7);
  });

  test("with an older configuration is rejected, and the candidate adopts the newer one from the reply", () => {
    const [waiting] = deliverMessage(sampleRaftState(), {
      ...sampleVoteRequest({ configTerm: 0 }),
      type: "preVote",
    });
    const [, actions] = applyEvent(waiting, read(`${RAFT_CLUSTER_ID}:1-7`));
    const { config } = sampleRaftState().durable;
    expect(listSentMessages(actions)).toMatchObject([{ granted: false, config }]);
    const older = sampleRaftState({ durable: { config: config && { ...config, term: 0 } } });
    const reply = { ...(listSentMessages(actions)[0] as PreVoteReply), from: MEMBER_B };
    expect(deliverMessage(older, reply)[0].durable.config).toEqual(config);
  });

  test("is rejected by a member with more transactions, which then starts its own election", () => {
    const [waiting] = applyEvent(sampleRaftState(), ask());
    const [after, actions] = applyEvent(waiting, read(`${RAFT_CLUSTER_ID}:1-7,${SERVER_UUID_A}:1`));
    expect(listSentMessages(actions)).toMatchObject([{ granted: false }]);
    expect(after.deadlines.election).toBeLessThan(SAMPLE_NOW_MS + 20);
  });

  test("is repeated every heartbeat interval until the longest promise has expired, and then less often", () => {
    const { electionMinMs, heartbeatMs } = SAMPLE_RAFT_TUNING;
    let state = sampleRaftState({
      state: { role: sampleFollowerRole(MEMBER_B), deadlines: { election: SAMPLE_NOW_MS } },
    });
    const asked: number[] = [];
    for (
      let now = SAMPLE_NOW_MS;
      now < SAMPLE_NOW_MS + 6 * electionMinMs;
      now = state.deadlines.election ?? Infinity
    ) {
      [state] = step(state, { type: "timer" }, { now, random: 0 });
      const [after, actions] = step(state, read(`${RAFT_CLUSTER_ID}:1-7`), { now, random: 0 });
      if (listSentMessages(actions).some(({ type }) => type === "preVote")) asked.push(now - SAMPLE_NOW_MS);
      state = after;
    }
    const pauses = asked.slice(1).map((at, index) => at - (asked[index] ?? 0));
    expect(pauses[0]).toBe(heartbeatMs);
    expect(asked.filter((at) => at <= 4 * electionMinMs).length).toBeGreaterThan(10);
    expect(pauses.at(-1)).toBeGreaterThanOrEqual(electionMinMs);
  });

  test("gives priority to the lower ID if two candidates have the same data", () => {
    const logSummary = { lastTerm: 7, received: `${RAFT_CLUSTER_ID}:1-7` };
    const state = sampleRaftState({
      state: { role: sampleCandidateRole({ role: "preCandidate", term: 8, logSummary }) },
    });
    const [waiting] = applyEvent(state, ask(MEMBER_B));
    expect(listSentMessages(applyEvent(waiting, read(logSummary.received))[1])).toMatchObject([
      { granted: false },
    ]);
    const other = sampleRaftState({
      durable: { memberId: MEMBER_B },
      state: { role: sampleCandidateRole({ role: "preCandidate", term: 8, logSummary, votes: [MEMBER_B] }) },
    });
    const [yielding] = applyEvent(other, ask(MEMBER_A));
    const [after, actions] = applyEvent(yielding, read(logSummary.received));
    expect(listSentMessages(actions)).toMatchObject([{ granted: true }]);
    expect(after.role.role).toBe("follower");
  });
});
