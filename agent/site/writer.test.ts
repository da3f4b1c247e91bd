import { expect, test } from "vitest";
import { deposedBy, lastOf, mayWrite, rowThatGives, rowThatTakes, successorOf, type SiteRow } from "./writer";

const begun: SiteRow = { epoch: 0, writer: "a", former: "b" };
const given: SiteRow = { epoch: 1, writer: "b", former: "a" };
const back: SiteRow = { epoch: 2, writer: "a", former: "b" };

const cases: { name: string; rows: SiteRow[]; writers: string[]; others: string[] }[] = [
  { name: "no site knows another", rows: [], writers: ["a", "b"], others: [] },
  { name: "one has begun to follow", rows: [begun], writers: ["a"], others: ["b"] },
  { name: "the writes were given away", rows: [begun, given], writers: ["b"], others: ["a"] },
  { name: "and back", rows: [back, begun, given], writers: ["a"], others: ["b"] },
  { name: "restored from a backup of either", rows: [begun, given], writers: ["c"], others: [] },
  {
    name: "on to a third",
    rows: [begun, given, { epoch: 2, writer: "c", former: "b" }],
    writers: ["c"],
    others: ["a", "b"],
  },
];

test.each(cases)("identifies the writable cluster $name", ({ rows, writers, others }) => {
  for (const id of writers) expect(mayWrite(rows, [id])).toBe(true);
  for (const id of others) expect(mayWrite(rows, [id])).toBe(false);
});

test("a cluster keeps its role after a recovery gives it a new ID", () => {
  expect(mayWrite([given], ["a2", "a"])).toBe(false);
  expect(mayWrite([given], ["b2", "b"])).toBe(true);
});

test("a switchover row has a higher epoch than all earlier rows", () => {
  expect(rowThatGives([begun, given], "b", "a")).toEqual(back);
  expect(lastOf([begun, given], ["a"])).toEqual(given);
});

const word = { epoch: 1, writer: "b" };
const taken: SiteRow = { ...given, how: "taken" };
const undone: SiteRow = { ...given, how: "undone" };

test.each<[string, SiteRow[], typeof word | undefined, boolean]>([
  ["it was told, and has no row at all", [], word, true],
  ["it had given the writes away, and the other never heard of that", [given], word, true],
  ["it has undone its own, and the word is forgotten", [undone], undefined, true],
  ["it has the other's row", [undone, taken], word, false],
  ["it has taken them back by force", [undone, { ...back, how: "taken" }], word, false],
  ["it is deposed once more", [undone, taken, back], { epoch: 3, writer: "b" }, true],
])("decides whether a cluster must rejoin when %s", (_, rows, told, returns) => {
  expect(deposedBy(rows, ["a"], told) !== undefined).toBe(returns);
});

test("a forced promotion replaces the latest writer and is rejected for a past epoch", () => {
  expect(rowThatTakes([begun], ["b"], { epoch: 1 })).toEqual(taken);
  expect(rowThatTakes([begun, given], ["b"], { epoch: 1 })).toEqual(taken);
  expect(rowThatTakes([], ["a"], { epoch: 2, told: word })).toEqual({ ...back, how: "taken" });
  expect(rowThatTakes([], ["a"], { epoch: 1, told: word })).toMatch(/changed meanwhile/);
  expect(rowThatTakes([begun, given, back], ["b"], { epoch: 1 })).toMatch(/changed meanwhile/);
  expect(rowThatTakes([], ["b"], { epoch: 1 })).toMatch(/never followed/);
});

test("a second replica cluster sees who has replaced its source, until the source is the writer again", () => {
  const own: SiteRow = { epoch: 0, writer: "a", former: "c" };
  expect(successorOf([own], ["c"])).toBeUndefined();
  expect(successorOf([own, given], ["c"])).toBe("b");
  expect(successorOf([own, given, back], ["c"])).toBeUndefined();
});
