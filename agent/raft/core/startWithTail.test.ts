import { describe, expect, test } from "vitest";
import {
  MEMBER_B,
  THREE_VOTER_CONFIG,
  RAFT_CLUSTER_ID,
  sampleRaftState,
  SAMPLE_NOW_MS,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
  sampleVoteRequest,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, deliverMessage, summariseStep } from "../../../test/samples/raftSteps";
import { step, type RaftEvent, type PreVoteReply, type RaftStepResult } from "./index";

const started: RaftEvent = { type: "started", mysqld: "down", writable: false, unsafeData: false };
const exLeader = () =>
  sampleRaftState({ durable: { lastWonTerm: 6, mayHaveTail: true }, state: { mysqld: "down" } });

describe("a previous leader whose mysqld is down", () => {
  test("first waits one election timeout for an elected leader", () => {
    const [after, actions] = applyEvent(exLeader(), started);
    expect(summariseRaftActions(actions)).toEqual([]);
    // The others may be starting too.
    expect(after.deadlines.leaderWait).toBe(SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.electionMaxMs + 5_000);
  });

  const later = { now: SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.electionMaxMs + 5_000, random: 0.5 };
  const next = { ...later, now: later.now + SAMPLE_RAFT_TUNING.electionMinMs };
  const asking = (): RaftStepResult => step(applyEvent(exLeader(), started)[0], { type: "timer" }, later);
  const answer = (more: Partial<PreVoteReply> = {}): RaftEvent => ({
    type: "message",
    message: {
      type: "preVoteReply",
      clusterId: RAFT_CLUSTER_ID,
      from: MEMBER_B,
      term: 7,
      askedTerm: 8,
      granted: false,
      ...more,
    },
  });

  test("repeatedly probes the other voters if no leader makes contact", () => {
    const [after, actions] = asking();
    expect(listSentMessages(actions)).toMatchObject([
      { type: "bootstrap" },
      { type: "bootstrap" },
      { type: "preVote", term: 8, standing: { lastTerm: 0, received: "" } },
      { type: "preVote" },
    ]);
    expect(after.deadlines.leaderWait).toBe(next.now);
    expect(listSentMessages(step(after, { type: "timer" }, next)[1])).toEqual(
      listSentMessages(actions).slice(2),
    );
  });

  /** Returns the number of probes with these replies after which mysqld starts. */
  function countProbesBeforeStart(replies: RaftEvent[]): number {
    let [state] = asking();
    for (let probes = 1; probes < 100; probes++) {
      const input = { ...later, now: state.deadlines.leaderWait };
      for (const reply of replies) [state] = step(state, reply, input);
      [state] = step(state, { type: "timer" }, input);
      if (state.mysqld === "starting") return probes;
    }
    return Infinity;
  }

  test.each([
    ["no voter responds", [], Infinity],
    ["both voters respond and could elect a leader", [answer(), answer({ from: "x-2.c" })], 17],
    ["the second voter is silent", [answer()], 5],
    ["the second voter cannot elect", [answer(), answer({ from: "x-2.c", cannotElect: true })], 1],
  ])("gives the others a limited time to elect a leader if %s", (_, replies, probes) => {
    expect(countProbesBeforeStart(replies)).toBe(probes);
  });

  test("starts mysqld with its tail if no leader can be elected without its vote", () => {
    const [replied] = step(asking()[0], answer({ cannotElect: true }), later);
    expect(step(replied, { type: "timer" }, later)[1]).toEqual([]);
    const [after, actions] = step(replied, { type: "timer" }, next);
    // Crash recovery commits the tail, so that is persisted first.
    expect(summariseRaftActions(actions)).toEqual(["persist", "verb startMysqld"]);
    expect(after.durable).toMatchObject({ mayHaveTail: true, isTailCommitted: true });
  });

  test("does not count a reply from a member that may have a leader", () => {
    const newer = { ...THREE_VOTER_CONFIG, version: THREE_VOTER_CONFIG.version + 1 };
    for (const other of [answer({ config: newer }), answer({ term: 9 }), answer({ from: "x-9.z" })]) {
      const [replied] = step(asking()[0], other, later);
      expect(summariseStep(step(replied, { type: "timer" }, next))).not.toContain("verb startMysqld");
    }
  });

  test("keeps waiting for a leader if it is no longer a voter", () => {
    const left = {
      ...THREE_VOTER_CONFIG,
      version: THREE_VOTER_CONFIG.version + 1,
      voters: [MEMBER_B, "x-2.c"],
    };
    const away = sampleRaftState({ durable: { mayHaveTail: true, config: left }, state: { mysqld: "down" } });
    const waiting = { ...away, deadlines: { leaderWait: SAMPLE_NOW_MS } };
    expect(applyEvent(waiting, { type: "timer" })[1]).toEqual([]);
    expect(applyEvent(waiting, { type: "timer" })[0].deadlines.leaderWait).toBe(
      SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.electionMinMs,
    );
  });

  test("gets a reply to its probe from a member that is starting mysqld", () => {
    const starting = sampleRaftState({ state: { mysqld: "starting" } });
    const request: RaftEvent = { type: "message", message: { ...sampleVoteRequest(), type: "preVote" } };
    expect(listSentMessages(applyEvent(starting, request)[1])).toMatchObject([
      { type: "preVoteReply", granted: false },
    ]);
  });

  test("starts mysqld when quorum loss recovery is planned, so that it can report its GTIDs", () => {
    const planned: RaftEvent = { type: "recoveryPlanned" };
    expect(summariseStep(step(asking()[0], planned, later))).toEqual(["persist", "verb startMysqld"]);
    expect(summariseStep(step(sampleRaftState(), planned, later))).toEqual([]);
  });

  test("shortens its wait when a candidate requests its vote", () => {
    const waiting = {
      ...exLeader(),
      startedAt: SAMPLE_NOW_MS - 2_000,
      deadlines: { leaderWait: SAMPLE_NOW_MS + 4_000 },
    };
    for (const message of [sampleVoteRequest(), { ...sampleVoteRequest(), type: "preVote" } as const])
      expect(deliverMessage(waiting, message)[0].deadlines.leaderWait).toBe(
        SAMPLE_NOW_MS + SAMPLE_RAFT_TUNING.electionMinMs,
      );
  });
});
