import type { Readable } from "node:stream";

export interface Part {
  /** Valid while it is being sent by `sendParts`, with the same `atOnce`. */
  readonly bytes: Buffer;
  readonly last: boolean;
}

/**
 * In memory are the parts that are being sent, and the one that is read. At most stores an object has 10,000
 * parts (78 GiB), at some 1,000 (7.8 GiB): enough, since backups are cut into objects of 1 GiB.
 */
export const PART_BYTES = 8 * 1024 * 1024;

/** Most objects are small: the first part's buffer begins with this, and grows. */
const SMALL_BYTES = 64 * 1024;

/**
 * Cuts a stream into parts of `size` bytes; the last may be shorter or empty. @throws when the stream does
 * not end well
 */
export async function* partsOf(
  body: Readable,
  size = PART_BYTES,
  atOnce = 1,
): AsyncGenerator<Part, void, void> {
  let buffer: Buffer = Buffer.allocUnsafe(Math.min(size, SMALL_BYTES));
  const given: Buffer[] = [];
  let used = 0;
  for await (const chunk of body) {
    const bytes = Buffer.isBuffer(chunk) ? chunk : Buffer.from(chunk);
    for (let from = 0; from < bytes.length;) {
      if (used === size) {
        yield { bytes: buffer, last: false };
        given.push(buffer);
        buffer = (given.length > atOnce ? given.shift() : undefined) ?? Buffer.allocUnsafe(size);
        used = 0;
      }
      if (used === buffer.length) buffer = Buffer.concat([buffer], Math.min(size, used * 4));
      const copied = bytes.copy(buffer, used, from);
      used += copied;
      from += copied;
    }
  }
  yield { bytes: buffer.subarray(0, used), last: true };
}

/** The first part: an object that is no longer needs but one request. */
export async function firstOf(parts: AsyncGenerator<Part, void, void>): Promise<Part> {
  const { value, done } = await parts.next();
  if (done === true) throw new Error("a stream without parts");
  return value;
}

export async function* startingWith(
  first: Part,
  rest: AsyncIterable<Part>,
): AsyncGenerator<Part, void, void> {
  yield first;
  yield* rest;
}

/**
 * Sends `atOnce` parts at a time, and reads the next one meanwhile. Nothing is being sent any longer when it
 * returns or throws.
 */
export async function sendParts(
  parts: AsyncIterable<Part>,
  send: (part: Part, number: number) => Promise<void>,
  atOnce = 1,
): Promise<void> {
  const underWay: Promise<void>[] = [];
  let number = 0;
  try {
    for await (const part of parts) {
      // The oldest, not the first to end: its buffer is the next to be filled.
      if (underWay.length >= atOnce) await underWay.shift();
      const sending = send(part, ++number);
      // Awaited above or below; without this a failure ends the process while the next part is read.
      sending.catch(() => undefined);
      underWay.push(sending);
    }
  } finally {
    await Promise.allSettled(underWay);
  }
  await Promise.all(underWay);
}
