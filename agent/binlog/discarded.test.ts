/** Discarded transactions are located in a member's logs, saved within size limits, and reported. */
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import {
  buildSampleBinlog,
  buildSampleGtidEvent,
  writeSampleBinlogs,
  type SampleBinlogSpec,
} from "../../test/samples/binlog";
import { isDiscardFullySaved, saveDiscardedTransactions, checkDiscardSpace } from "./discarded";
import { readGtidsFromLogs, locateTransactions } from "./locate";

const A = "aaaaaaaa-0000-0000-0000-000000000001";
const B = "bbbbbbbb-0000-0000-0000-000000000002";

let directory: string;
beforeEach(() => void (directory = createTemporaryDirectory()));

const logs = (...files: (SampleBinlogSpec | Buffer)[]): Promise<string> =>
  writeSampleBinlogs(directory, files);
const sampleLogs: SampleBinlogSpec[] = [
  { gtids: [`${A}:1`] },
  { previousGtids: `${A}:1`, gtids: [`${A}:2`, `${A}:3`, `${B}:1`, `${A}:4`] },
  { previousGtids: `${A}:1-4,${B}:1`, gtids: [] },
  { previousGtids: `${A}:1-4,${B}:1`, gtids: [`${A}:5`, `${B}:2`] },
];

describe("locating transactions", () => {
  const filesOf = async (index: string, wanted: string): Promise<(string | undefined)[]> =>
    (await locateTransactions(index, parseGtidSet(wanted))).ranges.map(({ file }) => file.split(".").at(-1));

  test("merges adjacent transactions into one range and returns the ranges oldest first", async () => {
    const index = await logs(...sampleLogs);
    expect(await filesOf(index, `${A}:2-5`)).toEqual(["000002", "000002", "000004"]);
    expect(await filesOf(index, `${B}:2`)).toEqual(["000004"]);
    expect((await locateTransactions(index, parseGtidSet(`${A}:2-5`))).missingCount).toBe(0);
  });

  test("reads no file older than the oldest requested transaction", async () => {
    const index = await logs(Buffer.from("not read"), ...sampleLogs.slice(1));
    const found = await locateTransactions(index, parseGtidSet(`${A}:4-5`));
    expect(found).toMatchObject({ missingCount: 0, problems: [] });
  });

  test("returns the readable part of a corrupt file and reports what is missing", async () => {
    const whole = buildSampleBinlog({ gtids: [`${A}:1`, `${A}:2`] });
    const index = await logs(Buffer.concat([whole, Buffer.alloc(4096)]), sampleLogs[1] ?? { gtids: [] });
    const { ranges, missingCount, problems } = await locateTransactions(
      index,
      parseGtidSet(`${A}:1:3,${A}:9`),
    );
    expect(ranges.map(({ to }) => to)).toEqual([expect.any(Number), expect.any(Number)]);
    expect(missingCount).toBe(1);
    expect(problems).toEqual([expect.stringMatching(/corrupt at offset \d+: invalid event header/)]);
  });

  test("finds nothing when the member has no relay logs", async () => {
    const index = join(directory, "relay.index");
    const found = await locateTransactions(index, parseGtidSet(`${A}:1`));
    expect(found).toEqual({ ranges: [], missingCount: 1, problems: [] });
  });
});

describe("reading the GTIDs of a server that cannot start", () => {
  const held = async (...files: (SampleBinlogSpec | Buffer)[]): Promise<object> => {
    const { gtids, problem } = await readGtidsFromLogs(await logs(...files));
    return { gtids: formatGtidSet(gtids), problem };
  };
  const old: SampleBinlogSpec = { gtids: [`${A}:1`, `${A}:2`] };
  const next: SampleBinlogSpec = { previousGtids: `${A}:1-2`, gtids: [`${B}:1`] };

  test("combines the newest log's transactions with its previous GTIDs", async () => {
    expect(await held(old, next)).toEqual({ gtids: `${A}:1-2,${B}:1`, problem: undefined });
    expect(await held()).toEqual({ gtids: "", problem: undefined });
  });

  test("skips a log whose first events are incomplete", async () => {
    const partialHeader = buildSampleBinlog({ gtids: [] }).subarray(0, 100);
    expect(await held(old, partialHeader)).toEqual({ gtids: `${A}:1-2`, problem: undefined });
    expect(await held(old, Buffer.alloc(0))).toEqual({ gtids: `${A}:1-2`, problem: undefined });
  });

  test("reads a corrupt log up to the corruption and skips an unreadable log", async () => {
    const damaged = Buffer.concat([buildSampleBinlog(next), Buffer.alloc(100)]);
    const problem = (pattern: RegExp): unknown => expect.stringMatching(pattern);
    expect(await held(old, damaged)).toEqual({ gtids: `${A}:1-2,${B}:1`, problem: problem(/corrupt/) });
    expect(await held(old, Buffer.alloc(100))).toEqual({ gtids: `${A}:1-2`, problem: problem(/not a/) });
  });
});

describe("saving discarded transactions", () => {
  const destination = (at = 0) => ({
    directory: join(directory, "discarded"),
    serverUuid: A,
    discardedAt: new Date(at),
  });
  const name = `1970-01-01T00-00-00-000Z-${A}`;
  const save = async (gtids: string, incompleteReason?: string) => {
    const { ranges } = await locateTransactions(await logs(...sampleLogs), parseGtidSet(gtids));
    return saveDiscardedTransactions({ gtids, incompleteReason, ranges }, destination());
  };

  test("saves only the requested transactions, after the format description of each file", async () => {
    const outcome = await save(`${A}:2:5`);
    expect(outcome).toMatchObject({ gtids: `${A}:2:5`, kept: `kept in discarded/${name}.binlog` });
    const saved = await readFile(join(directory, "discarded", `${name}.binlog`));
    const head = buildSampleBinlog({ gtids: [] }).subarray(0, 4 + 19 + 99 + 4);
    expect(saved.subarray(0, head.length)).toEqual(head);
    expect(saved.indexOf(head.subarray(4), head.length)).toBeGreaterThan(
      saved.indexOf(buildSampleGtidEvent(`${A}:2`)),
    );
    for (const [gtid, isPresent] of [
      [`${A}:2`, true],
      [`${A}:3`, false],
      [`${A}:5`, true],
    ] as const)
      expect(saved.includes(buildSampleGtidEvent(gtid))).toBe(isPresent);
  });

  test("reuses the record of an earlier attempt even if the logs have changed", async () => {
    const first = await save(`${A}:2-4`);
    expect(await saveDiscardedTransactions({ gtids: `${A}:4`, ranges: [] }, destination(1000))).toEqual(
      first,
    );
    expect(await readdir(join(directory, "discarded"))).toHaveLength(2);
  });

  test("saves a partial copy, or only a record, when transactions are missing", async () => {
    const part = await save(`${A}:5`, "1 of 2 not found, x is encrypted");
    expect(isDiscardFullySaved(part)).toBe(false);
    expect(isDiscardFullySaved({ kept: `kept in discarded/${name}.binlog` })).toBe(true);
    expect(part.kept).toBe(`kept in part in discarded/${name}.binlog: 1 of 2 not found, x is encrypted`);
    const none = await saveDiscardedTransactions(
      { gtids: `${B}:7`, ranges: [], incompleteReason: "no log has them" },
      destination(1000),
    );
    expect(none.kept).toBe("not kept: no log has them");
    const notes = (await readdir(join(directory, "discarded"))).filter((name) => name.endsWith(".json"));
    const last = await readFile(join(directory, "discarded", notes.sort().at(-1) ?? ""), "utf8");
    expect(JSON.parse(last)).toMatchObject({ gtids: `${B}:7`, kept: none.kept, from: [] });
  });

  test("reports a write failure without rejecting, so that the member can rejoin", async () => {
    await writeFile(join(directory, "discarded"), "in the way");
    expect((await save(`${A}:5`)).kept).toMatch(/^not kept: E/);
  });

  test("ignores records that are incomplete or from an older release", async () => {
    await mkdir(join(directory, "discarded"));
    await writeFile(join(directory, "discarded", "a.json"), '{"gtids": "');
    await writeFile(join(directory, "discarded", "b.json"), JSON.stringify({ gtids: `${A}:5` }));
    expect((await save(`${A}:5`)).kept).toMatch(/^kept in/);
  });

  const MIB = 1024 ** 2;
  test.each([
    {
      name: "a small tail",
      room: { neededBytes: 9_000, usedBytes: 0, freeBytes: 900 * MIB },
      problem: undefined,
    },
    {
      name: "a copy that exceeds the directory limit",
      room: { neededBytes: 600 * MIB, usedBytes: 500 * MIB, freeBytes: 9_000 * MIB },
      problem: "the transactions need 600 MiB, but discarded/ already uses 500 MiB of its 1024 MiB limit",
    },
    {
      name: "a copy that needs more than half of the free space",
      room: { neededBytes: 600 * MIB, usedBytes: 0, freeBytes: 1_000 * MIB },
      problem: "the transactions need 600 MiB, more than half of the 1000 MiB free on the volume",
    },
  ])("checks the space for $name", ({ room, problem }) => {
    expect(checkDiscardSpace(room)).toBe(problem);
  });
});
