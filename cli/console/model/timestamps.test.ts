import { expect, test } from "vitest";
import { splitAtTimestamps } from "./timestamps";

test("a message is split at each timestamp", () => {
  expect(splitAtTimestamps("from 2026-11-20T02:31:10Z up to 2026-11-20T09:41:00.000Z, unless")).toEqual([
    { text: "from " },
    { atMs: Date.UTC(2026, 10, 20, 2, 31, 10) },
    { text: " up to " },
    { atMs: Date.UTC(2026, 10, 20, 9, 41, 0) },
    { text: ", unless" },
  ]);
});

test.each([
  ["no timestamp", "backup nightly-20261120"],
  ["a fraction of a second", "up to 2026-11-20T09:41:00.123456Z"],
  ["an impossible date", "up to 2026-13-45T09:41:00Z"],
  ["a timestamp in a path", "shop/2026-11-20T09:41:00Z/manifest.json"],
])("a message with %s stays as it is", (_, message) => {
  const parts = splitAtTimestamps(message);
  expect(parts.map((part) => ("text" in part ? part.text : "?")).join("")).toBe(message);
});
