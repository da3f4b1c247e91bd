import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { syncSecretToMysqld } from "./secretSync";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Syncs `wanted` and records each attempt in `brought`. While `refuses` is set, every attempt fails. */
function startSync(first: string | undefined) {
  const state = { wanted: first, refuses: false, brought: [] as (string | undefined)[], errors: 0 };
  const poll = syncSecretToMysqld(
    {
      readDesiredDigest: () => Promise.resolve(state.wanted),
      apply: () => {
        state.brought.push(state.wanted);
        return state.refuses ? Promise.reject(new Error("no")) : Promise.resolve();
      },
      onError: () => void (state.errors += 1),
    },
    5_000,
  );
  return { state, look: poll };
}

test("applies each change of a Secret once, and nothing while no content is desired", async () => {
  const { state } = startSync(undefined);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(state.brought).toEqual([]);
  for (const wanted of ["a", "a", "b", undefined, "b"]) {
    state.wanted = wanted;
    await vi.advanceTimersByTimeAsync(10_000);
  }
  expect(state.brought).toEqual(["a", "b", "b"]);
});

test("retries rejected content with backoff until it is no longer desired", async () => {
  const { state, look: poll } = startSync("bad");
  state.refuses = true;
  await poll();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(state.brought.length).toBeGreaterThan(5);
  expect(state.brought.length).toBeLessThan(12);
  expect(state.errors).toBe(state.brought.length);
  state.wanted = undefined;
  const tries = state.brought.length;
  await vi.advanceTimersByTimeAsync(600_000);
  expect(state.brought.length).toBe(tries);
});

test("defers to the next poll if the files change while they are being read", async () => {
  const reads = ["old key, new certificate", "new", "new", "new"];
  const apply = vi.fn(() => Promise.resolve());
  const readDesiredDigest = (): Promise<string> => Promise.resolve(reads.shift() ?? "new");
  const poll = syncSecretToMysqld({ readDesiredDigest, apply, onError: () => undefined }, 5_000);
  await poll();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(apply).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(apply).toHaveBeenCalledTimes(1);
});
