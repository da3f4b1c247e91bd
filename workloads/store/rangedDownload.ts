/** Downloads a large object through several connections, because one connection to a distant store is slow. */

export const DOWNLOAD_RANGE_BYTES = 8 * 2 ** 20;

/**
 * Yields an object's bytes in order while it reads up to `concurrency` ranges ahead, which bounds its memory.
 * @param readRange reads from `start` up to but excluding `end`
 */
export async function* downloadRanges(
  readRange: (start: number, end: number) => AsyncIterable<Buffer>,
  { bytes, concurrency }: { readonly bytes: number; readonly concurrency: number },
): AsyncGenerator<Buffer, void, void> {
  const pending: Promise<Buffer[]>[] = [];
  let isClosed = false;
  const collect = async (start: number): Promise<Buffer[]> => {
    const chunks: Buffer[] = [];
    for await (const chunk of readRange(start, Math.min(bytes, start + DOWNLOAD_RANGE_BYTES))) {
      if (isClosed) break;
      chunks.push(chunk);
    }
    return chunks;
  };
  try {
    for (let start = 0; start < bytes; start += DOWNLOAD_RANGE_BYTES) {
      const range = collect(start);
      range.catch(() => undefined); // The error is thrown when the range's turn comes.
      if (pending.push(range) >= concurrency) yield* (await pending.shift()) ?? [];
    }
    for (const range of pending) yield* await range;
  } finally {
    isClosed = true;
  }
}
