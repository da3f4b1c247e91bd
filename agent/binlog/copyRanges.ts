/** Combines byte ranges of binary logs into a standalone binary log. */
import { createReadStream } from "node:fs";
import { open, stat } from "node:fs/promises";
import { ENCRYPTED_MAGIC, MAGIC } from "../../api/mysql/binlog";
import { coderOf, HEAD_BYTES, newLog, type Coder, type LogKeys } from "./encrypted";
import type { LogRange } from "./locate";

/** If the first log is encrypted, the output is encrypted too, with a new file password. */
export async function* contentsOf(pieces: readonly LogRange[], keys?: LogKeys): AsyncGenerator<Buffer> {
  const head = pieces[0] && (await headOf(pieces[0].file));
  if (head === undefined || keys === undefined) return yield* plainContents(pieces, keys);
  const log = newLog(head, keys);
  yield log.head;
  let offset = 0;
  for await (const chunk of plainContents(pieces, keys)) {
    yield log.encrypt(offset, chunk);
    offset += chunk.length;
  }
}

/**
 * Each file's format description event (at offset 4) precedes its ranges, because tools need it to read them.
 */
async function* plainContents(pieces: readonly LogRange[], keys?: LogKeys): AsyncGenerator<Buffer> {
  let last: string | undefined;
  for (const { file, from, to } of pieces) {
    const head = await headOf(file);
    const log: Log = { file, ...(head && keys && { decrypt: coderOf(head, keys) }) };
    const base = log.decrypt ? HEAD_BYTES : 0;
    const start = last === undefined ? 0 : MAGIC.length;
    if (file !== last) yield* read(log, start, await formatDescriptionEnd(log));
    yield* read(log, from - base, to - base);
    last = file;
  }
}

/** Streams a complete log in the form that `mysqlbinlog` reads. @throws Error if its key is missing. */
export async function* clearLog(file: string, keys: LogKeys): AsyncGenerator<Buffer> {
  const head = await headOf(file);
  const { size } = await stat(file);
  const log: Log = { file, ...(head && { decrypt: coderOf(head, keys) }) };
  yield* read(log, 0, size - (head ? HEAD_BYTES : 0));
}

interface Log {
  readonly file: string;
  readonly decrypt?: Coder;
}

/** The offsets exclude the encryption header. */
async function* read({ file, decrypt }: Log, start: number, end: number): AsyncGenerator<Buffer> {
  const base = decrypt ? HEAD_BYTES : 0;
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

async function formatDescriptionEnd(log: Log): Promise<number> {
  const length = MAGIC.length + 9;
  for await (const bytes of read(log, length, length + 4)) return MAGIC.length + bytes.readUInt32LE(0);
  return MAGIC.length;
}

/** Returns undefined if the log is not encrypted. */
export async function headOf(path: string): Promise<Buffer | undefined> {
  const file = await open(path, "r");
  try {
    const { buffer } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
    return buffer.subarray(0, ENCRYPTED_MAGIC.length).equals(ENCRYPTED_MAGIC) ? buffer : undefined;
  } finally {
    await file.close();
  }
}
