import { expect, test } from "vitest";
import { compare, experience, type Press } from "./users";

const press = (text: string, from: number, to: number, error?: string): Press => ({
  user: Number(text.split(".")[0]),
  text,
  from,
  to,
  error,
});
/** User 1 gets two errors, and user 2 waits for one slow response. */
const PRESSES = [
  press("1.1", 900, 1_000),
  press("2.1", 1_000, 1_050),
  press("1.2", 1_100, 1_150, "read-only"),
  press("1.2", 1_400, 1_420, "read-only"),
  press("1.2", 1_670, 1_700),
  press("2.2", 1_300, 2_900),
];

test("user impact reports the write downtime, the longest wait and the errors shown", () => {
  expect(experience(PRESSES, { from: 1_060, to: 3_000 })).toEqual({
    silenceMs: 1_200,
    waitMs: 1_600,
    errors: { "read-only": 2 },
  });
});

test("downtime covers the whole window when no post was accepted", () => {
  expect(experience(PRESSES.slice(2, 4), { from: 1_060, to: 3_000 }).silenceMs).toBe(1_940);
});

test("reports an accepted post as lost if it is missing, and as duplicated if it is stored twice", () => {
  expect(compare(PRESSES, ["1.1", "1.2", "1.2", "2.2", "3.9"])).toEqual({
    posted: 4,
    lost: ["2.1"],
    doubled: ["1.2"],
  });
});
