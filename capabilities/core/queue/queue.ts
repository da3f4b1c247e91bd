/**
 * A keyed work queue with the retries, backoff and coalescing that Pepr's queue lacks (pepr.md, Watches).
 *
 * A key is queued at most once and never runs concurrently with itself. Different keys run in parallel up to
 * a limit. A failed run is retried after a backoff with jitter, and a run can request a requeue. A key that
 * is added while it is running runs again afterwards, so no change is missed.
 *
 * Changes (the "change" lane) take priority over resyncs ("routine") by three to one, so that a change does not
 * wait behind a thousand resyncs. Within a lane, namespaces are served round-robin, and none can occupy all
 * workers (lane.ts).
 *
 * Time and randomness are injected, so that tests need not wait.
 */

import { FairQueueLane, getNamespaceFromKey } from "./lane";
import { computeBackoffMs } from "../../../utils/backoff";

/** Without `requeueAfterMs`, the key does not run until it is added again. */
export interface ReconcileResult {
  readonly requeueAfterMs?: number;
  /** The key does not run before `requeueAfterMs`, even if it is added. */
  readonly isStrictDelay?: true;
}

export interface WorkQueueOptions {
  readonly maxConcurrent: number;
  /** The maximum number of concurrent runs per namespace. Defaults to `maxConcurrent`. */
  readonly maxPerNamespace?: number;
  /** The delay after the first failure. It doubles with each further failure. */
  readonly baseBackoffMs: number;
  readonly maxBackoffMs: number;
}

export interface WorkQueueTimers {
  set(run: () => void, ms: number): unknown;
  clear(handle: unknown): void;
  /** Returns a number in [0, 1). */
  random(): number;
  /** Used only to measure durations. */
  nowMs(): number;
}

export const realTimers: WorkQueueTimers = {
  set: (run, ms) => setTimeout(run, ms),
  clear: (handle) => clearTimeout(handle as NodeJS.Timeout),
  random: Math.random,
  nowMs: () => performance.now(),
};

export interface WorkQueueHooks {
  run(key: string): Promise<ReconcileResult | undefined>;
  /** Called after a failed run, with the number of consecutive failures and the delay before the retry. */
  onFailure(key: string, failures: number, error: unknown, retryMs: number): void;
}

export type QueueLaneName = "change" | "routine";

/** One resync runs after this many changes, so that resyncs do not starve. */
const MAX_CONSECUTIVE_CHANGES = 3;

interface WorkQueueEntry {
  running: boolean;
  /** Set if the key was added while running, with the time of the first such add. */
  rerun?: { readonly lane: QueueLaneName; readonly sinceMs: number };
  failures: number;
  timer?: unknown;
  isPaused?: boolean;
}

export class WorkQueue {
  private readonly entries = new Map<string, WorkQueueEntry>();
  private readonly lanes = { change: new FairQueueLane(), routine: new FairQueueLane() } as const;
  private readonly runningByNamespace = new Map<string, number>();
  private consecutiveChanges = 0;
  private running = 0;
  private stopped = false;

  constructor(
    private readonly hooks: WorkQueueHooks,
    private readonly options: WorkQueueOptions,
    private readonly timers: WorkQueueTimers = realTimers,
  ) {}

  /** The number of keys that are waiting for a worker. */
  get depth(): number {
    return this.lanes.change.size + this.lanes.routine.size;
  }

  /**
   * The longest current wait, or 0. It includes keys that were added while running, so that a single hung run
   * is noticed.
   */
  get longestWaitMs(): number {
    const since = [
      ...Object.values(this.lanes).flatMap((lane) => lane.oldestAddedAtMs ?? []),
      ...[...this.entries.values()].flatMap(({ rerun }) => rerun?.sinceMs ?? []),
    ];
    return since.length === 0 ? 0 : this.timers.nowMs() - since.reduce((a, b) => Math.min(a, b));
  }

  /** Runs the key as soon as a worker is free, cancelling any retry delay. */
  add(key: string, lane: QueueLaneName = "change"): void {
    if (this.stopped) return;
    const entry = this.entries.get(key) ?? { running: false, failures: 0 };
    if (entry.isPaused === true) return;
    this.entries.set(key, entry);
    this.cancelTimer(entry);
    if (entry.running) {
      const { rerun } = entry;
      const sinceMs = rerun?.sinceMs ?? this.timers.nowMs();
      entry.rerun = { lane: rerun?.lane === "change" ? "change" : lane, sinceMs };
      return;
    }
    this.enqueue(key, lane);
    this.startWaitingKeys();
  }

  /** Starts no more runs, and resolves when the current ones have finished. */
  async stop(): Promise<void> {
    this.stopped = true;
    Object.values(this.lanes).forEach((lane) => lane.clear());
    for (const entry of this.entries.values()) this.cancelTimer(entry);
    while (this.running > 0) await new Promise<void>((ended) => (this.onRunFinished = ended));
  }

  private onRunFinished: () => void = () => undefined;

  private enqueue(key: string, lane: QueueLaneName, sinceMs = this.timers.nowMs()): void {
    const { change, routine } = this.lanes;
    const waits = routine.addedAtMs(key);
    if (change.addedAtMs(key) !== undefined || (lane === "routine" && waits !== undefined)) return;
    // A key that is promoted to the "change" lane keeps its waiting time.
    routine.delete(key);
    this.lanes[lane].add(key, waits ?? sinceMs);
  }

  private startWaitingKeys(): void {
    while (this.running < this.options.maxConcurrent) {
      const key = this.next();
      if (key === undefined) return;
      void this.start(key);
    }
  }

  private next(): string | undefined {
    const { maxConcurrent, maxPerNamespace = maxConcurrent } = this.options;
    const mayRun = (namespace: string) => (this.runningByNamespace.get(namespace) ?? 0) < maxPerNamespace;
    const { change, routine } = this.lanes;
    const isRoutinesTurn = this.consecutiveChanges >= MAX_CONSECUTIVE_CHANGES;
    const first = isRoutinesTurn ? routine.take(mayRun) : undefined;
    const changed = first ?? change.take(mayRun);
    this.consecutiveChanges = first === undefined && changed !== undefined ? this.consecutiveChanges + 1 : 0;
    return changed ?? routine.take(mayRun);
  }

  private adjustRunningCount(key: string, change: 1 | -1): void {
    this.running += change;
    const namespace = getNamespaceFromKey(key);
    const left = (this.runningByNamespace.get(namespace) ?? 0) + change;
    if (left > 0) this.runningByNamespace.set(namespace, left);
    else this.runningByNamespace.delete(namespace);
  }

  private async start(key: string): Promise<void> {
    const entry = this.entries.get(key);
    if (!entry) return;
    entry.running = true;
    this.adjustRunningCount(key, 1);
    let waitMs: number | undefined;
    try {
      const result = await this.hooks.run(key);
      entry.failures = 0;
      waitMs = result?.requeueAfterMs;
      entry.isPaused = waitMs !== undefined && result?.isStrictDelay === true;
    } catch (error) {
      entry.failures += 1;
      waitMs = this.backoffMs(entry.failures);
      this.hooks.onFailure(key, entry.failures, error, waitMs);
    }
    entry.running = false;
    this.adjustRunningCount(key, -1);
    this.scheduleNextRun(key, entry, waitMs);
    this.startWaitingKeys();
    this.onRunFinished();
  }

  private scheduleNextRun(key: string, entry: WorkQueueEntry, waitMs: number | undefined): void {
    if (this.stopped) return;
    const { rerun } = entry;
    entry.rerun = undefined;
    if (rerun !== undefined && entry.isPaused !== true) {
      this.enqueue(key, rerun.lane, rerun.sinceMs);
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
   * Returns between half and all of the backoff, so that clusters that failed together do not retry together.
   */
  private backoffMs(failures: number): number {
    const { baseBackoffMs: initialMs, maxBackoffMs } = this.options;
    const full = computeBackoffMs({ initialMs, maxMs: maxBackoffMs }, failures - 1);
    return full / 2 + (full / 2) * this.timers.random();
  }

  private cancelTimer(entry: WorkQueueEntry): void {
    if (entry.timer !== undefined) this.timers.clear(entry.timer);
    entry.timer = undefined;
  }
}
