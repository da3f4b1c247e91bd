/** Tests when a round of table checksums is conclusive. */
import { expect, test } from "vitest";
import { isChecksumRoundConclusive } from "./checksums";

const sums = (...each: number[]) => each.map((sum) => [{ Table: "app.t", Checksum: sum }]);
const nothing = { executed: undefined, sums: [] };

const cases = [
  {
    name: "equal checksums on an idle cluster are conclusive",
    before: nothing,
    now: { executed: "A:1-9", sums: sums(1, 1) },
    judged: true,
  },
  {
    name: "equal checksums are inconclusive while the GTID sets change",
    before: nothing,
    now: { ...nothing, sums: sums(1, 1) },
    judged: false,
  },
  {
    name: "a difference that was seen once is inconclusive",
    before: nothing,
    now: { executed: "A:1-9", sums: sums(1, 2) },
    judged: false,
  },
  {
    name: "the same difference in two rounds is conclusive",
    before: { executed: "A:1-9", sums: sums(1, 2) },
    now: { executed: "A:1-9", sums: sums(1, 2) },
    judged: true,
  },
  {
    name: "a repeated difference is inconclusive if the GTID set changed",
    before: { executed: "A:1-8", sums: sums(1, 2) },
    now: { executed: "A:1-9", sums: sums(1, 2) },
    judged: false,
  },
  {
    name: "two different differences are inconclusive",
    before: { executed: "A:1-9", sums: sums(1, 2) },
    now: { executed: "A:1-9", sums: sums(1, 3) },
    judged: false,
  },
];

test.each(cases)("$name", ({ before, now, judged }) => {
  expect(isChecksumRoundConclusive(before, now)).toBe(judged);
});
