import { expect, test } from "vitest";
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import { chooseRebuildBackup } from "./chooseBackup";

const cluster = { ...buildSampleCluster(), status: { clusterId: "id" } };

const buildBackup = (version: string, day: number) =>
  ({
    metadata: { name: version, namespace: "retail" },
    spec: { cluster: "shop" },
    status: { phase: "Succeeded", path: "id/base/x", version, endTime: `2026-11-0${day}T00:00:00Z` },
  }) as MySQLBackup;

test.each([
  { series: "8.0", versions: ["8.0.33", "8.4.2"], choice: { name: "8.0.33" } },
  { series: "8.4", versions: ["8.0.33"], choice: { name: "8.0.33" } },
  {
    series: "9.7",
    versions: ["8.0.33"],
    choice: { refusal: expect.stringContaining("MySQL 9.7 cannot open") },
  },
])(
  "a rebuild on $series uses only a backup that it can open, given $versions",
  ({ series, versions, choice }) => {
    const backups = versions.map((version, at) => buildBackup(version, at + 1));
    expect(chooseRebuildBackup(backups, { cluster, series })).toEqual(choice);
  },
);

test("a rebuild uses no backup of a former timeline, or of the original of a copy", () => {
  const backups = [buildBackup("8.4.2", 1)];
  const refusal = { refusal: expect.stringContaining("no successful physical backup") };
  const status = { clusterId: "id", backup: { timelineStarts: ["2026-11-02T00:00:00Z"] } };
  expect(chooseRebuildBackup(backups, { cluster: { ...cluster, status } })).toEqual(refusal);
  const metadata = { ...cluster.metadata, annotations: { "porpoise.dev/backup-writer": "another-uid" } };
  expect(chooseRebuildBackup(backups, { cluster: { ...cluster, metadata } })).toEqual(refusal);
});
