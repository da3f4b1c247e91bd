/** Combines byte ranges of binary logs into a standalone binary log. */
import { createReadStream } from "node:fs";
import { open, stat } from "node:fs/promises";
import { ENCRYPTED_BINLOG_MAGIC, BINLOG_MAGIC } from "../../api/mysql/binlog";
import {
  createBinlogCipher,
  ENCRYPTION_HEADER_BYTES,
  createEncryptedLog,
  parseEncryptionHeader,
  type BinlogCipher,
  type BinlogKeyLookup,
} from "../../lib/keyring/encryptedLog";
import type { BinlogRange } from "./locate";

/** If the first log is encrypted, the output is encrypted too, with a new file password. */
export async function* streamLogRanges(
  ranges: readonly BinlogRange[],
  keys?: BinlogKeyLookup,
): AsyncGenerator<Buffer> {
  const head = ranges[0] && (await readEncryptionHeader(ranges[0].file));
  if (head === undefined || keys === undefined) return yield* streamDecryptedRanges(ranges, keys);
  const log = createEncryptedLog(parseEncryptionHeader(head).keyName, keys);
  yield log.header;
  let offset = 0;
  for await (const chunk of streamDecryptedRanges(ranges, keys)) {
    yield log.encrypt(offset, chunk);
    offset += chunk.length;
  }
}

/**
 * Each file's format description event (at offset 4) precedes its ranges, because tools need it to read them.
 */
async function* streamDecryptedRanges(
  ranges: readonly BinlogRange[],
  keys?: BinlogKeyLookup,
): AsyncGenerator<Buffer> {
  let last: string | undefined;
  for (const { file, from, to } of ranges) {
    const head = await readEncryptionHeader(file);
    const log: Log = { file, ...(head && keys && { decrypt: createBinlogCipher(head, keys) }) };
    const base = log.decrypt ? ENCRYPTION_HEADER_BYTES : 0;
    const start = last === undefined ? 0 : BINLOG_MAGIC.length;
    if (file !== last) yield* read(log, start, await findFormatDescriptionEnd(log));
    yield* read(log, from - base, to - base);
    last = file;
  }
}

/** Streams a complete log in the form that `mysqlbinlog` reads. @throws Error if its key is missing. */
export async function* streamDecryptedLog(file: string, keys: BinlogKeyLookup): AsyncGenerator<Buffer> {
  const head = await readEncryptionHeader(file);
  const { size } = await stat(file);
  const log: Log = { file, ...(head && { decrypt: createBinlogCipher(head, keys) }) };
  yield* read(log, 0, size - (head ? ENCRYPTION_HEADER_BYTES : 0));
}

interface Log {
  readonly file: string;
  readonly decrypt?: BinlogCipher;
}

/** The offsets exclude the encryption header. */
async function* read({ file, decrypt }: Log, start: number, end: number): AsyncGenerator<Buffer> {
  const base = decrypt ? ENCRYPTION_HEADER_BYTES : 0;
  let offset = start;
  const chunks = createReadStream(file, {
    start: base + start,
    end: base + end - 1,
  }) as AsyncIterable<Buffer>;
  for await (const chunk of chunks) {
    yield decrypt ? decrypt(offset, chunk) : chunk;
    offset += chunk.length;
  }
}

async function findFormatDescriptionEnd(log: Log): Promise<number> {
  const length = BINLOG_MAGIC.length + 9;
  for await (const bytes of read(log, length, length + 4)) return BINLOG_MAGIC.length + bytes.readUInt32LE(0);
  return BINLOG_MAGIC.length;
}

/** Returns undefined if the log is not encrypted. */
export async function readEncryptionHeader(path: string): Promise<Buffer | undefined> {
  const file = await open(path, "r");
  try {
    const { buffer } = await file.read(Buffer.alloc(ENCRYPTION_HEADER_BYTES), 0, ENCRYPTION_HEADER_BYTES, 0);
    return buffer.subarray(0, ENCRYPTED_BINLOG_MAGIC.length).equals(ENCRYPTED_BINLOG_MAGIC)
      ? buffer
      : undefined;
  } finally {
    await file.close();
  }
}
