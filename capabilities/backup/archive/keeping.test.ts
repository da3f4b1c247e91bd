/** Members retain binary logs until they are archived, unless disk space runs low. */
import { expect, test } from "vitest";
import { keepingLogs, type Keeping } from "./keeping";

const MINUTE = 60_000;
const DAY = 86_400_000;
const three = (...free: readonly (number | undefined)[]): Keeping["members"] =>
  free.map((part, i) => ({ name: `shop-${i}`, ...(part !== undefined && { free: part }) }));
const all = ["shop-0", "shop-1", "shop-2"];
const week = { intervalMs: 30_000, expireMs: 7 * DAY, before: [], members: three(0.5, 0.5, 0.5) };

test.each<[string, Partial<Keeping> & Pick<Keeping, "lagMs">, boolean, readonly string[]]>([
  ["up to date", { lagMs: 20_000 }, false, []],
  ["a day behind, of a week", { lagMs: DAY }, false, []],
  ["two days behind: nobody deletes any", { lagMs: 2 * DAY }, true, all],
  ["it catches up, and is not there yet", { lagMs: DAY, before: all }, true, all],
  ["it has caught up", { lagMs: 40_000, before: all }, false, []],
  [
    "who has no room any more gives up",
    { lagMs: 3 * DAY, before: all, members: three(0.5, 0.09, 0.5) },
    true,
    ["shop-0", "shop-2"],
  ],
  [
    "who has a little is let be as he was",
    { lagMs: 3 * DAY, before: ["shop-0"], members: three(0.11, 0.11) },
    true,
    ["shop-0"],
  ],
  [
    "who has made room keeps them again",
    { lagMs: 3 * DAY, before: ["shop-0"], members: three(0.5, 0.13) },
    true,
    ["shop-0", "shop-1"],
  ],
  ["nobody has room: it is needed all the same", { lagMs: 3 * DAY, members: three(0.01) }, true, []],
  ["who does not answer keeps them", { lagMs: 3 * DAY, members: three(undefined) }, true, ["shop-0"]],
  ["the shortest time there is", { lagMs: 3 * MINUTE, expireMs: 10 * MINUTE }, true, all],
  ["the same, a little behind", { lagMs: 2 * MINUTE, expireMs: 10 * MINUTE }, false, []],
  [
    "a long interval is no lag",
    { lagMs: 61 * MINUTE, intervalMs: 60 * MINUTE, expireMs: 60 * MINUTE },
    false,
    [],
  ],
  ["they are never deleted anyway", { lagMs: 9 * DAY, expireMs: 0, before: all }, false, []],
])("%s", (_, given, isNeeded, by) => {
  expect(keepingLogs({ ...week, ...given })).toEqual({ isNeeded, by });
});
