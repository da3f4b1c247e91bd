import { describe, expect, test } from "vitest";
import { parseGtidSet } from "../../api/mysql/gtid";
import { parseApplierError } from "./applierError";
import { parseSiteChannelState } from "./channel";
import { ReplicationProgress } from "./progress";

const UUID = "aaaaaaaa-0000-4000-8000-000000000001";
const upTo = (last: number) => ({ gtids: `${UUID}:1-${last}` });
const ERROR = { gtid: `${UUID}:6`, message: "it failed" };

/** A channel that was just reset, unless `columns` says otherwise. */
function channel(executed: number, columns = {}) {
  const row = {
    Channel_Name: "site",
    Replica_IO_Running: "Yes",
    Replica_SQL_Running: "Yes",
    Retrieved_Gtid_Set: "",
    Executed_Gtid_Set: upTo(executed).gtids,
    ...columns,
  };
  return parseSiteChannelState([row], undefined, 0)!;
}

function caughtUp(): ReplicationProgress {
  const progress = new ReplicationProgress(0);
  progress.recordSource(upTo(5), 0);
  expect(progress.assess(channel(5), undefined, 0)).toMatchObject({ isCaughtUp: true, lagMs: 0 });
  return progress;
}

describe("replication progress", () => {
  test("a new primary is not current before it has reached a GTID set of the source", () => {
    const progress = new ReplicationProgress(0);
    expect(progress.assess(channel(5), undefined, 0)).toMatchObject({ isCaughtUp: false, lagMs: undefined });
    progress.recordSource(upTo(6), 0);
    expect(progress.assess(channel(5), undefined, 1).isCaughtUp).toBe(false);
  });

  test("lag grows while an idle channel receives nothing of what the source commits", () => {
    const progress = caughtUp();
    for (let second = 1; second <= 1_000; second++) progress.recordSource(upTo(5 + second), second * 1_000);
    expect(progress.assess(channel(5), undefined, 1_001_000)).toMatchObject({
      isCaughtUp: false,
      lagMs: 1_000_000,
      missingGtids: parseGtidSet(`${UUID}:6-1005`),
    });
    expect(progress.assess(channel(1_005), undefined, 1_002_000).lagMs).toBe(0);
  });

  test("an applier error survives a reset of the channel and ends when its GTID is executed", () => {
    const progress = caughtUp();
    progress.assess(channel(5, { Replica_SQL_Running: "No" }), ERROR, 1);
    expect(progress.assess(channel(5), undefined, 2)).toMatchObject({
      isCaughtUp: false,
      problem: "it failed",
    });
    expect(progress.assess(channel(6), undefined, 3)).toMatchObject({ isCaughtUp: true, problem: undefined });
  });

  test.each([ERROR.gtid, undefined])("retries back off to one a minute (failed GTID: %s)", (gtid) => {
    const progress = caughtUp();
    const retries = Array.from({ length: 200 }, (_, second) => second).filter((second) => {
      progress.assess(channel(5, { Replica_SQL_Running: "No" }), { ...ERROR, gtid }, second * 1_000);
      return progress.takeRetry(second * 1_000);
    });
    expect(retries).toEqual([1, 3, 7, 15, 31, 63, 123, 183]);
  });

  test("a receiver error survives a reconnect and ends when a transaction arrives", () => {
    const progress = caughtUp();
    progress.assess(channel(5, { Replica_IO_Running: "No", Last_IO_Error: "purged" }), undefined, 1);
    progress.recordSource(upTo(9), 2);
    expect(progress.assess(channel(5), undefined, 3).problem).toBe("purged");
    expect(
      progress.assess(channel(5, { Retrieved_Gtid_Set: ERROR.gtid }), undefined, 4).problem,
    ).toBeUndefined();
  });

  test("an unreachable source is reported, but a single failed probe is not", () => {
    const progress = caughtUp();
    progress.recordSource({ error: "timed out" }, 5_000);
    expect(progress.assess(channel(5), undefined, 5_000).isCaughtUp).toBe(true);
    expect(progress.assess(channel(5), undefined, 15_000).problem).toContain("timed out");
  });

  test("a delayed replica is current within its delay", () => {
    const progress = new ReplicationProgress(0);
    progress.recordSource(upTo(9), 0);
    expect(progress.assess(channel(5, { SQL_Delay: 60 }), undefined, 60_000).isCaughtUp).toBe(true);
    expect(progress.assess(channel(5, { SQL_Delay: 60 }), undefined, 70_000).isCaughtUp).toBe(false);
  });

  test("only the channel counts when the link does not report the source's GTID set", () => {
    const progress = new ReplicationProgress(0);
    progress.recordSource(undefined, 0);
    expect(progress.assess(channel(5), undefined, 1)).toMatchObject({ isCaughtUp: true, lagMs: 0 });
  });
});

test.each([
  [
    1064,
    "Error 'Syntax near 'AS '*SECRET'' at line 1' on query. Query: 'GRANT ALL AS '*SECRET''",
    " in GRANT",
  ],
  [1062, "Could not execute Write_rows event on table a.t; Duplicate entry 'SECRET'", " on table a.t"],
  [1062, "Error 'Duplicate entry ' on table SECRET;'' on query. Query: 'alter table t'", " in ALTER TABLE"],
  [1146, "Error executing row event: 'Table 'a.t' doesn't exist'", ": Table 'a.t' doesn't exist"],
  [9999, "SECRET", ""],
])("applier error %i is described without values: %s", (errno, cause, description) => {
  const message = `Worker 1 failed executing transaction '${ERROR.gtid}' at source log x, end_log_pos 9; ${cause}`;
  expect(parseApplierError({}, { errno, message })).toEqual({
    gtid: ERROR.gtid,
    message: `transaction ${ERROR.gtid} failed with error ${errno}${description}`,
  });
});

test("the warning about a filtered XA transaction is an error only if the applier has stopped", () => {
  const parse = (running: string) =>
    parseApplierError({ Last_SQL_Errno: 3898, Replica_SQL_Running: running }, undefined);
  expect(parse("Yes")).toBeUndefined();
  expect(parse("No")?.message).toContain("3898");
});
