/**
 * The files that `make test-series` runs on other MySQL series, by Vitest project. Add a file once it has
 * passed on 8.0.
 */
const FILES = {
  process: ["test/process/fencing.test.ts", "test/process/sweep.test.ts"],
  "process-long": [
    "test/process/long/series.test.ts",
    "test/process/long/failover.test.ts",
    "test/process/long/semisync.test.ts",
    "test/process/long/membership.test.ts",
    "test/process/long/boot.test.ts",
    "test/process/long/tls.test.ts",
    "test/process/long/options.test.ts",
    "test/process/long/logs.test.ts",
    "test/process/long/systemAccounts.test.ts",
    "test/process/long/declaredAccounts.test.ts",
    "test/process/long/backup.test.ts",
    "test/process/long/archive.test.ts",
    "test/process/long/moment.test.ts",
    "test/process/long/dumps.test.ts",
    "test/process/long/exact.test.ts",
    "test/process/long/sqlFiles.test.ts",
    "test/process/long/databases.test.ts",
    "test/process/long/exchange.test.ts",
    "test/process/long/inplace.test.ts",
    "test/process/long/applier.test.ts",
    "test/process/long/upgradeRollback.test.ts",
  ],
} as const;

export type SeriesTestProject = keyof typeof FILES;

export const listSeriesTestFiles = (project: SeriesTestProject): readonly string[] => FILES[project];
