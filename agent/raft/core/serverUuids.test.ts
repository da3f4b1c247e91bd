import { expect, test } from "vitest";
import {
  SERVER_UUID_A,
  SERVER_UUID_B,
  SERVER_UUID_C,
  SAMPLE_NOW_MS,
  MEMBER_B,
  MEMBER_C,
  sampleHeartbeat,
  sampleHeartbeatReply,
  sampleLeaderState,
  sampleRaftState,
  listPersistedStates,
  listSentMessages,
  SAMPLE_RAFT_TUNING,
} from "../../../test/samples/raft";
import { step, type RaftState } from "./index";

const D = "dddddddd-dddd-dddd-dddd-dddddddddddd";

test("heartbeats carry the server UUIDs only until the follower has persisted them", () => {
  let now = SAMPLE_NOW_MS;
  let state: RaftState = { ...sampleLeaderState(), deadlines: { heartbeat: now } };
  const beat = (): string[][] => {
    now += SAMPLE_RAFT_TUNING.heartbeatMs;
    const [after, actions] = step(state, { type: "timer" }, { now, random: 0.5 });
    state = after;
    return listSentMessages(actions).map((message) =>
      message.type === "heartbeat" ? [...message.knownUuids] : [],
    );
  };
  const answer = (from: string, serverUuids: string[]): void => {
    const { round } = state.role as { round: number };
    [state] = step(state, sampleHeartbeatReply(from, { round, serverUuids }), { now, random: 0.5 });
  };
  const all = [SERVER_UUID_A, SERVER_UUID_B, SERVER_UUID_C];
  expect(beat()).toEqual([all, all]);
  answer(MEMBER_B, [SERVER_UUID_B]);
  expect(beat()).toEqual([[], all]);
  answer(MEMBER_B, [SERVER_UUID_B]);
  answer(MEMBER_C, [SERVER_UUID_C, D]); // It was cloned.
  expect(beat()).toEqual([
    [...all, D],
    [...all, D],
  ]);
});

test("a heartbeat without server UUIDs does not remove the known ones", () => {
  const event = { type: "message", message: sampleHeartbeat({ knownUuids: [] }) } as const;
  const [after, actions] = step(sampleRaftState(), event, { now: SAMPLE_NOW_MS, random: 0.5 });
  for (const durable of [after.durable, ...listPersistedStates(actions)])
    expect(durable.knownUuids).toEqual([SERVER_UUID_A, SERVER_UUID_B, SERVER_UUID_C]);
});
