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
  expect(checkOnDay(8, { ...restoring, status: { term: 1 } })).toBe(false);
  expect(checkOnDay(9)).toBe(true);
});
