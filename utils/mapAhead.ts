/**
 * Maps up to `concurrency` items at a time and yields the results in order. Unlike `pMapIterable`, it closes the
 * source when it ends early, and takes the next item only while the consumer waits for a result.
 */
export async function* mapAhead<Item, Result>(
  source: AsyncIterable<Item> | Iterable<Item>,
  map: (item: Item) => Promise<Result>,
  concurrency: number,
): AsyncGenerator<Result> {
  const pending: Promise<Result>[] = [];
  for await (const item of source) {
    const result = map(item);
    result.catch(() => undefined); // The error is thrown where the promise is awaited.
    if (pending.push(result) >= concurrency) yield await (pending.shift() as Promise<Result>);
  }
  yield* pending;
}
