/**
 * The keyed work queue: what Pepr's own queue does not do (pepr.md, Watches: no retry, no back-off, no
 * coalescing).
 *
 * A key waits at most once, however often it is added; one run per key at a time; keys run in parallel up to
 * a limit; a failed run comes again after a backoff with jitter; a run may ask to come again. A key added
 * while it runs, runs once more afterwards: a change is never missed, delivery is never trusted.
 *
 * Two lanes: what somebody changed (news) goes before what is only looked at again (routine), three to one;
 * else one change would wait for a sweep's thousand clusters. In each lane the namespaces take turns, and
 * none has all places (lane.ts).
 *
 * Time and chance are arguments, so the tests need no waiting.
 */

import { Lane, namespaceOf } from "./lane";

/** What a run answers: undefined or {} = done until somebody adds the key. */
export interface RunResult {
  readonly requeueAfterMs?: number;
  /** And no sooner, whoever adds the key. */
  readonly isPause?: true;
}

export interface QueueOptions {
  /** Keys that run at the same time. */
  readonly parallel: number;
  /** Of one namespace; absent = as many. */
  readonly ofNamespace?: number;
  /** First wait after a failure; doubles with each further one. */
  readonly baseMs: number;
  readonly maxMs: number;
}

export interface Timers {
  set(run: () => void, ms: number): unknown;
  clear(handle: unknown): void;
  /** In [0, 1). */
  random(): number;
  /** For ages only. */
  nowMs(): number;
}

export const realTimers: Timers = {
  set: (run, ms) => setTimeout(run, ms),
  clear: (handle) => clearTimeout(handle as NodeJS.Timeout),
  random: Math.random,
  nowMs: () => performance.now(),
};

export interface QueueHooks {
  run(key: string): Promise<RunResult | undefined>;
  /** A run failed for the `failures`-th time in a row; the next one comes in `retryMs`. */
  failed(key: string, failures: number, error: unknown, retryMs: number): void;
}

export type LaneName = "news" | "routine";

/** After so many of the news one of the routine, where there is any: it does not starve. */
const NEWS_IN_A_ROW = 3;

interface Entry {
  running: boolean;
  /** Added while it ran, and when first. */
  again?: { readonly lane: LaneName; readonly sinceMs: number };
  failures: number;
  timer?: unknown;
  isPaused?: boolean;
}

export class WorkQueue {
  private readonly entries = new Map<string, Entry>();
  /** Keys that wait, first come first, since when. */
  private readonly lanes = { news: new Lane(), routine: new Lane() } as const;
  /** How many run of each namespace. */
  private readonly runningOf = new Map<string, number>();
  private newsInARow = 0;
  private running = 0;
  private stopped = false;

  constructor(
    private readonly hooks: QueueHooks,
    private readonly options: QueueOptions,
    private readonly timers: Timers = realTimers,
  ) {}

  /** Keys that wait for a free place; for a gauge. */
  get depth(): number {
    return this.lanes.news.size + this.lanes.routine.size;
  }

  /**
   * How long the key waits that waits longest, ms; 0 = none does. What was added while its own key runs
   * waits, too: a run that hangs may be the only one.
   */
  get oldestMs(): number {
    const since = [
      ...Object.values(this.lanes).flatMap((lane) => lane.oldestMs ?? []),
      ...[...this.entries.values()].flatMap(({ again }) => again?.sinceMs ?? []),
    ];
    return since.length === 0 ? 0 : this.timers.nowMs() - since.reduce((a, b) => Math.min(a, b));
  }

  /** Runs the key as soon as there is a place, also when it waits for a retry. */
  add(key: string, lane: LaneName = "news"): void {
    if (this.stopped) return;
    const entry = this.entries.get(key) ?? { running: false, failures: 0 };
    if (entry.isPaused === true) return;
    this.entries.set(key, entry);
    this.disarm(entry);
    if (entry.running) {
      const { again } = entry;
      const sinceMs = again?.sinceMs ?? this.timers.nowMs();
      entry.again = { lane: again?.lane === "news" ? "news" : lane, sinceMs };
      return;
    }
    this.enqueue(key, lane);
    this.fill();
  }

  /** Nothing starts any more; what runs, ends. @returns settled when it has. */
  async stop(): Promise<void> {
    this.stopped = true;
    Object.values(this.lanes).forEach((lane) => lane.clear());
    for (const entry of this.entries.values()) this.disarm(entry);
    while (this.running > 0) await new Promise<void>((ended) => (this.ended = ended));
  }

  private ended: () => void = () => undefined;

  private enqueue(key: string, lane: LaneName, sinceMs = this.timers.nowMs()): void {
    const { news, routine } = this.lanes;
    const waits = routine.since(key);
    if (news.since(key) !== undefined || (lane === "routine" && waits !== undefined)) return;
    // From the routine to the news it keeps the time it has waited.
    routine.delete(key);
    this.lanes[lane].add(key, waits ?? sinceMs);
  }

  private fill(): void {
    while (this.running < this.options.parallel) {
      const key = this.next();
      if (key === undefined) return;
      void this.start(key);
    }
  }

  private next(): string | undefined {
    const { parallel, ofNamespace = parallel } = this.options;
    const mayRun = (namespace: string) => (this.runningOf.get(namespace) ?? 0) < ofNamespace;
    const { news, routine } = this.lanes;
    const isRoutinesTurn = this.newsInARow >= NEWS_IN_A_ROW;
    const first = isRoutinesTurn ? routine.take(mayRun) : undefined;
    const changed = first ?? news.take(mayRun);
    this.newsInARow = first === undefined && changed !== undefined ? this.newsInARow + 1 : 0;
    return changed ?? routine.take(mayRun);
  }

  /** One more of its namespace runs, or one less. */
  private count(key: string, change: 1 | -1): void {
    this.running += change;
    const namespace = namespaceOf(key);
    const left = (this.runningOf.get(namespace) ?? 0) + change;
    if (left > 0) this.runningOf.set(namespace, left);
    else this.runningOf.delete(namespace);
  }

  private async start(key: string): Promise<void> {
    const entry = this.entries.get(key);
    if (!entry) return;
    entry.running = true;
    this.count(key, 1);
    let waitMs: number | undefined;
    try {
      const result = await this.hooks.run(key);
      entry.failures = 0;
      waitMs = result?.requeueAfterMs;
      entry.isPaused = waitMs !== undefined && result?.isPause === true;
    } catch (error) {
      entry.failures += 1;
      waitMs = this.backoffMs(entry.failures);
      this.hooks.failed(key, entry.failures, error, waitMs);
    }
    entry.running = false;
    this.count(key, -1);
    this.settle(key, entry, waitMs);
    this.fill();
    this.ended();
  }

  private settle(key: string, entry: Entry, waitMs: number | undefined): void {
    if (this.stopped) return;
    const { again } = entry;
    entry.again = undefined;
    if (again !== undefined && entry.isPaused !== true) {
      this.enqueue(key, again.lane, again.sinceMs);
    } else if (waitMs !== undefined) {
      entry.timer = this.timers.set(() => {
        entry.isPaused = false;
        this.add(key);
      }, waitMs);
    } else {
      this.entries.delete(key);
    }
  }

  /**
   * Between half and all of base × 2^(failures - 1): clusters that failed together do not come back together.
   */
  private backoffMs(failures: number): number {
    const full = Math.min(this.options.maxMs, this.options.baseMs * 2 ** (failures - 1));
    return full / 2 + (full / 2) * this.timers.random();
  }

  private disarm(entry: Entry): void {
    if (entry.timer !== undefined) this.timers.clear(entry.timer);
    entry.timer = undefined;
  }
}
