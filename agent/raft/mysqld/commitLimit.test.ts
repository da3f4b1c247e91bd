import { expect, test } from "vitest";
import {
  computeCommitSizeLimit,
  buildSetCommitSizeLimitSql,
  REMOVE_COMMIT_SIZE_LIMIT_SQL,
} from "./commitLimit";

const GB = 2 ** 30;

test.each([
  { name: "is a quarter of the free space", free: 12 * GB, limit: 3 * GB },
  { name: "is rounded down to whole blocks", free: 100_000, limit: 24_576 },
  { name: "is at least one block", free: 0, limit: 4_096 },
  { name: "is the user's limit if that is lower", free: 12 * GB, asked: GB, limit: GB },
  { name: "is not raised by a higher user limit", free: 12 * GB, asked: 50 * GB, limit: 3 * GB },
  { name: "is not updated for a small change in free space", free: 13 * GB, last: 3 * GB, limit: undefined },
  {
    name: "follows even a small change of the user's limit",
    free: 12 * GB,
    last: GB,
    asked: GB + 4_096,
    limit: GB + 4_096,
  },
  { name: "is unlimited without replicas", free: Infinity, limit: 18_446_744_073_709_547_520 },
  { name: "is the user's limit without replicas", free: Infinity, asked: GB, limit: GB },
  { name: "is lowered as the volume fills", free: 8 * GB, last: 3 * GB, limit: 2 * GB },
])("the commit size limit $name", ({ free, last: lastLimitBytes, asked: userLimitBytes, limit }) => {
  expect(computeCommitSizeLimit(free, { lastLimitBytes, userLimitBytes })).toBe(limit);
});

test.each(["18446744073709551615", "no number"])(
  "ignores the invalid user commit size limit %s, so that the primary can still open",
  (text) => {
    const userLimitBytes = Number(text);
    expect(buildSetCommitSizeLimitSql(computeCommitSizeLimit(Infinity, { userLimitBytes })!)).toBe(
      REMOVE_COMMIT_SIZE_LIMIT_SQL,
    );
    expect(computeCommitSizeLimit(2 ** 32, { userLimitBytes })).toBe(2 ** 30);
  },
);
