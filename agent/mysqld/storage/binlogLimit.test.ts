import { expect, test } from "vitest";
import { countBinlogsFillingVolume, countExcessBinlogs, findBinlogConsumer } from "./binlogLimit";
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
