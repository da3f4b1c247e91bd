/** Describes a data directory by the pages in which it differs from a full backup. */
import { crc32 } from "node:zlib";
import type { DataDirectoryEntry, DataFileReader } from "../backups/tar";
import { PAGE_BYTES } from "./pages";
import { alignToPages, BasePageHashes } from "./pageHashes";
import { encodeRecord } from "./records";

/**
 * Lists every entry, changed or not, so that a file that is not listed has been deleted.
 * @throws InvalidRecordStreamError if the base's hashes are malformed
 */
export async function* encodeChanges(
  entries: readonly DataDirectoryEntry[],
  readFile: DataFileReader,
  baseHashes: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  const base = new BasePageHashes(baseHashes);
  try {
    for (const entry of entries) {
      if (entry.isDirectory) yield encodeRecord({ type: "directory", name: entry.name });
      else yield* encodeFile(entry, readFile(entry), base);
    }
    yield encodeRecord({ type: "end" });
  } finally {
    await base.close();
  }
}

async function* encodeFile(
  { name, bytes }: DataDirectoryEntry,
  content: AsyncIterable<Buffer>,
  base: BasePageHashes,
): AsyncGenerator<Buffer> {
  yield encodeRecord({ type: "file", name, bytes });
  let checksum = 0;
  let readBytes = 0;
  let keptBytes = 0;
  for await (const chunk of alignToPages(content)) {
    checksum = crc32(chunk, checksum);
    readBytes += chunk.length;
    const output: Buffer[] = [];
    for (const { isUnchanged, pages } of splitIntoRuns(chunk, await base.compareNextChunk(name, chunk))) {
      if (isUnchanged) {
        keptBytes += pages.length;
        continue;
      }
      if (keptBytes > 0) output.push(encodeRecord({ type: "keep", bytes: keptBytes }));
      keptBytes = 0;
      output.push(encodeRecord({ type: "data", bytes: pages.length }), pages);
    }
    // Without this copy, each page that waits to be compressed would keep its whole chunk in memory.
    if (output.length > 0) yield Buffer.concat(output);
  }
  if (readBytes !== bytes)
    throw new Error(`${name} changed from ${bytes} to ${readBytes} bytes during the backup. Take it again`);
  if (keptBytes > 0) yield encodeRecord({ type: "keep", bytes: keptBytes });
  yield encodeRecord({ type: "check", crc32: checksum });
}

/** Groups adjacent pages that are all changed or all unchanged. */
function* splitIntoRuns(
  chunk: Buffer,
  unchanged: readonly boolean[],
): Generator<{ readonly isUnchanged: boolean; readonly pages: Buffer }> {
  let first = 0;
  for (const [page, isUnchanged] of unchanged.entries()) {
    if (unchanged[page + 1] === isUnchanged) continue;
    yield { isUnchanged, pages: chunk.subarray(first * PAGE_BYTES, (page + 1) * PAGE_BYTES) };
    first = page + 1;
  }
}
