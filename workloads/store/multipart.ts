import type { Readable } from "node:stream";

export interface MultipartUploadPart {
  /**
   * The buffer is reused. It stays valid while `sendUploadParts` sends it, provided both use the same
   * concurrency.
   */
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/**
 * Memory holds the parts being sent and the one being read. Most stores allow 10,000 parts per object (78
 * GiB) and some only 1,000 (7.8 GiB), which is enough because backups are split into objects of 1 GiB.
 */
export const UPLOAD_PART_BYTES = 8 * 1024 * 1024;

/** Most objects are small, so the first part's buffer starts at this size and grows. */
const INITIAL_BUFFER_BYTES = 64 * 1024;

/**
 * Splits a stream into parts of `size` bytes. The last part may be shorter or empty. @throws the stream's
 * error
 */
export async function* splitIntoUploadParts(
  body: Readable,
  size = UPLOAD_PART_BYTES,
  concurrency = 1,
): AsyncGenerator<MultipartUploadPart, void, void> {
  let buffer: Buffer = Buffer.allocUnsafe(Math.min(size, INITIAL_BUFFER_BYTES));
  const yielded: Buffer[] = [];
  let used = 0;
  for await (const chunk of body) {
    const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk);
    for (let from = 0; from < bytes.length;) {
      if (used === size) {
        yield { bytes: buffer, isLast: false };
        yielded.push(buffer);
        buffer = (yielded.length > concurrency ? yielded.shift() : undefined) ?? Buffer.allocUnsafe(size);
        used = 0;
      }
      if (used === buffer.length) buffer = Buffer.concat([buffer], Math.min(size, used * 4));
      const copied = bytes.copy(buffer, used, from);
      used += copied;
      from += copied;
    }
  }
  yield { bytes: buffer.subarray(0, used), isLast: true };
}

/** If the first part is also the last, the object can be uploaded in one request. */
export async function readFirstUploadPart(
  parts: AsyncGenerator<MultipartUploadPart, void, void>,
): Promise<MultipartUploadPart> {
  const { value, done } = await parts.next();
  if (done === true) throw new Error("the upload stream produced no parts");
  return value;
}

export async function* prependUploadPart(
  first: MultipartUploadPart,
  rest: AsyncIterable<MultipartUploadPart>,
): AsyncGenerator<MultipartUploadPart, void, void> {
  yield first;
  yield* rest;
}

/**
 * Sends up to `concurrency` parts while reading the next one. No request is still in flight when it returns
 * or throws.
 */
export async function sendUploadParts(
  parts: AsyncIterable<MultipartUploadPart>,
  send: (part: MultipartUploadPart, number: number) => Promise<void>,
  concurrency = 1,
): Promise<void> {
  const inFlight: Promise<void>[] = [];
  let number = 0;
  try {
    for await (const part of parts) {
      // Waits for the oldest part rather than the fastest, because its buffer is reused next.
      if (inFlight.length >= concurrency) await inFlight.shift();
      const sending = send(part, ++number);
      // The promise is awaited later. Without this, a failure during the next read would be an unhandled
      // rejection.
      sending.catch(() => undefined);
      inFlight.push(sending);
    }
  } finally {
    await Promise.allSettled(inFlight);
  }
  await Promise.all(inFlight);
}
