import { expect, test } from "vitest";
import {
  meetsBackupGoal,
  computeBackupRatios,
  buildBackupResultRows,
  type BackupMeasurements,
} from "./results";

const MIB = 2 ** 20;
const MEASUREMENTS: BackupMeasurements = {
  dataGib: 3,
  cp: [90 * MIB, 100 * MIB, 300 * MIB],
  backup: [40 * MIB, 60 * MIB],
  restore: [55 * MIB],
  backupPeakBytes: [300 * MIB, 400.4 * MIB],
  restorePeakBytes: [200 * MIB],
  baselineCommitRates: [100, 110, 90],
  backupCommitRates: [80],
  writeRates: [200],
  replayRates: [500],
};

test("backup ratios compare medians, and memory is the peak of any Job", () => {
  expect(computeBackupRatios(MEASUREMENTS)).toEqual({
    "backup / cp": 0.5,
    "restore / cp": 0.55,
    "writes beside a backup / alone": 0.8,
    "archive applied / written": 2.5,
    "memory of a Job, MiB": 400,
  });
});

test("a missing measurement produces no row and meets no goal", () => {
  const none = { ...MEASUREMENTS, replayRates: [] };
  expect(computeBackupRatios(none)["archive applied / written"]).toBeNaN();
  expect(meetsBackupGoal("archive applied / written", NaN)).toBe(false);
  expect(buildBackupResultRows(none).map(({ row }) => row)).not.toContain("3 GiB: applied from the archive");
});

test.each([
  ["backup / cp", 0.5, true],
  ["backup / cp", 0.49, false],
  ["memory of a Job, MiB", 512, true],
  ["memory of a Job, MiB", 513, false],
] as const)("goal '%s' is met by %d: %s", (what, value, reached) => {
  expect(meetsBackupGoal(what, value)).toBe(reached);
});
