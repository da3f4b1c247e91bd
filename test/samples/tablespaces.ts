/**
 * Tablespaces that MySQL 9.7.4 wrote in test/process/long/backup/pageChecksums.test.ts. `plain` is a whole file,
 * and the others are the first five pages of one.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The page size of each sample, in bytes. */
export const SAMPLE_TABLESPACE_PAGE_SIZES = {
  plain: 16_384,
  zlib: 16_384,
  lz4: 16_384,
  "row-compressed": 1_024,
  "legacy-checksum": 8_192,
  "encrypted-lz4": 16_384,
  "encrypted-row-compressed": 1_024,
};

export const readSampleTablespace = (name: string): Buffer =>
  gunzipSync(readFileSync(join(__dirname, `../../workloads/dataDirectory/pages/testdata/${name}.ibd.gz`)));

/** The master key of the temporary server that wrote the encrypted samples. */
export const sampleMasterKeys = (name: string): Buffer | undefined =>
  name === "INNODBKey-58572752-0275-11f2-9c5a-02fc00000001-1"
    ? Buffer.from("EE1027FBD9575D00C38A3880AF5A623BF563982B79034F2659448BD43F4B77D9", "hex")
    : undefined;
