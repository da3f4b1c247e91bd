import { expect, test } from "vitest";
import type { ObservedArchiver } from "../../core/reconciler/observedBackups";
import { isArchiveBehind } from "./lag";

const now = new Date("2026-11-21T12:00:00Z");
const ago = (minutes: number): Date => new Date(now.getTime() - 60_000 * minutes);
const at = now.toISOString();

test.each<[string, Partial<ObservedArchiver> & { readonly madeAgo: number }, number | undefined, boolean]>([
  [
    "is not behind when it is up to date",
    { madeAgo: 600, state: { at, bytes: 1, to: ago(1).toISOString() } },
    2,
    false,
  ],
  ["is not behind before the first backup", { madeAgo: 600, state: { at, bytes: 1 } }, undefined, false],
  ["is behind after six minutes without a report", { madeAgo: 600 }, 6, true],
  ["is behind after two minutes with a known blocker", { madeAgo: 600, trouble: "x" }, 2, true],
  [
    "is behind when a missing store has kept it from ever starting",
    { madeAgo: 600, trouble: "x" },
    undefined,
    true,
  ],
  ["is not behind just after a ten-hour stop", { madeAgo: 1 }, 600, false],
  ["is not behind while the cluster is stopped", { madeAgo: 600, rests: true }, 600, false],
  ["is not behind within ten long intervals", { madeAgo: 600, intervalMs: 600_000 }, 90, false],
  ["is behind after more than ten long intervals", { madeAgo: 600, intervalMs: 600_000 }, 101, true],
])("the archive %s", (_, { madeAgo, ...found }, toldAgo, expected) => {
  const archive = { intervalMs: 30_000, sinceMs: ago(madeAgo).getTime(), ...found };
  const before = toldAgo === undefined ? undefined : { restorableTo: ago(toldAgo).toISOString() };
  expect(isArchiveBehind(archive, before, now)).toBe(expected);
});
