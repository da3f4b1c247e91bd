import { expect, test } from "vitest";
import { getOperationMessages } from "../../test/samples/webhookOperations";

const gtid = "aaaaaaaa-0000-4000-8000-000000000001:7";
const MIGRATING = { spec: { replicaOf: { endpoints: [{ host: "db" }], secretName: "db" } } };

test.each([
  [["ALTER TABLE a.t ADD n CHAR(1) DEFAULT ';';"], "plan: replace all of transaction"],
  [["DELETE FROM a.t", "INSERT INTO a.t VALUES (1)"], "plan: replace"],
  [["CREATE DEFINER=app PROCEDURE a.p() BEGIN DO 1; DO 2; END"], "plan: replace"],
  [["SET GLOBAL read_only=OFF"], "spec.skip.replaceWith[0]: is not a supported replacement"],
  [["DELETE FROM a.t", "DELETE FROM porpoise.site"], "[1]: must name an application database"],
  [["DROP TABLE t"], "must name an application database"],
  [["DROP TABLE a.t; DROP TABLE a.u"], "contains several statements"],
  [["DELETE FROM a.t", "DROP TABLE a.u"], "[1]: is DDL"],
  [["CREATE VIEW a.v AS SELECT 1"], "Add a DEFINER clause"],
  [["CREATE DEFINER=CURRENT_USER() VIEW a.v AS SELECT 1"], "Add a DEFINER clause"],
])("answers the replacement %j with: %s", async (replaceWith, expected) => {
  expect(await getOperationMessages({ type: "skip", skip: { gtid, replaceWith } }, MIGRATING)).toEqual([
    expect.stringContaining(expected),
  ]);
});

test("rejects a range of GTIDs, and a cluster that is not migrating", async () => {
  expect(await getOperationMessages({ type: "skip", skip: { gtid: `${gtid}-9` } }, MIGRATING)).toEqual([
    expect.stringContaining("must be a single GTID"),
  ]);
  expect(await getOperationMessages({ type: "skip", skip: { gtid } }, { spec: {} })).toEqual([
    expect.stringContaining("does not replicate from an external server"),
  ]);
});
