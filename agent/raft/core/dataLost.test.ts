/**
 * I1: a member whose data directory was emptied but whose state.json remains is not a new member. It must not
 * vote for a candidate that is missing transactions it had.
 */
import { expect, test } from "vitest";
import {
  MEMBER_A,
  MEMBER_B,
  THREE_VOTER_CONFIG,
  RAFT_STEP_INPUT,
  sampleRaftState,
  SAMPLE_NOW_MS,
  sampleVoteRequest,
  summariseRaftActions,
} from "../../../test/samples/raft";
import { applyEvent, receiveHeartbeat } from "../../../test/samples/raftSteps";
import { step, type RaftEvent } from "./index";

const lost = (actionName: "startMysqld" | "rewind"): RaftEvent => ({
  type: "failed",
  term: 7,
  actionName,
  reason: "no data",
  dataLost: true,
});

test.each([
  { verb: "startMysqld", mysqld: "starting" },
  { verb: "rewind", mysqld: "rewinding" },
] as const)(
  "when $verb finds the data missing, the member abstains and is cloned once a leader makes contact",
  ({ verb, mysqld }) => {
    const pendingVote = { request: sampleVoteRequest(), stage: "waiting" } as const;
    const [after, actions] = applyEvent(sampleRaftState({ state: { mysqld, pendingVote } }), lost(verb));
    expect(summariseRaftActions(actions)).toEqual(["tell VerbFailed", "persist"]);
    expect(after).toMatchObject({ mysqld: "down", durable: { abstain: true, cloning: true } });
    expect(after.pendingVote).toBeUndefined();
    const [, next] = receiveHeartbeat(after);
    expect(summariseRaftActions(next)).toEqual(["verb clone", `send heartbeatReply ${MEMBER_B}`]);
  },
);

test.each([
  { name: "a single instance", only: { ...THREE_VOTER_CONFIG, voters: [MEMBER_A], k: 0 } },
  {
    name: "a single instance with a witness",
    only: { ...THREE_VOTER_CONFIG, voters: [MEMBER_A, MEMBER_B], witnesses: [MEMBER_B], k: 0 },
  },
])("$name has no donor, so it retries until its data is put back", ({ only }) => {
  const starting = sampleRaftState({ durable: { config: only }, state: { mysqld: "starting" } });
  const [waiting, actions] = applyEvent(starting, lost("startMysqld"));
  expect(summariseRaftActions(actions)).toEqual(["tell VerbFailed"]);
  expect(waiting).toMatchObject({
    mysqld: "down",
    dataLost: true,
    durable: { abstain: false, cloning: false },
  });
  const [again, retry] = step(
    waiting,
    { type: "timer" },
    { ...RAFT_STEP_INPUT, now: SAMPLE_NOW_MS + 10_000 },
  );
  expect(summariseRaftActions(retry)).toContain("verb startMysqld");
  const [back] = applyEvent(again, { type: "mysqldReady", received: "", serverUuid: "u" });
  expect(back).toMatchObject({ mysqld: "running", dataLost: false });
});

test("a data loss report from a superseded action is ignored", () => {
  const cloning = sampleRaftState({ state: { mysqld: "cloning" } });
  expect(applyEvent(cloning, lost("startMysqld"))[0]).toMatchObject({ mysqld: "cloning" });
});
