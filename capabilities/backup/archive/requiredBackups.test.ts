import { expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { ArchiveProgressCache } from "./progressCache";
import { createRequiredBackupCheck } from "./requiredBackups";

const backup = {
  kind: "MySQLBackup",
  metadata: { name: "base", namespace: "retail" },
  spec: { cluster: "shop" },
  status: { phase: "Succeeded", path: "5e0c/base/x" },
} as MySQLBackup;

test("keeps backups for seven days after each deletion of their cluster, and while it is being restored", () => {
  let state: { day: number; cluster: MySQLCluster | null };
  const isNeeded = createRequiredBackupCheck(
    new ArchiveProgressCache(),
    () => state.cluster,
    () => new Date(state.day * 86_400_000),
  );
  const checkOnDay = (day: number, cluster: MySQLCluster | null = null): boolean => {
    state = { day, cluster };
    return isNeeded(backup);
  };
  expect([checkOnDay(0), checkOnDay(6), checkOnDay(7)]).toEqual([true, true, false]);
  const restoring = buildSampleCluster({ bootstrap: { restore: { backup: "base" } } });
  expect(checkOnDay(8, restoring)).toBe(true);
  expect(checkOnDay(8, { ...restoring, status: { term: 1, clusterId: "5e0c" } })).toBe(false);
  expect(checkOnDay(9)).toBe(true);
});

const gap = { gtids: "", until: "2026-12-01T09:00:00Z", number: 4 };

test.each([
  ["keeps a first backup that the archiver has not discovered", { needs: [] }, "10:00:59", true],
  ["keeps an undiscovered backup that may close a gap", { needs: ["older"], gap }, "10:00:59", true],
  ["releases a backup that the archiver has had time to discover", { needs: [] }, "10:02:00", false],
  [
    "keeps a backup while an archiver without a window is failing",
    { needs: [], problem: "no primary" },
    "10:02:00",
    true,
  ],
  ["releases a new backup if an older one covers the window", { needs: ["older"] }, "10:00:01", false],
])("%s", (_title, state, reportTime, expected) => {
  const at = `2026-12-01T${reportTime}Z`;
  const cache = new ArchiveProgressCache();
  const archiver = { intervalMs: 5_000, sinceMs: 0, state: { ...state, at, bytes: 0 } };
  cache.update("retail/shop", archiver, undefined);
  const cluster = buildSampleCluster({
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  });
  const isNeeded = createRequiredBackupCheck(
    cache,
    () => ({ ...cluster, status: { clusterId: "5e0c" } }),
    () => new Date(at),
  );
  expect(isNeeded({ ...backup, status: { ...backup.status, endTime: "2026-12-01T10:00:00Z" } })).toBe(
    expected,
  );
});
