import { expect, test } from "vitest";
import type { ExternalServerState } from "../../api/wire/externalServer";
import { hasSourceStoppedCommitting, trackSourceQuietPeriod, type SourceQuietPeriod } from "./cutover";

const CLOSED: ExternalServerState = { gtids: "a", isWritable: false, isSealed: false };

/** Polls one state per second and returns the first second at which the source counts as final, or -1. */
function finalAt(states: readonly ExternalServerState[]): number {
  let still: SourceQuietPeriod | undefined;
  return states.findIndex((state, second) => {
    still = trackSourceQuietPeriod(still, state, 1_000 * second);
    return hasSourceStoppedCommitting(state, still, 1_000 * second);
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
