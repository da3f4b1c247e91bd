import { describe, expect, test } from "vitest";
import { EMPTY_MEMBER_HISTORY, recordLeadershipTransition, type LeadershipSnapshot } from "./history";

type Step = readonly [now: number, LeadershipSnapshot["leadership"], Partial<LeadershipSnapshot>?];

function replay(...steps: readonly Step[]) {
  let history = EMPTY_MEMBER_HISTORY;
  let before: LeadershipSnapshot = { id: "a", epoch: 2, leadership: "none", stage: "none", knownLeaders: [] };
  for (const [now, leadership, more] of steps) {
    const after = { id: "a", epoch: 2, leadership, stage: leadership, knownLeaders: [], ...more };
    const wallClockTime = new Date(now).toISOString();
    history = recordLeadershipTransition(history, { before, after, now, wallClockTime });
    before = after;
  }
  return history;
}

test("the outage includes elections that failed", () => {
  const following: Step = [100, "none", { knownLeaders: ["b"], lastReplyAt: 100 }];
  const history = replay(
    following,
    [900, "preCandidate"],
    [1_000, "none"],
    [120_000, "preCandidate"],
    [120_100, "open"],
  );
  expect(history.lastFailover?.outageMs).toBe(120_000);
});

test("the outage of a re-elected primary starts when it stopped accepting writes", () => {
  const history = replay([0, "open"], [1_000, "none"], [9_000, "preCandidate"], [9_500, "open"]);
  expect(history.lastFailover?.outageMs).toBe(8_500);
  expect(history.lastWritable).toEqual({ term: 2, at: "1970-01-01T00:00:01.000Z" });
});

test("the outage is unknown if another member was the primary until an unknown time", () => {
  const history = replay(
    [0, "open"],
    [1, "none"],
    [2, "none", { knownLeaders: ["b"] }],
    [8, "won"],
    [9, "open"],
  );
  expect(history.lastFailover).toMatchObject({ from: "b", outageMs: undefined });
});

const configure = (...voters: string[]) => ({ term: 2, version: 1, voters, witnesses: [], k: 1 });
const configuration = configure("a", "b", "c");

type Cause = LeadershipSnapshot["promotionCause"];
const follow = (now: number, leader: string, epoch: number, isLeaderOpen: boolean): Step => [
  now,
  "none",
  { knownLeaders: [leader], epoch, lastReplyAt: now, isLeaderOpen },
];
const vote = (now: number, epoch: number, cause: Cause): Step => [
  now,
  "none",
  { epoch, electionCause: cause },
];
const win = (now: number, epoch: number, promotionCause: Cause, more = { configuration }): Step[] => [
  [now - 100, "candidate", { epoch, electionCause: promotionCause }],
  [now, "open", { epoch, knownLeaders: ["a"], electionCause: promotionCause, promotionCause, ...more }],
];
const lead = (leaseUntil: number): Step => [0, "open", { knownLeaders: ["a"], leaseUntil }];

describe("an outage that takes several elections", () => {
  test.each<[string, Step[], Cause, Cause]>([
    ["a stall whose election fails", [vote(200, 3, "stalled")], "leader-silent", "stalled"],
    [
      "a stall that is first taken for silence",
      [[150, "preCandidate", { electionCause: "leader-silent" }], vote(200, 3, "stalled")],
      "leader-silent",
      "stalled",
    ],
    [
      "a crash whose successor never opens",
      [vote(200, 3, "mysqld-died"), follow(5_000, "c", 3, false)],
      "transfer",
      "mysqld-died",
    ],
    [
      "a lost node whose successor crashes",
      [vote(900, 3, "leader-silent"), follow(5_000, "c", 3, false)],
      "mysqld-died",
      "leader-silent",
    ],
    [
      "a switchover whose target is lost",
      [follow(150, "b", 2, false), vote(200, 3, "transfer"), follow(300, "c", 3, false)],
      "leader-silent",
      "leader-silent",
    ],
  ])("is reported in full after %s", (...[, steps, lastCause, reason]) => {
    const { lastFailover } = replay(follow(100, "b", 2, true), ...steps, ...win(6_100, 4, lastCause));
    expect(lastFailover).toMatchObject({ from: "b", fromTerm: 2, reason, outageMs: 6_000 });
    expect(lastFailover?.outageIsMinimum).toBeUndefined();
  });

  test("is a minimum if the winner missed the first election", () => {
    const history = replay(
      follow(100, "b", 2, true),
      follow(900, "c", 3, false),
      ...win(3_100, 4, "leader-silent"),
    );
    expect(history.lastFailover).toMatchObject({ from: "b", outageMs: 3_000, outageIsMinimum: true });
  });

  test("ends when another leader opens", () => {
    const steps = [follow(100, "b", 2, true), vote(200, 3, "stalled"), follow(5_000, "c", 3, true)];
    const { lastFailover } = replay(...steps, ...win(6_000, 4, "leader-silent"));
    expect(lastFailover).toMatchObject({ from: "c", reason: "leader-silent", outageMs: 1_000 });
  });

  test("can end with the same primary, after its mysqld has restarted", () => {
    const crash: Step = [100, "none", { isMysqldDown: true }];
    const history = replay(lead(500), crash, follow(6_000, "b", 3, false), ...win(6_600, 4, "mysqld-died"));
    expect(history.lastFailover).toMatchObject({
      from: "a",
      to: "a",
      reason: "mysqld-died",
      outageMs: 6_500,
    });
  });

  test("has no known start or previous primary if the winner never saw an open primary", () => {
    const { lastFailover } = replay(follow(6_000, "b", 3, false), ...win(6_600, 4, "mysqld-died"));
    expect(lastFailover).toMatchObject({ from: undefined, reason: "mysqld-died", outageMs: undefined });
  });
});

describe("a primary that stops accepting writes", () => {
  test.each<[string, Step, string | undefined]>([
    ["a stall", [100, "none"], "stalled"],
    ["a crash", [100, "none", { isMysqldDown: true }], "mysqld-died"],
    ["a higher term", [100, "none", { epoch: 3 }], "leader-silent"],
    ["a switchover", [100, "ending"], undefined],
  ])("records the cause after %s", (_, step, cause) => {
    expect(replay(lead(500), step).lastWritable?.cause).toBe(cause);
  });

  test("counts the time for which it tried to renew its lease", () => {
    const history = replay(lead(500), [2_800, "none"], ...win(4_000, 3, "leader-silent"));
    expect(history.lastWritable?.at).toBe("1970-01-01T00:00:00.500Z");
    expect(history.lastFailover).toMatchObject({
      reason: "leader-silent",
      outageMs: 3_500,
      outageIsMinimum: true,
    });
  });

  test("records nothing if it renews its lease", () => {
    expect(replay(lead(500), [2_000, "open", { leaseUntil: 2_500 }]).lastWritable).toBeUndefined();
  });

  test("reports a restart if it is the only voter", () => {
    const reopen = win(6_000, 3, "leader-silent", { configuration: configure("a") });
    const history = replay(lead(Infinity), [100, "none", { isMysqldDown: true }], ...reopen);
    expect(history.lastFailover).toMatchObject({ from: undefined, reason: "restart", outageMs: 5_900 });
  });
});
