/** Defines MySQLBackup as a record kind: when a backup is finished, and which fields are cached. */
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLBACKUPSCHEDULE_KIND } from "../../../api/kinds/mysqlbackupschedule";
import { MYSQLBACKUPSTORE_KIND } from "../../../api/kinds/mysqlbackupstore";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { ValidationProblem } from "../../../api/kinds/problem";
import { MANAGED_RESOURCE_VERBS, type RbacPermission } from "../../../api/kinds/permissions";
import { withoutThirdPartyMetadata } from "../../../lib/kube/trim";
import type { RecordKindDefinition } from "../../core/records/kind";
import type { OpenRecordIndex } from "../../core/records/openRecords";
import { REQUEST_HISTORY_PERMISSION } from "../../core/records/requestHistory";
import type { ClusterRecordStore } from "../../core/records/store";
import type { BackupHistoryCache } from "./historyCache";
import { buildRecreatedBackupStatus, isBackupFinished, isBackupExpired } from "./status";
import { getRecordedBackupStore } from "../jobs/restoreSource";

/** Repeats the admission webhook's validation of a backup against its cluster. */
export type BackupValidator = (backup: MySQLBackup, cluster: MySQLCluster) => readonly ValidationProblem[];

export interface BackupReconcilerDependencies {
  readonly openRecords: OpenRecordIndex<MySQLBackup>;
  readonly historyCache: BackupHistoryCache;
  readonly validate: BackupValidator;
  readonly isBackupRequired?: RequiredBackupCheck;
  /** Looks up a cached cluster by "namespace/name". */
  readonly getCluster?: (key: string) => MySQLCluster | null | undefined;
  readonly listClusters?: () => readonly MySQLCluster[];
}

/**
 * Returns true if point-in-time recovery needs the backup, or if that is unknown. Such a backup is kept
 * regardless of its age.
 */
export type RequiredBackupCheck = (backup: MySQLBackup) => boolean;

export type BackupRecordStore = ClusterRecordStore<MySQLBackup>;

export const BACKUP_RECORD_KIND: RecordKindDefinition<MySQLBackup> = {
  kind: MYSQLBACKUP_KIND,
  isFinished: isBackupFinished,
  isExpired: (backup, now) => backup.metadata.deletionTimestamp === undefined && isBackupExpired(backup, now),
  getOutcomeDetails: (backup) => {
    const { endTime, path, snapshot, base } = backup.status ?? {};
    const store = getRecordedBackupStore(backup).name;
    return { endTime, ...(path !== undefined && { data: { store, path, snapshot, base } }) };
  },
  buildRecreatedStatus: buildRecreatedBackupStatus,
  trim: (object) => trimBackup(object as MySQLBackup),
};

export const BACKUP_PERMISSIONS: readonly RbacPermission[] = [
  REQUEST_HISTORY_PERMISSION,
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLBACKUP_KIND],
    verbs: MANAGED_RESOURCE_VERBS,
    reason: "runs backups, creates scheduled backups and deletes expired ones",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLBACKUPSCHEDULE_KIND, MYSQLBACKUPSTORE_KIND],
    verbs: ["get", "list", "watch"],
    reason: "reads backup schedules and store locations",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLBACKUP_KIND, MYSQLBACKUPSCHEDULE_KIND, MYSQLBACKUPSTORE_KIND],
    subresource: "status",
    verbs: ["patch"],
    reason: "reports progress and results",
  },
];

/** Drops the large fields, such as the GTID set and all conditions except a failure. */
function trimBackup(object: MySQLBackup): MySQLBackup {
  const { apiVersion, kind, metadata, spec, status } = withoutThirdPartyMetadata(object) as MySQLBackup;
  const { phase, path, snapshot, sourceVolumeDeleted, startTime, endTime, conditions } = status ?? {};
  const { type, base, size, source, location, store, version, dataTime, timelineStart, keptBecause } =
    status ?? {};
  const failure = (conditions ?? []).filter((one) => one.type === "Failed" && one.status === "True");
  const { cluster, clusterNamespace, expires, deletionPolicy, databases } = spec;
  const named = { cluster, ...(clusterNamespace !== undefined && { clusterNamespace }) };
  return {
    apiVersion,
    kind,
    metadata,
    spec: {
      ...named,
      method: spec.method,
      store: spec.store,
      ...(expires !== undefined && { expires }),
      ...(deletionPolicy && { deletionPolicy }),
      ...(databases && { databases }),
    },
    status: {
      ...(phase && { phase }),
      ...(path !== undefined && { path }),
      ...(snapshot !== undefined && { snapshot }),
      ...(sourceVolumeDeleted && { sourceVolumeDeleted }),
      ...(startTime !== undefined && { startTime }),
      ...(endTime !== undefined && { endTime }),
      type,
      base,
      size,
      source,
      location,
      store,
      version,
      dataTime,
      timelineStart,
      keptBecause,
      conditions: failure,
    },
  };
}

export const getBackupScheduleName = ({ metadata }: MySQLBackup): string | undefined =>
  metadata.labels?.[LABEL.schedule];
