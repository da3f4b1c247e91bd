import { expect, test } from "vitest";
import { commitLimit, setCommitLimit, UNLIMITED } from "./commitLimit";

const GB = 2 ** 30;

test.each([
  { name: "a quarter of what is free", free: 12 * GB, limit: 3 * GB },
  { name: "in whole blocks, as MySQL takes it", free: 100_000, limit: 24_576 },
  { name: "never nothing", free: 0, limit: 4_096 },
  { name: "the user's own where it is less", free: 12 * GB, asked: GB, limit: GB },
  { name: "not more for a user's larger one", free: 12 * GB, asked: 50 * GB, limit: 3 * GB },
  { name: "not set anew for little", free: 13 * GB, last: 3 * GB, limit: undefined },
  {
    name: "the user's own, however little it differs",
    free: 12 * GB,
    last: GB,
    asked: GB + 4_096,
    limit: GB + 4_096,
  },
  { name: "no limit without replicas", free: Infinity, limit: 18_446_744_073_709_547_520 },
  { name: "the user's own without replicas", free: Infinity, asked: GB, limit: GB },
  { name: "lower where the volume has filled", free: 8 * GB, last: 3 * GB, limit: 2 * GB },
])("the commit size limit $name", ({ free, last, asked, limit }) => {
  expect(commitLimit(free, { last, asked })).toBe(limit);
});

test.each(["18446744073709551615", "no number"])(
  "ignores the invalid user commit size limit %s, so that the primary can still open",
  (text) => {
    const asked = Number(text);
    expect(setCommitLimit(commitLimit(Infinity, { asked })!)).toBe(UNLIMITED);
    expect(commitLimit(2 ** 32, { asked })).toBe(2 ** 30);
  },
);
