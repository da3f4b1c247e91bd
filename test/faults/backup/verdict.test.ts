/** Tests that the checks detect failures, and that incident plans are deterministic. */
import { describe, expect, test } from "vitest";
import { parseGtidSet } from "../../../api/mysql/gtid";
import { BACKUP_FAULTS, faultAppliesToTask } from "./faults";
import { planBackupIncident } from "./plan";
import {
  checkLaterCommitsAbsent,
  checkErrorMessageQuality,
  checkRowsMatchGtids,
  checkEarlierCommitsPresent,
  type WrittenRow,
} from "./verdict";

const UUID = "aaaaaaaa-0000-4000-8000-000000000001";
const row = (seq: number): WrittenRow => ({
  writer: 1,
  seq,
  sentAt: 10 * seq,
  ackedAt: 10 * seq + 5,
  gtid: `${UUID}:${seq}`,
});
const written: readonly WrittenRow[] = [row(1), row(2), row(3), { writer: 1, seq: 4, sentAt: 40 }];
const restored = (gtids: string, rows: readonly number[], total = rows.length) => ({
  gtids: parseGtidSet(`${UUID}:${gtids}`),
  rowKeys: new Set(rows.map((seq) => `1/${seq}`)),
  rowCountByWriter: new Map([[1, total]]),
});

describe("comparing restored rows with the GTID set", () => {
  test.each([
    ["accepts an exact match", restored("1-2", [1, 2]), /^$/],
    ["accepts an unacknowledged row", restored("1-2", [1, 2, 4]), /^$/],
    ["reports a missing row", restored("1-3", [1, 3]), /^missing rows whose .* \(1\): 1\/2$/],
    ["reports a row without its GTID", restored("1", [1, 3]), /^restored rows whose .* \(1\): 1\/3$/],
    ["reports a row applied twice", restored("1-2", [1, 2], 3), /is 2, but its stored total is 3/],
  ])("%s", (_, restoredRows, expectedMessage) =>
    expect(checkRowsMatchGtids(written, restoredRows).join()).toMatch(expectedMessage),
  );
});

test("requires the commits acknowledged before the target time, and rejects those sent after it", () => {
  const held = parseGtidSet(`${UUID}:1:3`);
  expect(checkEarlierCommitsPresent(written, 20, held)).toEqual([]);
  expect(checkEarlierCommitsPresent(written, 30, held)).toEqual([
    expect.stringMatching(/^missing rows acknowledged .* \(1\): 1\/2$/),
  ]);
  expect(checkLaterCommitsAbsent(written, 30, held)).toEqual([]);
  expect(checkLaterCommitsAbsent(written, 29, held)).toEqual([
    expect.stringMatching(/^unexpected rows sent after .* \(1\): 1\/3$/),
  ]);
});

test.each([
  ["bucket shop: it is full; free up space or increase its capacity", true],
  ["the Job was terminated by SIGTERM", true],
  ["ECONNRESET: read", false],
  ["it failed", false],
  ["", false],
])("classifies the error message %j as helpful: %s", (text, isGood) =>
  expect(checkErrorMessageQuality(text).length === 0).toBe(isGood),
);

test("incident plans depend only on seed and number, and use every fault only on tasks to which it applies", () => {
  const all = Array.from({ length: 400 }, (_, at) => planBackupIncident(1, at + 1));
  expect(planBackupIncident(1, 77)).toEqual(all[76]);
  expect(planBackupIncident(2, 77)).not.toEqual(all[76]);
  for (const { task, faults } of all)
    for (const { fault } of faults) expect(faultAppliesToTask(fault, task)).toBe(true);
  expect(new Set(all.flatMap(({ faults }) => faults.map(({ fault }) => fault)))).toEqual(
    new Set(Object.keys(BACKUP_FAULTS)),
  );
  const double = all.filter(({ faults }) => faults.length === 2).length;
  expect(double).toBeGreaterThan(60);
  expect(double).toBeLessThan(140);
});
