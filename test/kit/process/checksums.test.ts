/** Tests when a round of table checksums is conclusive. */
import { expect, test } from "vitest";
import { isChecksumRoundConclusive } from "./checksums";

const sums = (...each: number[]) => each.map((sum) => [{ Table: "app.t", Checksum: sum }]);
const nothing = { executedGtids: undefined, checksums: [] };

const cases = [
  {
    name: "equal checksums on an idle cluster are conclusive",
    before: nothing,
    now: { executedGtids: "A:1-9", checksums: sums(1, 1) },
    judged: true,
  },
  {
    name: "equal checksums are inconclusive while the GTID sets change",
    before: nothing,
    now: { ...nothing, checksums: sums(1, 1) },
    judged: false,
  },
  {
    name: "a difference that was seen once is inconclusive",
    before: nothing,
    now: { executedGtids: "A:1-9", checksums: sums(1, 2) },
    judged: false,
  },
  {
    name: "the same difference in two rounds is conclusive",
    before: { executedGtids: "A:1-9", checksums: sums(1, 2) },
    now: { executedGtids: "A:1-9", checksums: sums(1, 2) },
    judged: true,
  },
  {
    name: "a repeated difference is inconclusive if the GTID set changed",
    before: { executedGtids: "A:1-8", checksums: sums(1, 2) },
    now: { executedGtids: "A:1-9", checksums: sums(1, 2) },
    judged: false,
  },
  {
    name: "two different differences are inconclusive",
    before: { executedGtids: "A:1-9", checksums: sums(1, 2) },
    now: { executedGtids: "A:1-9", checksums: sums(1, 3) },
    judged: false,
  },
];

test.each(cases)("$name", ({ before, now, judged }) => {
  expect(isChecksumRoundConclusive(before, now)).toBe(judged);
});
