/**
 * Tests the range headers of resumable uploads. test/process/long/backup/objectStores.test.ts tests the rest against a
 * server.
 */
import { expect, test } from "vitest";
import { formatContentRange, parseUploadedByteCount } from "./gcs";

test.each([
  [0, 100, false, "bytes 0-99/*"],
  [100, 100, true, "bytes 100-199/200"],
  [0, 0, true, "bytes */0"],
  [200, 0, true, "bytes */200"],
])("formats the Content-Range for offset %i and %i bytes (last part: %s)", (from, length, last, range) => {
  expect(formatContentRange(from, length, last)).toBe(range);
});

test.each([
  ["bytes=0-99", 100],
  [null, 0],
])("parses the uploaded byte count from the Range header %s", (range, bytes) => {
  expect(parseUploadedByteCount(range)).toBe(bytes);
});
