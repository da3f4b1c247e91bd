/**
 * An encrypted log written by mysqld 9.7.4 (testdata/) is scanned, truncated and copied without writing
 * plaintext.
 */
import { copyFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { BINLOG_MAGIC } from "../../api/mysql/binlog";
import { parseGtidSet } from "../../api/mysql/gtid";
import { streamDecryptedLog } from "./copyRanges";
import { truncateBinlogTail } from "./truncateTail";
import type { BinlogKeyLookup } from "../../lib/keyring/encryptedLog";
import { readGtidsFromLogs } from "./locate";
import { scanBinlogFile } from "./scan";
import { findErrantTail } from "./tail";

const SERVER = "11111111-2222-4333-8444-555555555555";
const KEY = Buffer.from("008D4154DFB0221F70A51C9FEDE3E68553CE248DB509500F4E4F437DA5731136", "hex");
const keys: BinlogKeyLookup = (name) => (name === `MySQLReplicationKey_${SERVER}_1` ? KEY : undefined);
/** A value in one of the file's rows. */
const TEXT = "geheimgeheim";

let directory: string;
let index: string;
let file: string;
beforeEach(async () => {
  directory = createTemporaryDirectory();
  [index, file] = [join(directory, "binlog.index"), join(directory, "binlog.000001")];
  await copyFile(join(__dirname, "testdata/encrypted.000001"), file);
  await writeFile(index, "./binlog.000001\n");
});

async function readDecrypted(path: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of streamDecryptedLog(path, keys)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

test("reads an encrypted log with its key and reports a missing or wrong key", async () => {
  const { gtids, problem } = await readGtidsFromLogs(index, keys);
  expect([gtids, problem]).toEqual([parseGtidSet(`${SERVER}:1-9`), undefined]);
  const scan = (lookup?: typeof keys) => scanBinlogFile(file, () => true, lookup);
  await expect(scan()).rejects.toThrow("is encrypted");
  await expect(scan(() => undefined)).rejects.toThrow(
    `the keyring does not contain key MySQLReplicationKey_${SERVER}_1`,
  );
  await expect(scan(() => Buffer.alloc(32))).rejects.toThrow("encrypted with a different key");
});

test("truncates an encrypted log and encrypts the saved tail", async () => {
  const tail = await findErrantTail(index, parseGtidSet(`${SERVER}:1-2`), keys);
  if (tail.kind !== "truncate")
    throw new Error(`expected a tail that can be truncated, got ${JSON.stringify(tail)}`);
  const destination = {
    directory: join(directory, "discarded"),
    serverUuid: SERVER,
    discardedAt: new Date(0),
    keys,
  };
  expect(await truncateBinlogTail(tail, destination)).toMatch(/^kept in discarded/);
  expect((await readGtidsFromLogs(index, keys)).gtids).toEqual(parseGtidSet(`${SERVER}:1-2`));
  const copy = join(destination.directory, `1970-01-01T00-00-00-000Z-${SERVER}.binlog`);
  expect((await readFile(copy)).includes(TEXT)).toBe(false);
  const copied = await readDecrypted(copy);
  expect(copied.subarray(0, 4)).toEqual(BINLOG_MAGIC);
  expect(copied.includes(TEXT)).toBe(true);
});
