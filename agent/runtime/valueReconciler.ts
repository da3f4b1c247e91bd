/**
 * Keeps an external value equal to the latest desired value. Only one attempt runs at a time. Failed attempts
 * are retried with backoff, and successful ones are rate-limited.
 */
import { computeBackoffMs } from "../../utils/backoff";
export interface ValueReconciler<T> {
  /** Sets the desired value. Does no work if that value has already been applied. */
  setDesired(value: T): void;
  /** Reapplies the value unless `isInEffect` confirms it. Errors from `isInEffect` propagate. */
  reapplyIfMissing(isInEffect: (value: T) => Promise<boolean>): Promise<void>;
  close(): void;
}

export interface ValueReconcilerOptions<T> {
  readonly apply: (value: T) => Promise<void>;
  readonly isEqual: (a: T, b: T) => boolean;
  /** The minimum time between the starts of two attempts with different values. */
  readonly minIntervalMs: number;
  /** How long to wait for a newer value before applying one. Defaults to 0. */
  readonly debounceMs?: number;
  /** How long to wait before reapplying a value that was found missing. Defaults to 0. */
  readonly reapplyDelayMs?: number;
  readonly onError: (error: unknown, tries: number) => void;
  readonly retryMaxMs?: number;
}

const INITIAL_RETRY_MS = 200;

export function createValueReconciler<T>(options: ValueReconcilerOptions<T>): ValueReconciler<T> {
  let desired: { readonly value: T } | undefined;
  let applied: { readonly value: T } | undefined;
  let timer: NodeJS.Timeout | undefined;
  let busy = false;
  let closed = false;
  let tries = 0;
  let lastStart = -Infinity;

  const schedule = (ms: number): void => {
    if (timer || busy || closed) return;
    timer = setTimeout(() => void attempt(), ms);
  };
  const attempt = async (): Promise<void> => {
    timer = undefined;
    const target = desired;
    if (!target || closed || (applied && options.isEqual(applied.value, target.value))) return;
    busy = true;
    lastStart = performance.now();
    const error = await options.apply(target.value).then(
      () => undefined,
      (reason: unknown) => reason ?? new Error("failed"),
    );
    busy = false;
    tries = error === undefined ? 0 : tries + 1;
    if (error === undefined) applied = target;
    else {
      applied = undefined; // A failed attempt may have been partly applied.
      options.onError(error, tries);
    }
    if (error !== undefined)
      return schedule(
        computeBackoffMs({ initialMs: INITIAL_RETRY_MS, maxMs: options.retryMaxMs ?? 10_000 }, tries - 1),
      );
    if (desired && !options.isEqual(desired.value, target.value)) schedule(getRateLimitDelayMs());
  };
  const getRateLimitDelayMs = (): number =>
    Math.max(0, lastStart + options.minIntervalMs - performance.now());
  return {
    setDesired(value) {
      desired = { value };
      if (applied && options.isEqual(applied.value, value)) return;
      schedule(Math.max(getRateLimitDelayMs(), options.debounceMs ?? 0));
    },
    async reapplyIfMissing(isInEffect) {
      const found = applied;
      if (!found || (await isInEffect(found.value))) return;
      if (applied !== found || busy) return; // The checked value has been superseded.
      applied = undefined;
      schedule(Math.max(getRateLimitDelayMs(), options.reapplyDelayMs ?? 0));
    },
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}
