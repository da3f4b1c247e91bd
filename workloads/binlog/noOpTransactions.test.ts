/** Tests which no-op transactions belong to a snapshot, using a binary log from mysqld 9.7.4. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { formatGtidSet, hasGtid, parseGtidSet, subtractGtidSet } from "../../api/mysql/gtid";
import { readBinlogTransactions } from "./transactions";
import { findGtidsBeforeLastBinlog, findNoOpTransactions } from "./noOpTransactions";

const SERVER = "d5ed638b-fe6f-11f1-9414-02fc00000001";
const OTHER = "11111111-1111-4111-8111-111111111111";
/**
 * The GTIDs that InnoDB had recorded after a crash, out of 23 transactions and two empty ones from another
 * server. The rest are DROP TABLE, USER and VIEW IF EXISTS, CREATE TABLE, DATABASE and USER IF NOT EXISTS,
 * FLUSH, ANALYZE, OPTIMIZE and a repeated GRANT.
 */
const RECORDED_BY_INNODB = "1-3:5:7:9:13-14:19:21-23";
const FILE = readFileSync(join(__dirname, "testdata/ineffective.000001"));

const own = (numbers: string) => parseGtidSet(`${SERVER}:${numbers}`);
const text = (set: ReturnType<typeof own>): string =>
  formatGtidSet(set).replace(SERVER, "own").replace(OTHER, "other");

/** Yields what the server would send to a reader that already has `known`. */
async function* streamExcept(known: ReturnType<typeof own>, size = 50): AsyncGenerator<Buffer> {
  for await (const { gtid, offset, endOffset } of readBinlogTransactions(Readable.from([FILE])))
    if (!hasGtid(known, gtid))
      for (let at = offset; at < endOffset; at += size)
        yield FILE.subarray(at, Math.min(endOffset, at + size));
}

describe("no-op transactions in a snapshot", () => {
  test.each([
    { held: RECORDED_BY_INNODB, end: "23", found: "other:1-2,own:4:6:8:10-12:15-18:20" },
    { held: "1-3:5:7:9", end: "9", found: "own:4:6:8" },
    { held: "1-3", end: "3", found: "" },
  ])("finds $found when InnoDB recorded $held", async ({ held, end, found }) => {
    for (const size of [1, 50, 10_000]) {
      const known = subtractGtidSet(own(held), own(end));
      expect(text(await findNoOpTransactions(own(end), streamExcept(known, size)))).toBe(found);
    }
  });

  test("rejects a snapshot that is missing a transaction with row changes", async () => {
    const known = own("1-3:7");
    await expect(findNoOpTransactions(own("9"), streamExcept(known))).rejects.toThrow(
      `the snapshot is missing transaction ${SERVER}:5,`,
    );
  });
});

describe("binary log file with a snapshot's last transaction", () => {
  /** Builds files numbered from 7, given the previous GTIDs of each. */
  const logs = (...before: readonly string[]) => ({
    firstFileNumber: 7,
    purgedGtids: own(before[0]),
    readPreviousGtids: (number: number) =>
      Promise.resolve(before[number - 7]).then((gtids) => gtids && own(gtids)),
  });
  const many = Array.from({ length: 1_000 }, (_, each) => `1-${10 * (each + 1)}`);

  test.each([
    { description: "is found when it is the only file", held: "1-3:5", all: logs("1-2"), before: "own:1-2" },
    {
      description: "is found between other files",
      held: "1-4:6-15",
      all: logs("1-10", "1-14", "1-20", "1-30"),
      before: "own:1-14",
    },
    {
      description: "is found when it is the newest file",
      held: "1-35",
      all: logs("1-10", "1-20", "1-30"),
      before: "own:1-30",
    },
    { description: "is found among 1,000 files", held: "1-7777", all: logs(...many), before: "own:1-7770" },
    {
      description: "is found on a restored server, whose files omit the restored GTIDs",
      held: "1-25",
      all: { ...logs("11", "11-20", "11-25"), purgedGtids: own("1-11") },
      before: "own:1-20",
    },
    { description: "is not needed right after a clone", held: "1-9", all: logs("1-9"), before: "own:1-9" },
  ])("$description", async ({ held, all, before }) => {
    expect(text(await findGtidsBeforeLastBinlog(all, own(held)))).toBe(before);
  });

  test("throws when the file has been purged", async () => {
    const search = findGtidsBeforeLastBinlog(logs("1-20"), own("1-3:5"));
    await expect(search).rejects.toThrow(`does not record the GTIDs ${SERVER}:4:6-20. Take another backup`);
  });
});
