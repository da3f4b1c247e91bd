import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { beforeEach, expect, test, vi } from "vitest";
import { EMPTY_GTID_SET } from "../../../api/mysql/gtid";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { RelayLogFolder } from "./relayLogFolder";
import { replayBatches, type BinlogReplayOptions } from "./replay";
import { buildReplaySizeOptions } from "./sizing";

let folder = "";
beforeEach(() => void (folder = createTemporaryDirectory()));

/** Each segment is a batch of its own. */
const buildReplay = (segments: readonly Readable[]) =>
  ({
    plan: { gtids: EMPTY_GTID_SET, segments: segments.map((_, number) => ({ number, bytes: 1, gtids: "" })) },
    archive: { openSegment: ({ number }: { number: number }) => segments[number] },
    dependencies: { signal: new AbortController().signal },
    throttle: () => Promise.resolve(),
    batchBytes: 1,
  }) as unknown as BinlogReplayOptions;

test("downloads exactly one batch ahead of the one that is being applied", async () => {
  const expected = [["segment.0", "segment.1"], ["segment.1", "segment.2"], ["segment.2"]];
  const apply = async ([file]: readonly string[]): Promise<void> => {
    await vi.waitFor(() => expect(readdirSync(folder)).toEqual(expected[0]), 10_000);
    expect(file).toBe(expected.shift()?.[0]);
    rmSync(join(folder, file));
  };
  await replayBatches(
    { apply },
    new RelayLogFolder(folder),
    buildReplay(["a", "b", "c"].map((data) => Readable.from(data))),
  );
  expect(expected).toEqual([]);
});

test("a failed batch cancels the download of the next one", async () => {
  const endless = new PassThrough();
  const apply = () => Promise.reject(new Error("duplicate key"));
  await expect(
    replayBatches({ apply }, new RelayLogFolder(folder), buildReplay([Readable.from("a"), endless])),
  ).rejects.toThrow("duplicate key");
  expect(endless.destroyed).toBe(true);
});

test.each([
  [0, 64, "64M", "4", "400"],
  [2, 2, "768M", "4", "2048"],
  [16, 8, "7936M", "16", "16384"],
  [128, 64, "65280M", "32", "32000"],
])(
  "a replay with %d GiB and %d cores has a pool of %s, %s workers and %s open tables",
  (gib, cores, ...[pool, workers, tables]) => {
    expect(buildReplaySizeOptions(gib * 2 ** 30, cores)).toMatchObject({
      innodb_buffer_pool_size: pool,
      replica_parallel_workers: workers,
      table_open_cache: tables,
    });
  },
);
