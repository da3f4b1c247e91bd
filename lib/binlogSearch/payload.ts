/**
 * Opens the payload event of a transaction that was compressed with binlog_transaction_compression. It holds
 * the transaction's events, without checksums.
 */
import { Readable } from "node:stream";
import { constants, createZstdDecompress, zstdDecompressSync } from "node:zlib";
import { EVENT_HEADER_BYTES, readPackedNumber } from "../../api/mysql/binlog";
import { ByteWindow } from "./byteWindow";

const FIELD = { end: 0, compression: 2, uncompressedBytes: 3 } as const;
const ZSTD = 0;
const MAX_HEADER_BYTES = EVENT_HEADER_BYTES + 64;
/** A smaller payload is decompressed in one call, which is much faster than setting up a stream. */
const CHUNK_BYTES = 2 ** 18;

/** Each field has a type, a length and a value. The types and lengths take one byte. */
function parsePayloadHeader(event: Buffer): { fields: ReadonlyMap<number, number>; bytes: number } {
  const fields = new Map<number, number>();
  let at = EVENT_HEADER_BYTES;
  for (; event.readUInt8(at) !== FIELD.end; at += 2 + event.readUInt8(at + 1))
    fields.set(event.readUInt8(at), readPackedNumber(event, at + 2));
  return { fields, bytes: at + 1 };
}

/**
 * Returns the events in a whole payload event without its checksum, or undefined if they exceed `maxBytes`.
 * @throws Error if the payload is malformed
 */
export function unpackSmallPayload(event: Buffer, maxBytes: number): Buffer | undefined {
  const { fields, bytes } = parsePayloadHeader(event);
  if (fields.get(FIELD.compression) !== ZSTD) return event.subarray(bytes);
  if ((fields.get(FIELD.uncompressedBytes) ?? 0) > maxBytes) return undefined;
  return zstdDecompressSync(event.subarray(bytes), { maxOutputLength: maxBytes });
}

async function* copyChunks(window: ByteWindow, end: number): AsyncGenerator<Buffer> {
  while (window.offset < end) {
    const count = Math.min(end - window.offset, CHUNK_BYTES);
    await window.require(count);
    const chunk = Buffer.from(window.peek(count));
    window.position += count;
    yield chunk;
  }
}

/**
 * Calls `read` with a window over the events and their total size. `window` is at the payload event's header,
 * and `end` is the stream offset of its checksum.
 * @throws Error if the payload is malformed
 */
export async function readPayloadEvents(
  window: ByteWindow,
  end: number,
  read: (events: ByteWindow, end: number) => Promise<void>,
): Promise<void> {
  const headerBytes = Math.min(end - window.offset, MAX_HEADER_BYTES);
  await window.require(headerBytes);
  const { fields, bytes } = parsePayloadHeader(window.peek(headerBytes));
  window.position += bytes;
  if (fields.get(FIELD.compression) !== ZSTD) return read(window, end);
  const size = fields.get(FIELD.uncompressedBytes) ?? 0;
  const compressedBytes = end - window.offset;
  if (size <= CHUNK_BYTES && compressedBytes <= CHUNK_BYTES) {
    await window.require(compressedBytes);
    const options = { chunkSize: size + constants.Z_MIN_CHUNK, maxOutputLength: CHUNK_BYTES };
    return read(ByteWindow.fromBuffer(zstdDecompressSync(window.peek(compressedBytes), options)), size);
  }
  const chunks = copyChunks(window, end);
  const decompressor = createZstdDecompress({ chunkSize: CHUNK_BYTES });
  const compressed = Readable.from(chunks, { objectMode: false });
  compressed.on("error", (error) => decompressor.destroy(error)).pipe(decompressor);
  try {
    await read(new ByteWindow(decompressor[Symbol.asyncIterator]() as AsyncIterator<Buffer>), size);
  } finally {
    compressed.destroy();
    decompressor.destroy();
    // The caller must not use the window while a read ahead is still in progress.
    await chunks.return(undefined);
  }
}
