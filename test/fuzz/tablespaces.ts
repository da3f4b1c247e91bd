/** Fuzzes the page checker. It must never throw, and must give the same result for any chunk size. */
import assert from "node:assert/strict";
import { checkTablespace } from "../../workloads/dataDirectory/pages/tablespace";
import type { RandomNumberSource } from "../kit/random";
import { readSampleTablespace, sampleMasterKeys, SAMPLE_TABLESPACE_PAGE_SIZES } from "../samples/tablespaces";
import { mutateSampleBytes } from "./mutate";

const SAMPLES = Object.entries(SAMPLE_TABLESPACE_PAGE_SIZES).map(([name, pageBytes]) => ({
  file: readSampleTablespace(name),
  pageBytes,
}));

/** Most inputs are damaged near the start of one page, where the fields are that the checker interprets. */
export function corruptTablespace(random: RandomNumberSource): Buffer {
  const below = (limit: number): number => Math.floor(random() * limit);
  const { file, pageBytes } = SAMPLES[below(SAMPLES.length)] as (typeof SAMPLES)[number];
  if (random() < 0.3) return mutateSampleBytes([file], random);
  const corrupted = Buffer.from(file);
  const page = corrupted.subarray(below(5) * pageBytes);
  for (let count = below(4); count >= 0; count -= 1) page[below(random() < 0.5 ? 60 : 400)] = below(256);
  // The marker for "no checksum" lets damaged content reach the code behind the checksum.
  if (random() < 0.5) for (const offset of [0, pageBytes - 8]) page.writeUInt32BE(0xdeadbeef, offset);
  return corrupted;
}

export async function checkCorruptedTablespace(file: Buffer): Promise<void> {
  const check = (chunks: readonly Buffer[]) =>
    checkTablespace(chunks, sampleMasterKeys).catch((error: unknown) => assert.fail(String(error)));
  const chunks = [file.subarray(0, 7), file.subarray(7, 3_001), file.subarray(3_001)];
  assert.deepEqual(await check(chunks), await check([file]), "the result depends on the chunk size");
}
