import { expect, test } from "vitest";
import {
  findPendingSiteDemotion,
  isWriterCluster,
  buildSiteSwitchoverRow,
  buildForcedPromotionRow,
  findReplacementWriterCluster,
  type WriterHistoryRow,
} from "./writer";
import { findLatestSiteRow } from "../mysqld/siteRows";

const begun: WriterHistoryRow = { epoch: 0, writer: "a", former: "b" };
const given: WriterHistoryRow = { epoch: 1, writer: "b", former: "a" };
const back: WriterHistoryRow = { epoch: 2, writer: "a", former: "b" };

const cases: { name: string; rows: WriterHistoryRow[]; writers: string[]; others: string[] }[] = [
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
  for (const id of writers) expect(isWriterCluster(rows, [id])).toBe(true);
  for (const id of others) expect(isWriterCluster(rows, [id])).toBe(false);
});

test("a cluster keeps its role after a recovery gives it a new ID", () => {
  expect(isWriterCluster([given], ["a2", "a"])).toBe(false);
  expect(isWriterCluster([given], ["b2", "b"])).toBe(true);
});

test("a switchover row has a higher epoch than all earlier rows", () => {
  expect(buildSiteSwitchoverRow([begun, given], "b", "a")).toEqual(back);
  expect(findLatestSiteRow([begun, given], ["a"])).toEqual(given);
});

const demotion = { epoch: 1, writer: "b" };
const taken: WriterHistoryRow = { ...given, how: "taken" };
const undone: WriterHistoryRow = { ...given, how: "undone" };

test.each<[string, WriterHistoryRow[], typeof demotion | undefined, boolean]>([
  ["the controller reports a demotion and there are no rows", [], demotion, true],
  ["its switchover row never reached the other cluster", [given], demotion, true],
  ["it has rolled back and the demotion is no longer reported", [undone], undefined, true],
  ["it has applied the other cluster's promotion row", [undone, taken], demotion, false],
  ["it has since been promoted by force", [undone, { ...back, how: "taken" }], demotion, false],
  ["it was demoted again", [undone, taken, back], { epoch: 3, writer: "b" }, true],
])("decides whether a cluster must rejoin when %s", (_, rows, demotionNotice, returns) => {
  expect(findPendingSiteDemotion(rows, ["a"], demotionNotice) !== undefined).toBe(returns);
});

test("a forced promotion replaces the latest writer and is rejected for a past epoch", () => {
  expect(buildForcedPromotionRow([begun], ["b"], { epoch: 1 })).toEqual(taken);
  expect(buildForcedPromotionRow([begun, given], ["b"], { epoch: 1 })).toEqual(taken);
  expect(buildForcedPromotionRow([], ["a"], { epoch: 2, demotionNotice: demotion })).toEqual({
    ...back,
    how: "taken",
  });
  expect(buildForcedPromotionRow([], ["a"], { epoch: 1, demotionNotice: demotion })).toMatch(
    /another promotion has taken place/,
  );
  expect(buildForcedPromotionRow([begun, given, back], ["b"], { epoch: 1 })).toMatch(
    /another promotion has taken place/,
  );
  expect(buildForcedPromotionRow([], ["b"], { epoch: 1 })).toMatch(/never replicated/);
});

test("a second replica cluster sees who has replaced its source, until the source is the writer again", () => {
  const own: WriterHistoryRow = { epoch: 0, writer: "a", former: "c" };
  expect(findReplacementWriterCluster([own], ["c"])).toBeUndefined();
  expect(findReplacementWriterCluster([own, given], ["c"])).toBe("b");
  expect(findReplacementWriterCluster([own, given, back], ["c"])).toBeUndefined();
});
