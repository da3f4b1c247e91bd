import { expect, test } from "vitest";
import { canArchiveSpare, countExcessBinlogs } from "./binlogLimit";

const UUID = "5e0c0000-0000-4000-8000-000000000001";

test.each([
  { name: "nothing at the limit", minutes: [60, 60, 60], maxBytes: 300, count: 0 },
  { name: "only as much as necessary", minutes: [60, 60, 60], maxBytes: 299, count: 1 },
  { name: "everything but the current file", minutes: [60, 60, 60], maxBytes: 1, count: 2 },
  { name: "no file of the last ten minutes", minutes: [10, 9, 0], maxBytes: 1, count: 1 },
])("the size limit purges $name", ({ minutes, maxBytes, count }) => {
  const files = minutes.map((age, at) => ({ name: `binlog.${at}`, bytes: 100, ageMs: age * 60_000 }));
  expect(countExcessBinlogs(files, maxBytes)).toBe(count);
});

test.each([
  { name: "has more", archived: `${UUID}:1-6`, expected: true },
  { name: "ends with them", archived: `${UUID}:1-5`, expected: false },
  { name: "lacks one", archived: `${UUID}:1-3:5-9`, expected: false },
  { name: "has an unknown position", archived: "", expected: false },
])("decides whether transactions can be purged if the archive $name", ({ archived, expected }) => {
  expect(canArchiveSpare(`${UUID}:1-5`, archived)).toBe(expected);
});
