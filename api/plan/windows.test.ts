import { expect, test } from "vitest";
import { isAnyWindowOpen, findNextWindow, findOpenWindow, type MaintenanceWindows } from "./windows";

const sundays: MaintenanceWindows = [{ schedule: "0 3 * * 0", duration: "2h" }];
const berlin: MaintenanceWindows = [{ schedule: "0 3 * * *", duration: "30m", timeZone: "Europe/Berlin" }];
const overNight: MaintenanceWindows = [{ schedule: "0 23 * * *", duration: "4h" }];
const hourly: MaintenanceWindows = [{ schedule: "0 * * * *", duration: "2h" }];
const unknownZone: MaintenanceWindows = [{ schedule: "0 3 * * 0", duration: "2h", timeZone: "Mars/Base" }];

test.each<[what: string, windows: MaintenanceWindows | undefined, now: string, open: boolean]>([
  ["no windows", undefined, "2026-11-22T03:30:00Z", false],
  ["a second before the start", sundays, "2026-11-22T02:59:59Z", false],
  ["at the start", sundays, "2026-11-22T03:00:00Z", true],
  ["just before the end", sundays, "2026-11-22T04:59:59.999Z", true],
  ["at its end", sundays, "2026-11-22T05:00:00Z", false],
  ["on another day", sundays, "2026-11-23T03:30:00Z", false],
  ["winter in Berlin", berlin, "2026-11-22T02:10:00Z", true],
  ["summer in Berlin", berlin, "2026-07-22T01:10:00Z", true],
  ["summer in Berlin, at the UTC time that applies in winter", berlin, "2026-07-22T02:10:00Z", false],
  ["over midnight", overNight, "2026-11-23T01:00:00Z", true],
  ["one of two windows", [...sundays, ...overNight], "2026-11-23T01:00:00Z", true],
  ["hourly for two hours, just before the next", hourly, "2026-11-22T02:59:59.500Z", true],
  ["an unknown time zone", unknownZone, "2026-11-22T03:30:00Z", false],
])("decides whether a window is open: %s", (_, windows, now, open) => {
  expect(isAnyWindowOpen(windows, new Date(now))).toBe(open);
});

test("finds the earliest next window, and the open window that closes last", () => {
  const now = new Date("2026-11-22T03:00:00Z");
  const long: MaintenanceWindows = [{ schedule: "0 1 * * 0", duration: "9h" }];
  expect(findOpenWindow([...sundays, ...long], now)?.until).toEqual(new Date("2026-11-22T10:00:00Z"));
  expect(findNextWindow([...sundays, ...overNight], now)).toEqual({
    from: new Date("2026-11-22T23:00:00Z"),
    until: new Date("2026-11-23T03:00:00Z"),
  });
  expect(findNextWindow(sundays, now)?.from).toEqual(new Date("2026-11-29T03:00:00Z"));
  expect(findNextWindow([{ schedule: "0 3 30 2 *", duration: "2h" }], now)).toBeUndefined();
});
