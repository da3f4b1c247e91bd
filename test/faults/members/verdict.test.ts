/** Tests that each check of the fault harness detects a violation. */
import { expect, test } from "vitest";
import { measureLongestGapMs } from "../../kit/clients/outage";
import type { RowSnapshot } from "../../kit/clients/rowChecker";
import { checkDataConsistency } from "./verdict";
import { LeadershipChecker, type AgentStatusSample } from "./watch";

const A = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const member = (instance: string, change: Partial<RowSnapshot> = {}): RowSnapshot => ({
  instance,
  executedGtids: `${A}:1-9`,
  receivedGtids: "",
  checksums: { "app.ids": "1" },
  rows: new Set(["1/0/1", "1/0/2"]),
  ...change,
});
const acknowledged = [{ incident: 1, ids: ["1/0/1", "1/0/2"] }];

test("the consistency check accepts identical members that have every acknowledged ID", () => {
  expect(
    checkDataConsistency([member("a"), member("b", { receivedGtids: `${A}:3-9` })], acknowledged),
  ).toEqual([]);
});

test.each([
  [
    "an acknowledged id is missing",
    { rows: new Set(["1/0/1"]) },
    /b is missing acknowledged IDs \(1\): 1\/0\/2/,
  ],
  ["a replica executed more", { executedGtids: `${A}:1-10` }, /b executed errant GTIDs: .* but a has/],
  ["a replica executed less", { executedGtids: `${A}:1-8` }, /b is missing GTIDs from a/],
  ["a replica received more", { receivedGtids: `${A}:10` }, /b received errant GTIDs that a does not have/],
  ["a checksum differs", { checksums: { "app.ids": "2" } }, /app\.ids has checksum 2 on b, 1 on a/],
  ["a table is missing", { checksums: {} }, /app\.ids has checksum none on b/],
])("the consistency check fails when %s", (_, change, reason) => {
  expect(checkDataConsistency([member("a"), member("b", change)], acknowledged).join("\n")).toMatch(reason);
});

const buildSample = (name: string, term: number, at: number, serves = true): AgentStatusSample => ({
  requestedAt: at,
  receivedAt: at + 5,
  status: { name, memberId: `${name}.1`, role: serves ? "primary" : "replica", ready: serves, term },
});

test("detects a decreasing term, except between overlapping status requests", () => {
  const checker = new LeadershipChecker();
  expect(checker.check(buildSample("a", 5, 0, false))).toEqual([]);
  expect(checker.check(buildSample("a", 4, 3, false))).toEqual([]);
  expect(checker.check(buildSample("a", 4, 10, false))).toEqual(["the term of a went back from 5 to 4"]);
});

test("detects a stale primary, and two primaries in one term", () => {
  const checker = new LeadershipChecker();
  expect(checker.check(buildSample("a", 5, 0))).toEqual([]);
  expect(checker.check(buildSample("b", 6, 10))).toEqual([]);
  expect(checker.check(buildSample("a", 5, 12))).toEqual([]); // This request started before b's response arrived.
  expect(checker.check(buildSample("a", 5, 20))).toEqual([
    "a serves as primary of term 5 after b served in term 6",
  ]);
  expect(checker.check(buildSample("c", 6, 30))).toEqual(["c and b both serve as primary of term 6"]);
});

test("measures an outage from the last acknowledged write before the fault", () => {
  const commitsAt = (...times: number[]) => times.map((finishedAtMs) => ({ finishedAtMs }));
  expect(measureLongestGapMs(commitsAt(0, 10, 20, 300, 310), 50)).toBe(280);
  expect(measureLongestGapMs(commitsAt(0, 200, 210, 220), 205)).toBe(10);
  expect(measureLongestGapMs(commitsAt(0, 10), 50)).toBeUndefined();
});
