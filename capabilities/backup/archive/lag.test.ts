import { expect, test } from "vitest";
import type { ObservedArchiver } from "../../core/reconciler/observedBackups";
import { isArchiveBehind } from "./lag";

const now = new Date("2026-11-21T12:00:00Z");
const ago = (minutes: number): Date => new Date(now.getTime() - 60_000 * minutes);
const at = now.toISOString();

test.each<[string, Partial<ObservedArchiver> & { readonly ageMinutes: number }, number | undefined, boolean]>(
  [
    [
      "is not behind when it is up to date",
      { ageMinutes: 600, state: { at, bytes: 1, to: ago(1).toISOString() } },
      2,
      false,
    ],
    ["is not behind before the first backup", { ageMinutes: 600, state: { at, bytes: 1 } }, undefined, false],
    ["is behind after six minutes without a report", { ageMinutes: 600 }, 6, true],
    ["is behind after two minutes with a known blocker", { ageMinutes: 600, problem: "x" }, 2, true],
    [
      "is behind when a missing store has kept it from ever starting",
      { ageMinutes: 600, problem: "x" },
      undefined,
      true,
    ],
    ["is not behind just after a ten-hour stop", { ageMinutes: 1 }, 600, false],
    ["is not behind while the cluster is stopped", { ageMinutes: 600, isStopped: true }, 600, false],
    ["is not behind within ten long intervals", { ageMinutes: 600, intervalMs: 600_000 }, 90, false],
    ["is behind after more than ten long intervals", { ageMinutes: 600, intervalMs: 600_000 }, 101, true],
  ],
)("the archive %s", (_, { ageMinutes, ...found }, reportAgeMinutes, expected) => {
  const archive = { intervalMs: 30_000, sinceMs: ago(ageMinutes).getTime(), ...found };
  const before =
    reportAgeMinutes === undefined ? undefined : { restorableTo: ago(reportAgeMinutes).toISOString() };
  expect(isArchiveBehind(archive, before, now)).toBe(expected);
});
