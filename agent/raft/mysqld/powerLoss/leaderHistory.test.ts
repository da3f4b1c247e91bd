import { expect, test } from "vitest";
import { parseGtidSet } from "../../../../api/mysql/gtid";
import { compareWithLeaderHistory, type StreamRows } from "./leaderHistory";

const UUIDS: Readonly<Record<string, string>> = {
  a: "aaaaaaaa-0000-0000-0000-000000000000",
  b: "bbbbbbbb-0000-0000-0000-000000000000",
};
/** Expands "a1 b2-3" to GTIDs. */
const gtids = (text: string): string =>
  (text.match(/[ab][\d-]+/g) ?? []).map((one) => `${UUIDS[one.charAt(0)]}:${one.slice(1)}`).join();

/** A transaction changes rows unless it has the suffix S (statement) or X (XA). */
function listEvents(transaction: string): string[][] {
  const start = ["Gtid", `SET @@SESSION.GTID_NEXT= '${gtids(transaction)}'`];
  if (transaction.endsWith("S")) return [start, ["Query", "DROP TABLE IF EXISTS t"]];
  if (transaction.endsWith("X")) return [start, ["Query", "XA COMMIT X'78',X'',1"]];
  return [start, ["Query", "BEGIN"], ["Write_rows", ""], ["Xid", "COMMIT"]];
}

/** In `log`, a bar separates files. The numbers of the files that are read in full are added to `scanned`. */
function createLeader(log: string, purged = "", scanned: number[] = []): StreamRows {
  const files = log.split("|");
  return async function* (sql) {
    if (sql.includes("gtid_purged")) return yield { gtids: gtids(purged) };
    if (sql.endsWith("EVENTS LIMIT 1")) return yield { Log_name: "binlog.000001" };
    const number = Number(/binlog\.(\d{6})/.exec(sql)?.[1]);
    const file = files[number - 1];
    if (file === undefined) throw Object.assign(new Error("Could not find target log"), { errno: 1220 });
    const previous = gtids(files.slice(0, number - 1).join(" "));
    if (sql.endsWith("LIMIT 1, 1")) return yield { Info: previous };
    scanned.push(number);
    const events = [
      ["Previous_gtids", previous],
      ...(file.match(/\w+/g) ?? []).flatMap(listEvents),
      ["Rotate"],
    ];
    for (const [type, info] of events) yield { Event_type: type, Info: info };
  };
}

test.each([
  { name: "an exact prefix", log: "a1 a2 a3", has: "a1-2", adds: "" },
  { name: "a statement before its last transaction", log: "a1 a2S a3", has: "a1 a3", adds: "a2" },
  { name: "a statement after its last transaction", log: "a1 a2S a3", has: "a1", adds: "" },
  { name: "a former primary's last statement", log: "a1 a2S | | b1 b2", has: "a1 b1", adds: "a2" },
  { name: "GTIDs that are not in numerical order", log: "a3 b1S a1 a2S", has: "a1 a3", adds: "b1" },
  { name: "a cloned primary", log: "a6 | a7S a8", purged: "a1-5", has: "a1-6 a8", adds: "a7" },
  { name: "an XA transaction before a later commit", log: "a1X a2", has: "a1-2", adds: "" },
])("data is sound with $name", async ({ log, purged, has, adds }) => {
  const verdict = await compareWithLeaderHistory(createLeader(log, purged), parseGtidSet(gtids(has)));
  expect(verdict).toEqual({ isSound: true, unrecordedGtids: gtids(adds) });
});

test.each([
  { name: "missing rows", log: "a1 a2 | a3", has: "a1 a3", reason: "lacks transaction" },
  { name: "a missing XA COMMIT", log: "a1 a2X a3", has: "a1 a3", reason: "lacks transaction" },
  { name: "an XA phase at its end", log: "a1 a2X | a3", has: "a1-2", reason: "XA" },
  { name: "an errant transaction", log: "a1 a2S", has: "a1 b1", reason: "not in the primary's" },
  { name: "a gap in purged logs", log: "a4", purged: "a1-3", has: "a1 a3-4", reason: "no longer has" },
  {
    name: "a last transaction that is purged",
    log: "a4",
    purged: "a1-3",
    has: "a1-3",
    reason: "no longer has",
  },
])("data needs a clone with $name", async ({ log, purged, has, reason }) => {
  const verdict = await compareWithLeaderHistory(createLeader(log, purged), parseGtidSet(gtids(has)));
  expect(verdict).toEqual({ isSound: false, reason: expect.stringContaining(reason) });
});

test("only the file in which the data ends is read", async () => {
  const log = Array.from({ length: 200 }, (_, at) => `a${at + 1}`).join("|");
  const scanned: number[] = [];
  await compareWithLeaderHistory(createLeader(log, "", scanned), parseGtidSet(gtids("a1-137")));
  expect(scanned).toEqual([137]);
});
