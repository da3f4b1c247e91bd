import { expect, test } from "vitest";
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import { chooseRebuildBackup } from "./chooseBackup";

const buildBackup = (version: string, day: number) =>
  ({
    metadata: { name: version },
    status: { phase: "Succeeded", path: "id/base/x", version, endTime: `2026-11-0${day}T00:00:00Z` },
  }) as MySQLBackup;

test.each([
  { series: "8.0", versions: ["8.0.33", "8.4.2"], choice: { name: "8.0.33" } },
  { series: "8.4", versions: ["8.0.33"], choice: { name: "8.0.33" } },
  {
    series: "9.7",
    versions: ["8.0.33"],
    choice: { refused: expect.stringContaining("MySQL 9.7 cannot open") },
  },
])(
  "a rebuild on $series uses only a backup that it can open, given $versions",
  ({ series, versions, choice }) => {
    const backups = versions.map((version, at) => buildBackup(version, at + 1));
    expect(chooseRebuildBackup(backups, { cluster: "shop", folder: "id", series })).toEqual(choice);
  },
);
