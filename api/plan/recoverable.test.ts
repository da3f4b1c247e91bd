import { expect, test } from "vitest";
import {
  isInCurrentHistory,
  selectLastBackups,
  type CurrentHistory,
  type RecoverableBackup,
} from "./recoverable";

const day = (number: number): string => new Date(Date.UTC(2026, 10, number)).toISOString();
const on = (number: number, more: Partial<RecoverableBackup> = {}, folder = "a"): RecoverableBackup => ({
  path: `${folder}/base/${number}`,
  begunAt: day(number),
  ...more,
});

test.each<[string, RecoverableBackup[], number[], Omit<CurrentHistory, "folder">?]>([
  ["the newest backup of one history", [on(1), on(3), on(2)], [3]],
  ["the newest backup of each folder", [on(1, {}, "old"), on(2, {}, "old"), on(3), on(4)], [2, 4]],
  ["the newest backup of each timeline", [on(1), on(2), on(4), on(5)], [2, 5], { timelineStarts: [day(3)] }],
  [
    "the timelines that were recorded in a former folder",
    [on(1, {}, "old"), on(3, { timelineStart: day(2) }, "old"), on(4, { timelineStart: day(2) }, "old")],
    [1, 4],
  ],
  [
    "a timeline's last backup although another began before the fork was noticed",
    [on(1), on(3), on(5)],
    [1, 3, 5],
    { timelineEnds: [day(2)], timelineStarts: [day(4)] },
  ],
  ["the last backup that the archive confirms", [on(1), on(2), on(4)], [2, 4], { archivedUntil: day(3) }],
  ["a complete backup instead of a newer partial dump", [on(1), on(2, { isPartial: true })], [1]],
  ["a durable backup as well as a newer snapshot", [on(1), on(2, { isSnapshot: true })], [1, 2]],
  ["a durable backup without an older snapshot", [on(1, { isSnapshot: true }), on(2)], [2]],
  [
    "the owner's backups as well as a guest's newer one",
    [on(1), on(2, { isSnapshot: true }), on(3, { isGuest: true }), on(4, { isGuest: true })],
    [1, 2, 4],
  ],
  ["the backup with the newest data", [on(1, { dataAt: day(3) }), on(2)], [1]],
  ["the newest real backup as well as one from the future", [on(1), on(2), on(29)], [2, 29]],
  [
    "the latest request after another backup's wrong date has passed",
    [on(9, { requestedAt: day(1) }), on(2, { requestedAt: day(2) }), on(3, { requestedAt: day(3) })],
    [3, 9],
  ],
])("selectLastBackups keeps %s", (_, backups, days, timelines = {}) => {
  const kept = selectLastBackups(backups, new Date(day(20)), { folder: "a", ...timelines });
  expect([...kept].map(({ begunAt }) => new Date(begunAt).getUTCDate()).sort((a, b) => a - b)).toEqual(days);
});

test("the current history is the latest timeline of the cluster's folder", () => {
  const current = { folder: "a", timelineStarts: [day(2), day(4)] };
  const backups = [on(1), on(3), on(4), on(5, {}, "a-copy-1")];
  expect(backups.map((one) => isInCurrentHistory(one, current))).toEqual([false, false, true, false]);
});
