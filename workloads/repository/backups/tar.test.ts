import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { BLOCK_BYTES } from "./blockPool";
import { createDataFileReader, packDataDirectory } from "./tar";

const CHUNK = Buffer.alloc(2 ** 20);
const ENTRIES = [{ name: "orders.ibd", bytes: 8 * CHUNK.length, isDirectory: false }];

// Vitest fails the run if the error also escapes as an uncaught exception, which would end a Job without a result.
test("an upload that fails in the middle of a file only rejects the stream", async () => {
  const stream = packDataDirectory(ENTRIES, async function* () {
    for (let count = 0; count < 8; count += 1) yield CHUNK;
  });
  await stream.next();
  await expect(stream.throw(new Error("the store is full"))).rejects.toThrow("the store is full");
  await setImmediate();
});

test("a read that fails in the middle of a file only rejects the stream", async () => {
  const stream = packDataDirectory(ENTRIES, async function* () {
    yield CHUNK;
    throw new Error("the disk is broken");
  });
  await expect(Array.fromAsync(stream)).rejects.toThrow("the disk is broken");
  await setImmediate();
});

test.each([BLOCK_BYTES - 1, BLOCK_BYTES, 2 * BLOCK_BYTES + 1])(
  "reads a file of %d bytes, and rejects it if it has shrunk",
  async (bytes) => {
    const [directory, content] = [createTemporaryDirectory(), randomBytes(bytes)];
    const read = () =>
      Array.fromAsync(createDataFileReader(directory)({ name: "a.ibd", bytes, isDirectory: false }));
    writeFileSync(join(directory, "a.ibd"), content);
    expect(Buffer.concat(await read()).equals(content)).toBe(true);
    writeFileSync(join(directory, "a.ibd"), content.subarray(2));
    await expect(read()).rejects.toThrow("the size of a.ibd changed");
  },
);
