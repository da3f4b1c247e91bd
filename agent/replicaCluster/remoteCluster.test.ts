/** How a leader interprets the primary of a MySQL cluster in another Kubernetes cluster. */
import { expect, test } from "vitest";
import { detectForcedDemotion } from "../../api/wire/site";
import { buildRemoteSiteResponse } from "./remoteCluster";

const [A, B] = ["aaaaaaaa-0000-4000-8000-000000000001", "bbbbbbbb-0000-4000-8000-000000000002"];
const row = (epoch: number, writer: string, how = "given", gtids = "") => ({
  epoch: String(epoch),
  writer,
  former: writer === A ? B : A,
  how,
  gtids,
});
/** Returns cluster A's view of cluster B. */
const read = (rows: ReturnType<typeof row>[], more = {}) =>
  buildRemoteSiteResponse(
    { gtids: `${A}:1-7`, purged: "", rows, asks: [], isReadOnly: false, ...more },
    `${A}:1-9`,
    { localIds: [A], remoteId: B },
  );

test.each([
  ["follows", [row(0, A)], true],
  ["closed", [row(0, A), row(1, B)], true],
  ["writes", [row(0, A), row(1, B)], false],
  ["writes", [], false],
  ["returns", [row(1, B), row(2, A, "undone")], true],
  ["follows", [row(1, B), row(2, A, "undone"), row(2, A, "taken")], true],
])("derives the remote cluster's phase %s from its rows", (phase, rows, isReadOnly) => {
  expect(read(rows, { isReadOnly })).toMatchObject({ status: { phase }, missing: 2 });
});

test("accepts a promotion request only from the cluster that the spec names", () => {
  expect(read([row(0, A)], { asks: ["another"] }).asks).toBe(false);
  expect(read([row(0, A)], { asks: ["its new id", B] }).asks).toBe(true);
});

test("skips a remote cluster's rolled-back GTIDs first, and none once it replicates again", () => {
  const undone = row(2, A, "undone", `${B}:5`);
  expect(read([undone]).toNote).toEqual([`${B}:5`, `${A}:1-7`]);
  expect(read([undone, row(2, A, "taken")]).toNote).toBeUndefined();
  expect(read([undone, row(3, B)]).toNote).toBeUndefined();
});

test("only a forced promotion in a later epoch demotes the writer", () => {
  const findDemotion = (rows: ReturnType<typeof row>[], epoch: number) =>
    detectForcedDemotion(read(rows).status, { clusterIds: [A], epoch });
  expect(findDemotion([row(1, B, "taken")], 0)).toEqual({ epoch: 1, writer: B });
  expect(findDemotion([row(1, B, "taken")], 2)).toBeUndefined();
  expect(findDemotion([row(1, B, "taken"), row(2, A)], 0)).toBeUndefined();
  expect(findDemotion([row(1, A, "taken")], 0)).toBeUndefined();
  expect(findDemotion([row(1, B)], 0)).toBeUndefined();
});
