import { expect, test } from "vitest";
import type { FoundArchive } from "../../run/observedBackups";
import { isLate } from "./lag";

const now = new Date("2026-11-21T12:00:00Z");
const ago = (minutes: number): Date => new Date(now.getTime() - 60_000 * minutes);
const at = now.toISOString();

test.each<[string, Partial<FoundArchive> & { readonly madeAgo: number }, number | undefined, boolean]>([
  ["up to date", { madeAgo: 600, state: { at, bytes: 1, to: ago(1).toISOString() } }, 2, false],
  ["ahead of the first backup", { madeAgo: 600, state: { at, bytes: 1 } }, undefined, false],
  ["six minutes without a word", { madeAgo: 600 }, 6, true],
  ["two minutes, and it is known why", { madeAgo: 600, trouble: "x" }, 2, true],
  ["never made: its store is not there", { madeAgo: 600, trouble: "x" }, undefined, true],
  ["made a moment ago, after a stop of ten hours", { madeAgo: 1 }, 600, false],
  ["of a stopped cluster", { madeAgo: 600, rests: true }, 600, false],
  ["within ten long intervals", { madeAgo: 600, intervalMs: 600_000 }, 90, false],
  ["beyond them", { madeAgo: 600, intervalMs: 600_000 }, 101, true],
])("the archive %s", (_, { madeAgo, ...found }, toldAgo, expected) => {
  const archive = { intervalMs: 30_000, sinceMs: ago(madeAgo).getTime(), ...found };
  const before = toldAgo === undefined ? undefined : { restorableTo: ago(toldAgo).toISOString() };
  expect(isLate(archive, before, now)).toBe(expected);
});
