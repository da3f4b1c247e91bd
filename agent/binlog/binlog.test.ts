/**
 * These tests read files written by mysqld 9.7.4 (testdata/), and synthetic files for cases that a server
 * cannot produce on demand.
 */
import { copyFile, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { parseGtidSet } from "../../api/mysql/gtid";
import {
  buildSampleBinlog,
  encodeUuidBytes,
  writeSampleBinlogs,
  type SampleBinlogSpec,
} from "../../test/samples/binlog";
import { truncateBinlogTail } from "./truncateTail";
import { scanBinlogFile, type BinlogTransaction } from "./scan";
import { findErrantTail } from "./tail";

const A = "aaaaaaaa-0000-0000-0000-000000000001";
const B = "bbbbbbbb-0000-0000-0000-000000000002";
const SERVER = "03e720b1-e5ba-11f1-ab5e-02fc00000001";
const getFixturePath = (number: number): string => join(__dirname, "testdata", `tagged.00000${number}`);

let directory: string;
beforeEach(() => void (directory = createTemporaryDirectory()));

async function readTransactions(path: string): Promise<BinlogTransaction[]> {
  const all: BinlogTransaction[] = [];
  await scanBinlogFile(path, (transaction) => all.push(transaction) > 0);
  return all;
}

test("reads untagged, tagged and foreign GTIDs with their offsets from a real binary log", async () => {
  expect(await readTransactions(getFixturePath(1))).toEqual([
    { offset: 158, gtid: `${SERVER}:1` },
    { offset: 334, gtid: `${SERVER}:2` },
    { offset: 528, gtid: `${SERVER}:3` },
    { offset: 793, gtid: `${SERVER}:foo:1` },
    { offset: 1058, gtid: "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:7" },
  ]);
});

test("reads a tagged PREVIOUS_GTIDS event from a real binary log", async () => {
  const { previousGtids } = await scanBinlogFile(getFixturePath(2), () => true);
  expect(previousGtids).toEqual(parseGtidSet(`${SERVER}:1-3:foo:1,aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:7`));
});

// The following tests use synthetic files.

const logs = (...files: (SampleBinlogSpec | Buffer)[]): Promise<string> =>
  writeSampleBinlogs(directory, files);

test("finds no tail when the primary has every transaction", async () => {
  const index = await logs({ previousGtids: `${A}:1-4`, gtids: [`${A}:5`, `${A}:6`] });
  expect(await findErrantTail(index, parseGtidSet(`${A}:1-9`))).toEqual({ kind: "none" });
});

test("truncates at the first transaction that the primary does not have", async () => {
  const gtids = [`${A}:1`, `${A}:2`, `${A}:3`, `${B}:7`];
  const index = await logs({ gtids: [] }, { gtids });
  const tail = await findErrantTail(index, parseGtidSet(`${A}:1-2`));
  expect(tail).toMatchObject({
    kind: "truncate",
    errantGtids: `${A}:3,${B}:7`,
    file: join(directory, "binlog.000002"),
  });
  if (tail.kind !== "truncate") throw new Error("expected a tail that can be truncated");
  expect((await readTransactions(tail.file)).find(({ offset }) => offset === tail.offset)?.gtid).toBe(
    `${A}:3`,
  );
});

const impossibleCases: {
  name: string;
  files: (SampleBinlogSpec | Buffer)[];
  primary: string;
  reason: RegExp;
  errant: string;
}[] = [
  {
    name: "an earlier file contains an errant transaction",
    files: [{ gtids: [`${A}:1`, `${A}:2`] }, { previousGtids: `${A}:1-2`, gtids: [`${A}:3`] }],
    primary: `${A}:1`,
    reason: /earlier binary log/,
    errant: `${A}:2-3`,
  },
  {
    name: "a transaction to keep follows an errant one",
    files: [{ gtids: [`${A}:1`, `${A}:2`, `${B}:1`] }],
    primary: `${A}:1,${B}:1`,
    reason: /followed by/,
    errant: `${A}:2`,
  },
  {
    name: "the file is encrypted",
    files: [Buffer.from("fd62696e00", "hex")],
    primary: "",
    reason: /encrypted/,
    errant: "",
  },
  {
    name: "the file is not a binary log",
    files: [Buffer.from("hello world")],
    primary: "",
    reason: /not a binary log/,
    errant: "",
  },
  {
    name: "the file's first events are incomplete",
    files: [buildSampleBinlog({ gtids: [] }).subarray(0, 100)],
    primary: "",
    reason: /PREVIOUS/,
    errant: "",
  },
];
test.each(impossibleCases)("does not truncate when $name", async ({ files, primary, reason, errant }) => {
  const tail = await findErrantTail(await logs(...files), parseGtidSet(primary));
  expect(tail).toMatchObject({ kind: "impossible", errantGtids: errant });
  expect(tail.kind === "impossible" && tail.reason).toMatch(reason);
});

test("does not count an incomplete last event as a transaction", async () => {
  const whole = buildSampleBinlog({ gtids: [`${A}:1`, `${A}:2`] });
  const torn = whole.subarray(0, whole.length - (19 + 50 + 4) - 10); // The file ends inside the GTID event of A:2.
  expect(await findErrantTail(await logs(torn), parseGtidSet(`${A}:1`))).toEqual({ kind: "none" });
});

test("saves the tail as a readable log with a record of its GTIDs, then truncates", async () => {
  const index = await logs({ gtids: [`${A}:1`, `${A}:2`, `${A}:3`] });
  const tail = await findErrantTail(index, parseGtidSet(`${A}:1`));
  if (tail.kind !== "truncate") throw new Error("expected a tail that can be truncated");
  const discarded = join(directory, "discarded");
  const kept = await truncateBinlogTail(tail, {
    directory: discarded,
    serverUuid: A,
    discardedAt: new Date(0),
  });

  expect((await stat(tail.file)).size).toBe(tail.offset);
  expect((await readTransactions(tail.file)).map(({ gtid }) => gtid)).toEqual([`${A}:1`]);
  expect(await findErrantTail(index, parseGtidSet(`${A}:1`))).toEqual({ kind: "none" });
  const name = `1970-01-01T00-00-00-000Z-${A}`;
  expect(kept).toBe(`kept in discarded/${name}.binlog`);
  expect((await readdir(discarded)).sort()).toEqual([`${name}.binlog`, `${name}.json`]);
  expect(JSON.parse(await readFile(join(discarded, `${name}.json`), "utf8"))).toMatchObject({
    gtids: `${A}:2-3`,
  });
  const saved = await readFile(join(discarded, `${name}.binlog`));
  expect(saved.subarray(0, 5)).toEqual(buildSampleBinlog({ gtids: [] }).subarray(0, 5));
  expect(saved.includes(encodeUuidBytes(A))).toBe(true);
});

test("truncates a real binary log at a tagged transaction", async () => {
  await copyFile(getFixturePath(1), join(directory, "binlog.000001"));
  const index = join(directory, "binlog.index");
  await writeFile(index, "./binlog.000001\n");
  const tail = await findErrantTail(index, parseGtidSet(`${SERVER}:1-3`));
  expect(tail).toMatchObject({
    kind: "truncate",
    offset: 793,
    errantGtids: `${SERVER}:foo:1,aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:7`,
  });
});

test("scans a 200 MB file in bounded memory", { timeout: 30_000 }, async () => {
  const gtids = Array.from({ length: 40 }, (_, at) => `${A}:${at + 1}`);
  const index = await logs({ gtids, payloadBytes: 5_000_000 });
  const before = process.memoryUsage().rss;
  expect(await findErrantTail(index, parseGtidSet(`${A}:1-39`))).toMatchObject({
    kind: "truncate",
    errantGtids: `${A}:40`,
  });
  expect(process.memoryUsage().rss - before).toBeLessThan(50_000_000);
});
