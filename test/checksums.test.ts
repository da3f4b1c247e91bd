/** Tests when a round of table checksums is conclusive. */
import { expect, test } from "vitest";
import { isVerdict } from "./process/checksums";

const sums = (...each: number[]) => each.map((sum) => [{ Table: "app.t", Checksum: sum }]);
const nothing = { executed: undefined, sums: [] };

const cases = [
  { name: "equal at rest", before: nothing, now: { executed: "A:1-9", sums: sums(1, 1) }, judged: true },
  {
    name: "equal, but something moved",
    before: nothing,
    now: { ...nothing, sums: sums(1, 1) },
    judged: false,
  },
  { name: "differ, seen once", before: nothing, now: { executed: "A:1-9", sums: sums(1, 2) }, judged: false },
  {
    name: "differ twice in the same way",
    before: { executed: "A:1-9", sums: sums(1, 2) },
    now: { executed: "A:1-9", sums: sums(1, 2) },
    judged: true,
  },
  {
    name: "differ twice, something moved between",
    before: { executed: "A:1-8", sums: sums(1, 2) },
    now: { executed: "A:1-9", sums: sums(1, 2) },
    judged: false,
  },
  {
    name: "differ twice, in another way",
    before: { executed: "A:1-9", sums: sums(1, 2) },
    now: { executed: "A:1-9", sums: sums(1, 3) },
    judged: false,
  },
];

test.each(cases)("$name", ({ before, now, judged }) => {
  expect(isVerdict(before, now)).toBe(judged);
});
