/** Fuzzes the page checker. It must never throw, and must give the same result for any chunk size. */
import assert from "node:assert/strict";
import { checkTablespace } from "../../backup/pages/tablespace";
import type { Random } from "../../testkit/random";
import { readTablespace, sampleMasterKeys, TABLESPACES } from "../samples/tablespaces";
import { mutated } from "./mutate";

const SAMPLES = Object.entries(TABLESPACES).map(([name, pageBytes]) => ({
  file: readTablespace(name),
  pageBytes,
}));

/** Most inputs are damaged near the start of one page, where the fields are that the checker interprets. */
export function spoilTablespace(random: Random): Buffer {
  const below = (limit: number): number => Math.floor(random() * limit);
  const { file, pageBytes } = SAMPLES[below(SAMPLES.length)] as (typeof SAMPLES)[number];
  if (random() < 0.3) return mutated([file], random);
  const spoilt = Buffer.from(file);
  const page = spoilt.subarray(below(5) * pageBytes);
  for (let count = below(4); count >= 0; count -= 1) page[below(random() < 0.5 ? 60 : 400)] = below(256);
  // The marker for "no checksum" lets damaged content reach the code behind the checksum.
  if (random() < 0.5) for (const offset of [0, pageBytes - 8]) page.writeUInt32BE(0xdeadbeef, offset);
  return spoilt;
}

export async function checkSpoiltTablespace(file: Buffer): Promise<void> {
  const check = (chunks: readonly Buffer[]) =>
    checkTablespace(chunks, sampleMasterKeys).catch((error: unknown) => assert.fail(String(error)));
  const chunks = [file.subarray(0, 7), file.subarray(7, 3_001), file.subarray(3_001)];
  assert.deepEqual(await check(chunks), await check([file]), "the result depends on the chunk size");
}
