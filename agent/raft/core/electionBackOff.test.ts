import { expect, test } from "vitest";
import {
  MEMBER_B,
  sampleFollowerRole,
  sampleHeartbeat,
  sampleLeaderRole,
  sampleRaftState,
  SAMPLE_NOW_MS,
} from "../../../test/samples/raft";
import { getNextTimerDeadline, step } from ".";
import type { RaftState } from "./types";

const at = (now: number) => ({ now, random: 0.5 });

/** Makes the member the leader of the current term and fails its barrier. */
function failPromotion(state: RaftState, reason: string, now: number): RaftState {
  const led: RaftState = { ...state, writable: true, role: sampleLeaderRole({ phase: "barrier" }) };
  const [fenced] = step(led, { type: "failed", term: 7, actionName: "barrier", reason }, at(now));
  return step(fenced, { type: "fenced", term: 7, killed: false }, at(now))[0];
}

const startsElection = (state: RaftState, now: number): boolean =>
  step(state, { type: "timer" }, at(now))[0].role.role === "preCandidate";

test("a single failed promotion does not delay the member's next candidacy", () => {
  const once = failPromotion(sampleRaftState(), "x", SAMPLE_NOW_MS);
  expect(startsElection(once, SAMPLE_NOW_MS + 2_000)).toBe(true);
});

test("repeated promotion failures with the same reason back off, ignoring GTIDs in the message", () => {
  const twice = failPromotion(
    failPromotion(sampleRaftState(), "no 1 of aaaaaaaa-0000-4000-8000-000000000001:7", SAMPLE_NOW_MS),
    "no 2 of bbbbbbbb-0000-4000-8000-000000000001:8",
    SAMPLE_NOW_MS,
  );
  expect([
    startsElection(twice, SAMPLE_NOW_MS + 1_900),
    startsElection(twice, SAMPLE_NOW_MS + 2_100),
  ]).toEqual([false, true]);
  const thrice = failPromotion(twice, "no 3 of :", SAMPLE_NOW_MS);
  expect([
    startsElection(thrice, SAMPLE_NOW_MS + 3_900),
    startsElection(thrice, SAMPLE_NOW_MS + 4_100),
  ]).toEqual([false, true]);
  expect(getNextTimerDeadline(step(thrice, { type: "timer" }, at(SAMPLE_NOW_MS + 3_900))[0])).toBe(
    SAMPLE_NOW_MS + 4_000,
  );
});

test("a member in election backoff ignores TimeoutNow, and a different failure resets the backoff", () => {
  const twice = failPromotion(failPromotion(sampleRaftState(), "x", SAMPLE_NOW_MS), "x", SAMPLE_NOW_MS);
  const ask = {
    type: "message",
    message: {
      type: "timeoutNow",
      clusterId: twice.durable.clusterId,
      from: MEMBER_B,
      term: 7,
      cause: "stalled",
    },
  } as const;
  expect(step(twice, ask, at(SAMPLE_NOW_MS + 10))[0].role.role).toBe("follower");
  expect(step(failPromotion(twice, "y", SAMPLE_NOW_MS), ask, at(SAMPLE_NOW_MS + 10))[0].role.role).toBe(
    "candidate",
  );
});

test("the election backoff is cleared when any leader opens", () => {
  const twice = failPromotion(failPromotion(sampleRaftState(), "x", SAMPLE_NOW_MS), "x", SAMPLE_NOW_MS);
  const heard = { type: "message", message: sampleHeartbeat({ from: MEMBER_B, open: true }) } as const;
  const [after] = step({ ...twice, role: sampleFollowerRole(MEMBER_B) }, heard, at(SAMPLE_NOW_MS + 10));
  expect(after.promotionFailures).toBeUndefined();
});
