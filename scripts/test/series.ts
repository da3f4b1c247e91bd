/**
 * What `make series` runs on another series of MySQL: the files that have passed on 8.0. One that passes
 * there for the first time is added here.
 */

/** By project of vitest, each with its folder. */
const FILES = {
  process: { folder: "test/process", names: ["fencing", "sweep"] },
  "process-long": {
    folder: "test/process/long",
    names: [
      ...["series", "failover", "semisync", "membership", "boot", "tls", "options", "logs"],
      ...["systemAccounts", "declaredAccounts"],
      ...["backup", "archive", "moment", "dumps", "exact", "sqlFiles", "databases", "exchange"],
      ...["inplace", "applier", "upgradeRollback"],
    ],
  },
} as const;

export type SeriesProject = keyof typeof FILES;

export const seriesFiles = (project: SeriesProject): readonly string[] =>
  FILES[project].names.map((name) => `${FILES[project].folder}/${name}.test.ts`);
