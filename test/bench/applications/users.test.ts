import { expect, test } from "vitest";
import { findLostAndDuplicatePosts, computeUserImpact, type PostAttempt } from "./users";

const buildAttempt = (text: string, startedAt: number, endedAt: number, error?: string): PostAttempt => ({
  user: Number(text.split(".")[0]),
  text,
  startedAt,
  endedAt,
  error,
});
/** User 1 gets two errors, and user 2 waits for one slow response. */
const ATTEMPTS = [
  buildAttempt("1.1", 900, 1_000),
  buildAttempt("2.1", 1_000, 1_050),
  buildAttempt("1.2", 1_100, 1_150, "read-only"),
  buildAttempt("1.2", 1_400, 1_420, "read-only"),
  buildAttempt("1.2", 1_670, 1_700),
  buildAttempt("2.2", 1_300, 2_900),
];

test("user impact reports the write downtime, the longest wait and the errors shown", () => {
  expect(computeUserImpact(ATTEMPTS, { from: 1_060, to: 3_000 })).toEqual({
    writeDowntimeMs: 1_200,
    longestWaitMs: 1_600,
    errorCounts: { "read-only": 2 },
  });
});

test("downtime covers the whole window when no post was accepted", () => {
  expect(computeUserImpact(ATTEMPTS.slice(2, 4), { from: 1_060, to: 3_000 }).writeDowntimeMs).toBe(1_940);
});

test("reports an accepted post as lost if it is missing, and as duplicated if it is stored twice", () => {
  expect(findLostAndDuplicatePosts(ATTEMPTS, ["1.1", "1.2", "1.2", "2.2", "3.9"])).toEqual({
    acceptedCount: 4,
    lost: ["2.1"],
    duplicated: ["1.2"],
  });
});
