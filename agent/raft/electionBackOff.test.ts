import { expect, test } from "vitest";
import { b, following, heartbeat, leading, member, NOW } from "../../test/samples/raft";
import { nextDeadline, step } from ".";
import type { State } from "./types";

const at = (now: number) => ({ now, chance: 0.5 });

/** Makes the member the leader of the current term and fails its barrier. */
function fall(state: State, reason: string, now: number): State {
  const led: State = { ...state, writable: true, role: leading({ phase: "barrier" }) };
  const [fenced] = step(led, { type: "failed", term: 7, verb: "barrier", reason }, at(now));
  return step(fenced, { type: "fenced", term: 7, killed: false }, at(now))[0];
}

const stands = (state: State, now: number): boolean =>
  step(state, { type: "timer" }, at(now))[0].role.role === "preCandidate";

test("a single failed promotion does not delay the member's next candidacy", () => {
  const once = fall(member(), "x", NOW);
  expect(stands(once, NOW + 2_000)).toBe(true);
});

test("repeated promotion failures with the same reason back off, ignoring GTIDs in the message", () => {
  const twice = fall(
    fall(member(), "no 1 of aaaaaaaa-0000-4000-8000-000000000001:7", NOW),
    "no 2 of bbbbbbbb-0000-4000-8000-000000000001:8",
    NOW,
  );
  expect([stands(twice, NOW + 1_900), stands(twice, NOW + 2_100)]).toEqual([false, true]);
  const thrice = fall(twice, "no 3 of :", NOW);
  expect([stands(thrice, NOW + 3_900), stands(thrice, NOW + 4_100)]).toEqual([false, true]);
  expect(nextDeadline(step(thrice, { type: "timer" }, at(NOW + 3_900))[0])).toBe(NOW + 4_000);
});

test("a member in election backoff ignores TimeoutNow, and a different failure resets the backoff", () => {
  const twice = fall(fall(member(), "x", NOW), "x", NOW);
  const ask = {
    type: "message",
    message: { type: "timeoutNow", clusterId: twice.durable.clusterId, from: b, term: 7, cause: "stalled" },
  } as const;
  expect(step(twice, ask, at(NOW + 10))[0].role.role).toBe("follower");
  expect(step(fall(twice, "y", NOW), ask, at(NOW + 10))[0].role.role).toBe("candidate");
});

test("the election backoff is cleared when any leader opens", () => {
  const twice = fall(fall(member(), "x", NOW), "x", NOW);
  const heard = { type: "message", message: heartbeat({ from: b, open: true }) } as const;
  const [after] = step({ ...twice, role: following(b) }, heard, at(NOW + 10));
  expect(after.promotionFailures).toBeUndefined();
});
