import { expect, onTestFinished, test, vi } from "vitest";
import type { ExternalServerState } from "../../api/wire/externalServer";
import {
  hasSourceStoppedCommitting,
  MigrationCutover,
  trackSourceQuietPeriod,
  type SourceQuietPeriod,
} from "./cutover";

const CLOSED: ExternalServerState = { gtids: "a", isWritable: false, isSealed: false };

/** Polls one state per second and returns the first second at which the source counts as final, or -1. */
function finalAt(states: readonly ExternalServerState[]): number {
  let quietPeriod: SourceQuietPeriod | undefined;
  return states.findIndex((state, second) => {
    quietPeriod = trackSourceQuietPeriod(quietPeriod, state, 1_000 * second);
    return hasSourceStoppedCommitting(state, quietPeriod, 1_000 * second);
  });
}

test("a source that rejects writes from all accounts is final immediately", () => {
  expect(
    finalAt([
      { ...CLOSED, isSealed: true, open: "a silent one" },
      { ...CLOSED, isSealed: true },
    ]),
  ).toBe(1);
});

test("a source that administrators can write to must stay read-only and idle for three seconds", () => {
  const later = { ...CLOSED, gtids: "b" };
  expect(finalAt([CLOSED, CLOSED, CLOSED, CLOSED])).toBe(3);
  expect(finalAt([CLOSED, CLOSED, later, later, later, later])).toBe(5);
  expect(finalAt([CLOSED, { ...CLOSED, open: "it" }, CLOSED, CLOSED, CLOSED])).toBe(-1);
});

const heartbeat = (beat: number, id = "first"): ExternalServerState => ({
  ...CLOSED,
  gtids: String(beat),
  lastChange: { id },
});

test("only changes to migrated data restart the quiet period", () => {
  expect(finalAt([0, 1, 2, 3].map((beat) => heartbeat(beat)))).toBe(3);
  expect(finalAt([0, 1, 2, 3, 4, 5].map((beat) => heartbeat(beat, beat < 2 ? "first" : "second")))).toBe(5);
});

test("does not promote when a lagging link turns out to have missed changes", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let [beats, changes, promotions, isChanging] = [0, 0, 0, true];
  const cutover = new MigrationCutover({
    readSource: () => Promise.resolve(heartbeat(beats++, String(changes))),
    countMissing() {
      if (isChanging) changes++;
      return Promise.resolve(0);
    },
    endBlockingSessions: () => undefined,
    promote: () => Promise.resolve(void promotions++),
    onError: (error) => expect.unreachable(String(error)),
  });
  cutover.requestFor(20_000);
  await vi.advanceTimersByTimeAsync(10_000);
  expect([changes > 0, promotions]).toEqual([true, 0]);
  isChanging = false;
  await vi.advanceTimersByTimeAsync(11_000);
  expect(promotions).toBeGreaterThan(0);
});

test("ends blocking sessions only while the source is read-only and the cutover is requested", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let source: ExternalServerState = { ...CLOSED, open: "the source to become read-only" };
  let calls = 0;
  const cutover = new MigrationCutover({
    readSource: () => Promise.resolve(source),
    countMissing: () => Promise.resolve(4),
    endBlockingSessions: () => void calls++,
    promote: () => expect.unreachable("transactions are missing"),
    onError: (error) => expect.unreachable(String(error)),
  });
  cutover.requestFor(60_000);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(calls).toBe(0);
  source = CLOSED;
  await vi.advanceTimersByTimeAsync(5_000);
  expect(calls).toBeGreaterThan(0);
  cutover.requestFor(0);
  calls = 0;
  await vi.advanceTimersByTimeAsync(5_000);
  expect(calls).toBe(0);
});
