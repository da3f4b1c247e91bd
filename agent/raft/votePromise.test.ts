import { describe, expect, test } from "vitest";
import {
  a,
  b,
  c,
  following,
  heartbeat,
  heartbeatReply,
  input,
  leader,
  member,
  NOW,
  peer,
  persisted,
  sent,
  tuning,
} from "../../test/samples/raft";
import { waitFactor, heartbeatHistoryAfter } from "./votePromise";
import { step } from "./index";
import type { HeartbeatHistory, Leader, State, Step } from "./index";

const { electionMinMs, leaseMs } = tuning;
const fenceMs = electionMinMs - leaseMs;

const of = (from: string, term = 7) => ({ from, term });

/** Simulates heartbeats with the given gaps, as fractions of the minimum election timeout. */
function historyOf(...silences: number[]): { history: HeartbeatHistory; now: number } {
  let now = NOW;
  let history = heartbeatHistoryAfter(undefined, of(b), tuning, now);
  for (const silence of silences)
    history = heartbeatHistoryAfter(history, of(b), tuning, (now += silence * electionMinMs));
  return { history, now };
}

describe("the election timeout multiplier", () => {
  test.each([
    { what: "on time", silences: [0.25, 0.25, 0.25], pace: 1 },
    { what: "late once", silences: [0.25, 0.7, 0.25], pace: 1 },
    { what: "late twice", silences: [0.7, 0.25, 0.7], pace: 2 },
    { what: "late twice, once beyond the minimum timeout", silences: [0.7, 1.1, 0.25], pace: 4 },
    { what: "absent for longer than any promise", silences: [0.7, 4.1, 0.25, 9], pace: 1 },
    { what: "on time again for a minute", silences: [0.7, 0.7, ...Array<number>(500).fill(0.25)], pace: 1 },
  ])("is $pace when heartbeats are $what", ({ silences, pace }) => {
    const { history, now } = historyOf(...silences);
    expect(waitFactor({ heartbeats: history, role: following(b) }, now)).toBe(pace);
  });

  test("ignores the gap before a new leader's first heartbeat", () => {
    const { history, now } = historyOf(0.7);
    const next = heartbeatHistoryAfter(history, of(c), tuning, now + electionMinMs);
    expect(next).toMatchObject({ leader: c, lateHeartbeats: 1 });
  });

  test("ignores the gap before the same leader's first heartbeat in a new term", () => {
    const { history, now } = historyOf(0.7);
    const next = heartbeatHistoryAfter(history, of(b, 9), tuning, now + electionMinMs);
    expect(next).toMatchObject({ leader: b, term: 9, lateHeartbeats: 1 });
  });
});

test("late heartbeats do not extend the election timeout while the local mysqld is starting", () => {
  const after = (mysqld: State["mysqld"], dataless = false): number => {
    let now = NOW;
    let state = member({ state: { role: following(b), mysqld, dataless } });
    for (const silence of [0, 0.7, 0.7, 0.25]) {
      now += silence * electionMinMs;
      state = { ...hears(state, now)[0], mysqld };
    }
    return waitFactor(state, now);
  };
  expect([after("running"), after("starting"), after("rewinding"), after("cloning")]).toEqual([2, 1, 1, 1]);
  expect(after("down", true)).toBe(2); // A witness.
});

/** Delivers a heartbeat from b to a follower. */
const hears = (state: State, now = NOW): Step =>
  step(state, { type: "message", message: heartbeat({ from: b }) }, { ...input, now });

const promised = ([, actions]: Step): number | undefined =>
  sent(actions).flatMap((one) => (one.type === "heartbeatReply" ? [one.patienceMs] : []))[0];

describe("a follower's promise", () => {
  const patient = { ...tuning, electionMinMs: 5 * electionMinMs, electionMaxMs: 6 * electionMinMs };

  test("is extended only in the reply after the longer value has been persisted", () => {
    const state = member({
      durable: { patienceMs: electionMinMs },
      state: { role: following(b), tuning: patient },
    });
    const first = hears(state);
    expect(promised(first)).toBe(electionMinMs);
    expect(first[1].map((action) => action.do)).toEqual(["send", "persist"]);
    expect(persisted(first[1])[0]).toMatchObject({ patienceMs: patient.electionMinMs });
    expect(promised(hears(first[0], NOW + 100))).toBe(patient.electionMinMs);
  });

  test("has the maximum length only while the leader cannot be replaced", () => {
    const needed = heartbeat({ from: b, needed: true });
    const first = step(
      member({ state: { role: following(b) } }),
      { type: "message", message: needed },
      input,
    );
    expect(persisted(first[1]).at(-1)).toMatchObject({ patienceMs: 4 * electionMinMs });
    const next = step(first[0], { type: "message", message: needed }, { ...input, now: NOW + 100 });
    expect(promised(next)).toBe(4 * electionMinMs);
    // The leader can be replaced again, so the existing promise is honoured but not extended.
    expect(promised(hears(next[0], NOW + 200))).toBe(4 * electionMinMs - 100);
    expect(promised(hears(next[0], NOW + 4 * electionMinMs))).toBe(electionMinMs);
  });

  test("is shortened only after the longer promise has expired", () => {
    const role = following(b, { answeredAt: NOW - 100, patienceMs: patient.electionMinMs });
    const first = hears(member({ durable: { patienceMs: patient.electionMinMs }, state: { role } }));
    expect(promised(first)).toBe(patient.electionMinMs - 100);
    expect(persisted(first[1])).toEqual([]);
    const later = hears(first[0], NOW + patient.electionMinMs);
    expect(promised(later)).toBe(electionMinMs);
    expect(persisted(later[1])[0]).toMatchObject({ patienceMs: electionMinMs });
  });
});

describe("the leader's lease", () => {
  const lease = (state: State, ...replies: Parameters<typeof heartbeatReply>[]): number => {
    const after = replies.reduce(
      (current, reply) => step(current, heartbeatReply(...reply), input)[0],
      state,
    );
    return (after.role as Leader).leaseUntil;
  };
  const sentAt = NOW - 10;
  const silent = leader({
    leaseUntil: NOW,
    peers: { [b]: peer(b, { leaseUntil: -Infinity }), [c]: peer(c, { leaseUntil: -Infinity }) },
  });

  test("lasts as long as a majority has promised, regardless of the leader's settings", () => {
    expect(lease(silent, [b, { patienceMs: 300 }])).toBe(sentAt + 300 - fenceMs);
    expect(lease(silent, [b, { patienceMs: 2_400 }])).toBe(sentAt + 2_400 - fenceMs);
    expect(lease(silent, [b, { patienceMs: 300 }], [c, { patienceMs: 700 }])).toBe(sentAt + 700 - fenceMs);
  });

  test("needs promises from two followers if there are five voters", () => {
    const [d, e] = ["shop-3.dddd", "shop-4.eeee"];
    const config = { term: 7, version: 1, voters: [a, b, c, d, e], witnesses: [], k: 2 };
    const five = { ...silent, durable: { ...silent.durable, config } };
    expect(lease(five, [b, { patienceMs: 2_400 }])).toBe(NOW);
    expect(lease(five, [b, { patienceMs: 2_400 }], [c, { patienceMs: 600 }])).toBe(sentAt + 600 - fenceMs);
  });
});

test("I7: a promise from before a restart stays persisted and delays the member's candidacy", () => {
  const long = 4 * electionMinMs;
  const restarted = member({ durable: { patienceMs: long }, state: { startedAt: NOW - 100 } });
  const hear = (now: number): Step =>
    step(restarted, { type: "message", message: heartbeat() }, { now, chance: 0 });
  const [heard] = hear(NOW);
  expect(heard.durable.patienceMs).toBe(long);
  expect(heard.deadlines.election).toBe(NOW - 100 + long);
  expect(hear(NOW - 100 + long)[0].durable.patienceMs).toBe(electionMinMs);
});
