/**
 * Simulated time in milliseconds, with a heap of scheduled callbacks. Callbacks due at the same time run in
 * insertion order.
 */
interface Entry {
  readonly time: number;
  readonly order: number;
  readonly run: () => void;
}

export class SimulatedClock {
  now = 0;
  private readonly heap: Entry[] = [];
  private nextOrder = 0;

  runAt(time: number, run: () => void): void {
    const heap = this.heap;
    const entry = { time: Math.max(time, this.now), order: this.nextOrder++, run };
    heap.push(entry);
    let child = heap.length - 1;
    while (child > 0) {
      const parent = (child - 1) >> 1;
      const above = heap[parent] as Entry;
      if (!isEarlier(entry, above)) break;
      heap[child] = above;
      child = parent;
    }
    heap[child] = entry;
  }

  runAfter(ms: number, run: () => void): void {
    this.runAt(this.now + ms, run);
  }

  /** Runs the next callback. If none is due by `limit`, advances to `limit` and returns false. */
  tick(limit: number): boolean {
    const first = this.heap[0];
    if (first === undefined || first.time > limit) {
      this.now = limit;
      return false;
    }
    this.removeFirst();
    this.now = first.time;
    first.run();
    return true;
  }

  private removeFirst(): void {
    const heap = this.heap;
    const last = heap.pop() as Entry;
    if (heap.length === 0) return;
    let parent = 0;
    for (;;) {
      let child = 2 * parent + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isEarlier(heap[child + 1] as Entry, heap[child] as Entry)) child++;
      if (!isEarlier(heap[child] as Entry, last)) break;
      heap[parent] = heap[child] as Entry;
      parent = child;
    }
    heap[parent] = last;
  }
}

function isEarlier(a: Entry, b: Entry): boolean {
  return a.time < b.time || (a.time === b.time && a.order < b.order);
}
