import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { createTemporaryDirectory } from "../../test/kit/temporaryDirectory";
import { MysqldCrashRecorder } from "./crashReason";

let folder = "";
const file = (): string => join(folder, "last-end.json");
beforeEach(() => void (folder = createTemporaryDirectory()));
const NOON = new Date("2026-11-21T12:00:00Z");
const LATER = new Date("2026-11-21T13:00:00Z");

test("records a crash with its last errors, and reports it in the next container too", async () => {
  const recorder = new MysqldCrashRecorder(file());
  recorder.recordStart();
  for (let i = 0; i < 7; i += 1) recorder.recordError(`[ERROR] ${i}`);
  recorder.recordExit("exited unexpectedly: SIGSEGV", NOON);
  await recorder.waitUntilSaved();
  const end = {
    at: NOON.toISOString(),
    how: "exited unexpectedly: SIGSEGV",
    errors: [2, 3, 4, 5, 6].map((i) => `[ERROR] ${i}`),
  };
  expect(recorder.lastCrash).toEqual(end);
  expect(new MysqldCrashRecorder(file(), LATER).lastCrash).toEqual(end);
});

test("a requested exit does not replace the previous crash report", async () => {
  const recorder = new MysqldCrashRecorder(file());
  recorder.recordStart();
  recorder.recordExit("exited unexpectedly: code 1", NOON);
  recorder.recordStart();
  recorder.recordError("[ERROR] while it stops");
  recorder.recordExit(undefined, LATER);
  await recorder.waitUntilSaved();
  expect(new MysqldCrashRecorder(file(), LATER).lastCrash).toMatchObject({
    at: NOON.toISOString(),
    errors: [],
  });
});

test("reports the last errors of a mysqld that was terminated with its container", async () => {
  const recorder = new MysqldCrashRecorder(file());
  recorder.recordStart();
  recorder.recordError("[ERROR] out of memory");
  await recorder.waitUntilSaved();
  expect(new MysqldCrashRecorder(file(), LATER).lastCrash).toEqual({
    at: LATER.toISOString(),
    errors: ["[ERROR] out of memory"],
    how: "was terminated together with its container; the cause was not recorded",
  });
});

test("reports no crash if the state file cannot be read", () =>
  expect(new MysqldCrashRecorder(folder).lastCrash).toBeUndefined());

test.each([
  ["is observed", true],
  ["takes the container with it", false],
])("omits old errors from an exit that %s", async (_, isObserved) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const recorder = new MysqldCrashRecorder(file());
  recorder.recordStart();
  recorder.recordError("[ERROR] old");
  vi.advanceTimersByTime(8_000);
  recorder.recordError("[ERROR] recent");
  vi.advanceTimersByTime(3_000);
  if (isObserved) recorder.recordExit("exited unexpectedly: SIGKILL", NOON);
  await recorder.waitUntilSaved();
  expect(new MysqldCrashRecorder(file(), LATER).lastCrash?.errors).toEqual(["[ERROR] recent"]);
});
