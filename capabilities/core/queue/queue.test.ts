import { expect, test } from "vitest";
import { WorkQueue, type ReconcileResult, type WorkQueueTimers } from "./queue";

/** Creates timers that the test fires manually. */
function fakeTimers(
  random = 0,
  time = { ms: 0 },
): WorkQueueTimers & { fire(): number[]; pending(): number[] } {
  let next = 0;
  const armed = new Map<number, { run: () => void; ms: number }>();
  return {
    set: (run, ms) => (armed.set(++next, { run, ms }), next),
    clear: (handle) => void armed.delete(handle as number),
    random: () => random,
    nowMs: () => time.ms,
    pending: () => [...armed.values()].map(({ ms }) => ms),
    fire() {
      const due = [...armed.values()];
      armed.clear();
      due.forEach(({ run }) => run());
      return due.map(({ ms }) => ms);
    },
  };
}

const settle = () => new Promise<void>((resolve) => setImmediate(resolve));

interface Run {
  readonly key: string;
  end(result?: ReconcileResult): void;
  fail(error: unknown): void;
}

function queue(maxConcurrent: number, timers = fakeTimers()) {
  const runs: Run[] = [];
  const failures: [string, number][] = [];
  const subject = new WorkQueue(
    {
      run: (key) =>
        new Promise<ReconcileResult | undefined>((resolve, reject) => {
          runs.push({ key, end: resolve, fail: reject });
        }),
      onFailure: (key, count) => failures.push([key, count]),
    },
    { maxConcurrent, baseBackoffMs: 1_000, maxBackoffMs: 5_000 },
    timers,
  );
  return { subject, runs, failures, timers };
}

test("coalesces 20 adds of a running key into one more run", async () => {
  const { subject, runs } = queue(4);
  for (let i = 0; i < 20; i++) subject.add("a");
  await settle();
  expect(runs).toHaveLength(1);
  runs[0]?.end();
  await settle();
  expect(runs).toHaveLength(2);
  runs[1]?.end();
  await settle();
  expect(runs).toHaveLength(2);
});

test("runs at most `parallel` keys, in arrival order", async () => {
  const { subject, runs } = queue(2);
  ["a", "b", "c"].forEach((key) => subject.add(key));
  await settle();
  expect(runs.map(({ key }) => key)).toEqual(["a", "b"]);
  expect(subject.depth).toBe(1);
  runs[1]?.end();
  await settle();
  expect(runs.map(({ key }) => key)).toEqual(["a", "b", "c"]);
});

test("doubles the retry delay up to the limit, and resets it after a success", async () => {
  const { subject, runs, failures, timers } = queue(1);
  subject.add("a");
  const waits: number[] = [];
  for (let i = 0; i < 4; i++) {
    runs[i]?.fail(new Error("no"));
    await settle();
    waits.push(...timers.fire());
  }
  expect(waits).toEqual([500, 1_000, 2_000, 2_500]); // Half of 1, 2, 4 and 5 s, because the jitter is 0.
  expect(failures).toEqual([
    ["a", 1],
    ["a", 2],
    ["a", 3],
    ["a", 4],
  ]);
  runs[4]?.end();
  await settle();
  subject.add("a");
  runs[5]?.fail(new Error("no"));
  await settle();
  expect(timers.pending()).toEqual([500]);
});

test("adds jitter of up to the full retry delay", async () => {
  const { subject, runs, timers } = queue(1, fakeTimers(0.5));
  subject.add("a");
  runs[0]?.fail(new Error("no"));
  await settle();
  expect(timers.pending()).toEqual([750]);
});

test("requeues a key on request, and runs it early if it is added", async () => {
  const { subject, runs, timers } = queue(1);
  subject.add("a");
  runs[0]?.end({ requeueAfterMs: 2_000 });
  await settle();
  expect(timers.pending()).toEqual([2_000]);
  subject.add("a");
  expect(timers.pending()).toEqual([]);
  await settle();
  expect(runs).toHaveLength(2);
});

test("ignores adds of a paused key, frees its worker, and runs it once after the pause", async () => {
  const { subject, runs, timers } = queue(1);
  subject.add("a");
  subject.add("a");
  runs[0]?.end({ requeueAfterMs: 2_000, isStrictDelay: true });
  await settle();
  subject.add("a");
  subject.add("b");
  runs[1]?.end();
  await settle();
  expect(runs.map(({ key }) => key)).toEqual(["a", "b"]);
  expect(timers.fire()).toEqual([2_000]);
  runs[2]?.end();
  await settle();
  subject.add("a");
  expect(runs.map(({ key }) => key)).toEqual(["a", "b", "a", "a"]);
});

test("starts no runs after the queue is stopped", async () => {
  const { subject, runs } = queue(1);
  subject.add("a");
  void subject.stop();
  subject.add("b");
  runs[0]?.end({ requeueAfterMs: 1 });
  await settle();
  expect(runs.map(({ key }) => key)).toEqual(["a"]);
});

test("prefers changes to resyncs by three to one, starving neither", async () => {
  const { subject, runs } = queue(1);
  const drain = async () => {
    for (let i = 0; i < runs.length; i++) {
      runs[i]?.end();
      await settle();
    }
  };
  ["r1", "r2", "r3"].forEach((key) => subject.add(key, "routine"));
  ["n1", "n2", "n3", "n4"].forEach((key) => subject.add(key));
  subject.add("r3"); // This key changes while it is waiting for its resync.
  await drain();
  expect(runs.map(({ key }) => key)).toEqual(["r1", "n1", "n2", "n3", "r2", "n4", "r3"]);
});

test("reports the longest wait, including that of a promoted key", () => {
  const time = { ms: 100 };
  const { subject } = queue(1, fakeTimers(0, time));
  ["a", "b"].forEach((key) => subject.add(key, "routine"));
  time.ms = 600;
  subject.add("c");
  subject.add("b");
  expect([subject.depth, subject.longestWaitMs]).toEqual([2, 500]);
});

test("resolves stop() when the last run has finished", async () => {
  const { subject, runs } = queue(2);
  ["a", "b"].forEach((key) => subject.add(key));
  let stopped = false;
  const end = subject.stop().then(() => (stopped = true));
  runs[0]?.end();
  await settle();
  expect(stopped).toBe(false);
  runs[1]?.fail(new Error("no"));
  await end;
  expect(stopped).toBe(true);
});

test("counts a key that is added while running as waiting since the first add", async () => {
  const time = { ms: 100 };
  const { subject, runs } = queue(1, fakeTimers(0, time));
  subject.add("a");
  expect(subject.longestWaitMs).toBe(0);
  subject.add("a", "routine");
  time.ms = 600;
  subject.add("a");
  time.ms = 700;
  expect([subject.depth, subject.longestWaitMs]).toEqual([0, 600]);
  runs[0]?.end();
  await settle();
  expect([runs.length, subject.longestWaitMs]).toEqual([2, 0]);
});
