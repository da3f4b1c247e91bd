/**
 * Keeps an external value equal to the latest desired value. Only one attempt runs at a time. Failed attempts
 * are retried with backoff, and successful ones are rate-limited.
 */
import { computeBackoffMs } from "../lib/backoff";
export interface Reconciler<T> {
  /** Sets the desired value. Does no work if that value has already been applied. */
  want(value: T): void;
  /** Reapplies the value unless `isInEffect` confirms it. Errors from `isInEffect` propagate. */
  check(isThere: (value: T) => Promise<boolean>): Promise<void>;
  close(): void;
}

export interface ReconcilerOptions<T> {
  readonly apply: (value: T) => Promise<void>;
  readonly same: (a: T, b: T) => boolean;
  /** The minimum time between the starts of two attempts with different values. */
  readonly everyMs: number;
  /** How long to wait for a newer value before applying one. Defaults to 0. */
  readonly settleMs?: number;
  /** How long to wait before reapplying a value that was found missing. Defaults to 0. */
  readonly missingMs?: number;
  readonly onError: (error: unknown, tries: number) => void;
  readonly retryMaxMs?: number;
}

const RETRY_MS = 200;

export function createReconciler<T>(options: ReconcilerOptions<T>): Reconciler<T> {
  let wanted: { readonly value: T } | undefined;
  let inForce: { readonly value: T } | undefined;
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
    const target = wanted;
    if (!target || closed || (inForce && options.same(inForce.value, target.value))) return;
    busy = true;
    lastStart = performance.now();
    const error = await options.apply(target.value).then(
      () => undefined,
      (reason: unknown) => reason ?? new Error("failed"),
    );
    busy = false;
    tries = error === undefined ? 0 : tries + 1;
    if (error === undefined) inForce = target;
    else {
      inForce = undefined; // A failed attempt may have been partly applied.
      options.onError(error, tries);
    }
    if (error !== undefined)
      return schedule(
        computeBackoffMs({ initialMs: RETRY_MS, maxMs: options.retryMaxMs ?? 10_000 }, tries - 1),
      );
    if (wanted && !options.same(wanted.value, target.value)) schedule(pause());
  };
  const pause = (): number => Math.max(0, lastStart + options.everyMs - performance.now());
  return {
    want(value) {
      wanted = { value };
      if (inForce && options.same(inForce.value, value)) return;
      schedule(Math.max(pause(), options.settleMs ?? 0));
    },
    async check(isThere) {
      const found = inForce;
      if (!found || (await isThere(found.value))) return;
      if (inForce !== found || busy) return; // The checked value has been superseded.
      inForce = undefined;
      schedule(Math.max(pause(), options.missingMs ?? 0));
    },
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}
