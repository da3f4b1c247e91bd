/** Tests the parts of a replay that need no mysqld: transaction headers and timestamps. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { formatGtidSet } from "../../../api/mysql/gtid";
import { formatCommitTime } from "../../binlog/spool";
import { collectItems, splitIntoChunks } from "../../../test/kit/streams";
import { parseTimestampMicros } from "../../binlog/timestamp";
import {
  scanBinlogSegment,
  readBinlogTransactions,
  type BinlogTransactionExtent,
} from "../../binlog/transactions";

const SERVER = "03e720b1-e5ba-11f1-ab5e-02fc00000001";
/** Written by mysqld 9.7.4. */
const FILE = readFileSync(join(__dirname, "../../../agent/binlog/testdata/tagged.000001"));

const readAll = (size: number) => collectItems(readBinlogTransactions(splitIntoChunks(FILE, size)));

describe("segment scanning", () => {
  test("finds tagged and untagged transactions however the stream is split", async () => {
    const whole = await readAll(FILE.length);
    expect(
      whole.map(({ gtid, offset, endOffset }) => [gtid.replace(SERVER, "own"), offset, endOffset]),
    ).toEqual([
      ["own:1", 158, 334],
      ["own:2", 334, 528],
      ["own:3", 528, 793],
      ["own:foo:1", 793, 1_058],
      ["aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:7", 1_058, expect.any(Number)],
    ]);
    for (const size of [1, 7, 100]) expect(await readAll(size)).toEqual(whole);
  });

  test("stops at the first transaction beyond the target", async () => {
    const [first, second, third] = await readAll(FILE.length);
    const scan = (until?: BinlogTransactionExtent) =>
      scanBinlogSegment(splitIntoChunks(FILE, 64), ({ gtid }) => gtid === until?.gtid).then(
        ({ gtids, ...more }) => ({ gtids: formatGtidSet(gtids).replace(SERVER, "own"), ...more }),
      );
    expect(await scan(third)).toEqual({
      gtids: "own:1-2",
      stopOffset: 528,
      lastCommit: second?.committedMicros,
    });
    expect(await scan(first)).toEqual({ gtids: "", stopOffset: 158 });
    expect((await scan()).stopOffset).toBeUndefined();
  });

  test("rejects data that is not a binary log", async () => {
    await expect(scanBinlogSegment(splitIntoChunks(Buffer.from("no log"), 4), () => false)).rejects.toThrow(
      /not a binary log/,
    );
  });
});

test.each([
  ["2026-11-13T02:30:00Z", "2026-11-13T02:30:00.000000Z"],
  ["2026-11-13T02:30:00.1234567+02:00", "2026-11-13T00:30:00.123456Z"],
  ["2026-11-13T02:30Z", "2026-11-13T02:30:00.000000Z"],
  ["2026-11-13t02:30:59.5z", "2026-11-13T02:30:59.500000Z"],
])("parses the timestamp %s", (text, is) => expect(formatCommitTime(parseTimestampMicros(text))).toBe(is));

test.each(["2026-11-13T02:30:00", "2026-13-13T02:30:00Z", "yesterday"])(
  "rejects %s as a timestamp",
  (text) => {
    expect(() => parseTimestampMicros(text)).toThrow(
      /is not a valid timestamp with a time zone\. Use the form/,
    );
  },
);

test.each(["3026-11-21T00:00:00Z", "0001-11-21T00:00:00Z"])(
  "rejects %s, which cannot be represented in microseconds",
  (text) => expect(() => parseTimestampMicros(text)).toThrow("is out of range. Use a year from 1685 to 2254"),
);
