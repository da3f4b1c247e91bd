/** Builds the backups, clusters and schedules of November 2026 that the tests of retention share. */
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLBackup, MySQLBackupSpec, MySQLBackupStatus } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule, MySQLBackupScheduleSpec } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { buildSampleCluster } from "./fakes";

export const onDay = (day: number, time = "02:30:00"): string =>
  `2026-11-${String(day).padStart(2, "0")}T${time}Z`;

interface BackupOverrides {
  readonly folder?: string;
  readonly namespace?: string;
  readonly spec?: Partial<MySQLBackupSpec>;
  readonly status?: MySQLBackupStatus;
}

/** A successful backup of retail/shop by schedule `nightly`. */
export function buildDailyBackup(
  name: string,
  day: number,
  { folder = "real", namespace = "retail", spec, status }: BackupOverrides = {},
): MySQLBackup {
  return {
    apiVersion: API_VERSION,
    kind: "MySQLBackup",
    metadata: {
      name,
      namespace,
      uid: name,
      creationTimestamp: onDay(day),
      labels: { [LABEL.schedule]: "nightly" },
    },
    spec: { cluster: "shop", ...(namespace !== "retail" && { clusterNamespace: "retail" }), ...spec },
    status: {
      phase: "Succeeded",
      path: `${folder}/base/${name}`,
      startTime: onDay(day),
      dataTime: onDay(day, "02:35:00"),
      endTime: onDay(day, "02:40:00"),
      ...status,
    },
  };
}

export const buildServingCluster = (
  clusterId: string,
  status: MySQLCluster["status"] = {},
  spec: MySQLClusterSpec = {},
): MySQLCluster => ({
  ...buildSampleCluster(spec),
  status: { clusterId, term: 1, primary: "shop-0", ...status },
});

/** Its next run is not due in November. */
export const buildIdleSchedule = (spec: Partial<MySQLBackupScheduleSpec> = {}): MySQLBackupSchedule => ({
  apiVersion: API_VERSION,
  kind: "MySQLBackupSchedule",
  metadata: { name: "nightly", namespace: "retail", uid: "s1", generation: 1, creationTimestamp: onDay(1) },
  spec: { cluster: "shop", schedule: "0 0 1 1 *", ...spec },
  status: { phase: "Active", observedGeneration: 1, nextRun: "2027-01-01T00:00:00Z" },
});
