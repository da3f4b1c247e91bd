/** Members retain binary logs until they are archived, unless disk space runs low. */
import { expect, test } from "vitest";
import { decideBinlogRetention, type BinlogRetentionInput } from "./logRetention";

const MINUTE = 60_000;
const DAY = 86_400_000;
const membersWithFreeSpace = (...free: readonly (number | undefined)[]): BinlogRetentionInput["members"] =>
  free.map((part, i) => ({ name: `shop-${i}`, ...(part !== undefined && { freeFraction: part }) }));
const all = ["shop-0", "shop-1", "shop-2"];
const week = {
  intervalMs: 30_000,
  expireMs: 7 * DAY,
  suspendedMembers: [],
  members: membersWithFreeSpace(0.5, 0.5, 0.5),
};

test.each<
  [string, Partial<BinlogRetentionInput> & Pick<BinlogRetentionInput, "lagMs">, boolean, readonly string[]]
>([
  ["purges normally when the archive is up to date", { lagMs: 20_000 }, false, []],
  ["purges normally with a lag of one day and an expiry of a week", { lagMs: DAY }, false, []],
  ["suspends purging with a lag of two days and an expiry of a week", { lagMs: 2 * DAY }, true, all],
  ["keeps purging suspended while the archive catches up", { lagMs: DAY, suspendedMembers: all }, true, all],
  ["resumes purging when the archive has caught up", { lagMs: 40_000, suspendedMembers: all }, false, []],
  [
    "resumes purging on a member that is low on space",
    { lagMs: 3 * DAY, suspendedMembers: all, members: membersWithFreeSpace(0.5, 0.09, 0.5) },
    true,
    ["shop-0", "shop-2"],
  ],
  [
    "keeps the setting of a member whose free space is between the thresholds",
    { lagMs: 3 * DAY, suspendedMembers: ["shop-0"], members: membersWithFreeSpace(0.11, 0.11) },
    true,
    ["shop-0"],
  ],
  [
    "suspends purging again on a member that has regained space",
    { lagMs: 3 * DAY, suspendedMembers: ["shop-0"], members: membersWithFreeSpace(0.5, 0.13) },
    true,
    ["shop-0", "shop-1"],
  ],
  [
    "reports that retention is needed even when no member has space",
    { lagMs: 3 * DAY, members: membersWithFreeSpace(0.01) },
    true,
    [],
  ],
  [
    "suspends purging on a member whose free space is unknown",
    { lagMs: 3 * DAY, members: membersWithFreeSpace(undefined) },
    true,
    ["shop-0"],
  ],
  [
    "suspends purging with a lag of three minutes and the shortest expiry",
    { lagMs: 3 * MINUTE, expireMs: 10 * MINUTE },
    true,
    all,
  ],
  [
    "purges normally with a lag of two minutes and the shortest expiry",
    { lagMs: 2 * MINUTE, expireMs: 10 * MINUTE },
    false,
    [],
  ],
  [
    "does not count a long archive interval as lag",
    { lagMs: 61 * MINUTE, intervalMs: 60 * MINUTE, expireMs: 60 * MINUTE },
    false,
    [],
  ],
  [
    "needs no retention when binary logs never expire",
    { lagMs: 9 * DAY, expireMs: 0, suspendedMembers: all },
    false,
    [],
  ],
])("%s", (_, given, isNeeded, retainingMembers) => {
  expect(decideBinlogRetention({ ...week, ...given })).toEqual({ isNeeded, retainingMembers });
});
