import { mkdtemp, rm, statfs, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { CDC_CONSUMER } from "../../../api/wire/memberStatus";
import type { MysqldServer } from "../server";
import {
  BinlogPurger,
  countBinlogsFillingVolume,
  countExcessBinlogs,
  findBinlogConsumer,
} from "./binlogLimit";
import { findOldestNeededFile } from "./externalReaders";

const UUID = "5e0c0000-0000-4000-8000-000000000001";
const buildFiles = (minutes: readonly number[]) =>
  minutes.map((age, at) => ({ name: `binlog.${at}`, bytes: 100, ageMs: age * 60_000 }));

test.each([
  { name: "nothing at the limit", minutes: [60, 60, 60], maxBytes: 300, count: 0 },
  { name: "only as much as necessary", minutes: [60, 60, 60], maxBytes: 299, count: 1 },
  { name: "everything but the current file", minutes: [60, 60, 60], maxBytes: 1, count: 2 },
  { name: "no file of the last ten minutes", minutes: [10, 9, 0], maxBytes: 1, count: 1 },
])("the size limit purges $name", ({ minutes, maxBytes, count }) => {
  expect(countExcessBinlogs(buildFiles(minutes), maxBytes)).toBe(count);
});

test.each([
  { name: "nothing while enough space is free", files: 10, freeBytes: 300, minFreeBytes: 300, count: 0 },
  { name: "only as much as necessary", files: 10, freeBytes: 199, minFreeBytes: 300, count: 2 },
  {
    name: "nothing if the logs are smaller than the free space",
    files: 10,
    freeBytes: 1_000,
    minFreeBytes: 5_000,
    count: 0,
  },
  {
    name: "until the logs are as small as the free space",
    files: 10,
    freeBytes: 0,
    minFreeBytes: 5_000,
    count: 5,
  },
  { name: "never the current file", files: 1, freeBytes: 0, minFreeBytes: 300, count: 0 },
])("a lack of space purges $name", ({ files, count, ...volume }) => {
  expect(countBinlogsFillingVolume(buildFiles(Array(files).fill(0)), volume)).toBe(count);
});

test.each([
  { name: "the archive has more", archived: `${UUID}:1-6`, consumer: undefined },
  { name: "the archive ends with it", archived: `${UUID}:1-5`, consumer: "the archive" },
  { name: "the archive lacks a transaction", archived: `${UUID}:1-3:5-9`, consumer: "the archive" },
  { name: "the archive's position is unknown", archived: "", consumer: "the archive" },
  { name: "a member has all of it", position: `${UUID}:1-5`, consumer: undefined },
  { name: "a member lacks only what is already purged", position: `${UUID}:2-5`, consumer: undefined },
  { name: "a member lacks a transaction", position: `${UUID}:1-4`, consumer: "shop-1" },
  { name: "a member's position is unknown", position: "", consumer: "shop-1" },
])("a file is needed by $consumer if $name", ({ archived, position = `${UUID}:1-9`, consumer }) => {
  const file = { before: `${UUID}:1-2`, after: `${UUID}:1-5` };
  expect(findBinlogConsumer(file, { archived, positions: { "shop-1": position } })).toBe(consumer);
});

test.each([
  { name: "the file before the oldest open one", open: [3, 4], mib: [128, 128, 128, 128, 1], needed: 2 },
  { name: "several files if they are small", open: [4], mib: [128, 128, 1, 1, 1], needed: 1 },
  { name: "every file if none is known to be open", open: [], mib: [128, 128, 1], needed: 0 },
])("a CDC client may need $name", ({ open, mib, needed }) => {
  const files = mib.map((size, at) => ({ name: `binlog.${at}`, bytes: size * 2 ** 20, ageMs: 0 }));
  expect(
    findOldestNeededFile(
      files,
      open.map((at) => `binlog.${at}`),
    ),
  ).toBe(`binlog.${needed}`);
});

test.each([
  { name: "keeps its logs at first", freeShare: 0.5, member: `${UUID}:1-9`, keptFor: CDC_CONSUMER, run: [] },
  {
    name: "is disconnected and loses its logs before the volume is full",
    freeShare: 0.2,
    member: `${UUID}:1-9`,
    keptFor: CDC_CONSUMER,
    run: ["KILL CONNECTION 7", "PURGE BINARY LOGS TO 'binlog.2'"],
  },
  {
    name: "is spared while a member needs the logs too",
    freeShare: 0.2,
    member: "",
    keptFor: "shop-1",
    run: [],
  },
])("a stalled CDC client $name", async ({ freeShare, member, keptFor, run }) => {
  const datadir = await mkdtemp(join(tmpdir(), "purge-"));
  onTestFinished(() => rm(datadir, { recursive: true }));
  // The threshold and the sparse files are scaled to the free space of the real file system.
  const { bavail, blocks, bsize } = await statfs(datadir);
  const usedPercent = 100 - (100 * bavail) / blocks / freeShare;
  const paths = [1, 2, 3, 4].map((number) => join(datadir, `binlog.${number}`));
  for (const path of paths) await writeFile(path, "").then(() => truncate(path, bavail * bsize));
  await writeFile(join(datadir, "binlog.index"), paths.map((path) => `${path}\n`).join(""));
  const statements: string[] = [];
  const query = async (sql: string) => {
    const number = /EVENTS IN 'binlog\.(\d)'/.exec(sql)?.[1];
    if (number === undefined) statements.push(sql);
    return [{ Event_type: "Previous_gtids", Info: `${UUID}:1-${number}` }];
  };
  let polls = 0;
  const server = {
    limits: { secretPollMs: 1 },
    session: () => ({ query }),
    options: {
      paths: { datadir },
      log: () => undefined,
      getLimits: () => ({ earlyPurge: { usedPercent } }),
      readConsumerPositions: async () => ({ members: { "shop-1": member }, readers: [""] }),
    },
  };
  onTestFinished(() => void (server.limits.secretPollMs = 3_600_000));
  const purger = new BinlogPurger(
    server as unknown as MysqldServer,
    () => (polls += 1) === 1,
    () => ({ isPrimary: true, readers: { ids: [7], gtids: "" } }),
  );
  await vi.waitFor(() => expect(polls).toBeGreaterThan(1), 5_000);
  expect([purger.keptFor, statements]).toEqual([keptFor, run]);
});
