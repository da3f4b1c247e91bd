import { expect, test } from "vitest";
import {
  A,
  B,
  C,
  NOW,
  b,
  c,
  heartbeat,
  heartbeatReply,
  leader,
  member,
  persisted,
  sent,
  tuning,
} from "../../test/samples/raft";
import { step, type State } from "./index";

const D = "dddddddd-dddd-dddd-dddd-dddddddddddd";

test("heartbeats carry the server UUIDs only until the follower has persisted them", () => {
  let now = NOW;
  let state: State = { ...leader(), deadlines: { heartbeat: now } };
  const beat = (): string[][] => {
    now += tuning.heartbeatMs;
    const [after, actions] = step(state, { type: "timer" }, { now, chance: 0.5 });
    state = after;
    return sent(actions).map((message) => (message.type === "heartbeat" ? [...message.knownUuids] : []));
  };
  const answer = (from: string, serverUuids: string[]): void => {
    const { round } = state.role as { round: number };
    [state] = step(state, heartbeatReply(from, { round, serverUuids }), { now, chance: 0.5 });
  };
  const all = [A, B, C];
  expect(beat()).toEqual([all, all]);
  answer(b, [B]);
  expect(beat()).toEqual([[], all]);
  answer(b, [B]);
  answer(c, [C, D]); // It was cloned.
  expect(beat()).toEqual([
    [...all, D],
    [...all, D],
  ]);
});

test("a heartbeat without server UUIDs does not remove the known ones", () => {
  const event = { type: "message", message: heartbeat({ knownUuids: [] }) } as const;
  const [after, actions] = step(member(), event, { now: NOW, chance: 0.5 });
  for (const durable of [after.durable, ...persisted(actions)]) expect(durable.knownUuids).toEqual([A, B, C]);
});
