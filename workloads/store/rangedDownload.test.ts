import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { openBackupStore } from "./open";
import { DOWNLOAD_RANGE_BYTES, downloadRanges } from "./rangedDownload";
import { DEFAULT_STORE_LIMITS } from "./requests";

test("reads a bounded number of ranges ahead, and reports a failed range in its turn", async () => {
  const requested: number[] = [];
  async function* readRange(start: number): AsyncGenerator<Buffer> {
    const index = start / DOWNLOAD_RANGE_BYTES;
    requested.push(index);
    if (index === 2) throw new Error("connection refused");
    yield Buffer.of(index);
  }
  const download = downloadRanges(readRange, { bytes: 100 * DOWNLOAD_RANGE_BYTES, concurrency: 3 });
  expect((await download.next()).value).toEqual(Buffer.of(0));
  expect(requested).toEqual([0, 1, 2]);
  expect((await download.next()).value).toEqual(Buffer.of(1));
  await expect(download.next()).rejects.toThrow("connection refused");
});

test.each([0, DOWNLOAD_RANGE_BYTES, 2 * DOWNLOAD_RANGE_BYTES, 2 * DOWNLOAD_RANGE_BYTES + 1])(
  "a concurrent download of %d bytes returns the object unchanged",
  async (bytes) => {
    const path = createTemporaryDirectory();
    const content = randomBytes(bytes);
    writeFileSync(join(path, "object"), content);
    const store = await openBackupStore(
      { kind: "directory", path },
      { ...DEFAULT_STORE_LIMITS, downloadConcurrency: 2 },
    );
    expect((await buffer(await store.get("object"))).equals(content)).toBe(true);
  },
);
