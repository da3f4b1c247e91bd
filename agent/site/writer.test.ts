import { expect, test } from "vitest";
import { deposedBy, lastOf, mayWrite, rowThatGives, rowThatTakes, successorOf, type SiteRow } from "./writer";

const begun: SiteRow = { epoch: 0, writer: "a", former: "b" };
const given: SiteRow = { epoch: 1, writer: "b", former: "a" };
const back: SiteRow = { epoch: 2, writer: "a", former: "b" };

const cases: { name: string; rows: SiteRow[]; writers: string[]; others: string[] }[] = [
  { name: "without any rows", rows: [], writers: ["a", "b"], others: [] },
  { name: "after a replica cluster is created", rows: [begun], writers: ["a"], others: ["b"] },
  { name: "after a switchover", rows: [begun, given], writers: ["b"], others: ["a"] },
  { name: "after a failback", rows: [back, begun, given], writers: ["a"], others: ["b"] },
  { name: "after a restore from either cluster's backup", rows: [begun, given], writers: ["c"], others: [] },
  {
    name: "after a switchover to a third cluster",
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
  ["the controller reports a demotion and there are no rows", [], word, true],
  ["its switchover row never reached the other cluster", [given], word, true],
  ["it has rolled back and the demotion is no longer reported", [undone], undefined, true],
  ["it has applied the other cluster's promotion row", [undone, taken], word, false],
  ["it has since been promoted by force", [undone, { ...back, how: "taken" }], word, false],
  ["it was demoted again", [undone, taken, back], { epoch: 3, writer: "b" }, true],
])("decides whether a cluster must rejoin when %s", (_, rows, told, returns) => {
  expect(deposedBy(rows, ["a"], told) !== undefined).toBe(returns);
});

test("a forced promotion replaces the latest writer and is rejected for a past epoch", () => {
  expect(rowThatTakes([begun], ["b"], { epoch: 1 })).toEqual(taken);
  expect(rowThatTakes([begun, given], ["b"], { epoch: 1 })).toEqual(taken);
  expect(rowThatTakes([], ["a"], { epoch: 2, told: word })).toEqual({ ...back, how: "taken" });
  expect(rowThatTakes([], ["a"], { epoch: 1, told: word })).toMatch(/another promotion has taken place/);
  expect(rowThatTakes([begun, given, back], ["b"], { epoch: 1 })).toMatch(
    /another promotion has taken place/,
  );
  expect(rowThatTakes([], ["b"], { epoch: 1 })).toMatch(/never replicated/);
});

test("a second replica cluster sees who has replaced its source, until the source is the writer again", () => {
  const own: SiteRow = { epoch: 0, writer: "a", former: "c" };
  expect(successorOf([own], ["c"])).toBeUndefined();
  expect(successorOf([own, given], ["c"])).toBe("b");
  expect(successorOf([own, given, back], ["c"])).toBeUndefined();
});
