/** Defines MySQLBackup as a record kind: when a backup is finished, and which fields are cached. */
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { MYSQLBACKUPSCHEDULE_KIND } from "../../../api/kinds/mysqlbackupschedule";
import { MYSQLBACKUPSTORE_KIND } from "../../../api/kinds/mysqlbackupstore";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import type { Problem } from "../../../api/kinds/problem";
import { KEEP, type Right } from "../../../api/kinds/rights";
import { withOwnWords } from "../../../kube/trim";
import type { RecordKind } from "../../records/kind";
import type { OpenRecords } from "../../records/openRecords";
import type { RecordStore } from "../../records/store";
import type { BackupBook } from "./book";
import { isEnded, isExpired } from "./record";

/** Repeats the admission webhook's validation of a backup against its cluster. */
export type BackupRules = (backup: MySQLBackup, cluster: MySQLCluster) => readonly Problem[];

export interface Backups {
  readonly open: OpenRecords<MySQLBackup>;
  readonly book: BackupBook;
  readonly rules: BackupRules;
  readonly isNeeded?: Needed;
}

/**
 * Returns true if point-in-time recovery needs the backup, or if that is unknown. Such a backup is kept
 * regardless of its age.
 */
export type Needed = (backup: MySQLBackup) => boolean;

export type BackupStore = RecordStore<MySQLBackup>;

export const BACKUPS: RecordKind<MySQLBackup> = {
  kind: MYSQLBACKUP_KIND,
  isEnded,
  isExpired: (backup, now) => backup.metadata.deletionTimestamp === undefined && isExpired(backup, now),
  trim: (object) => inBrief(object as MySQLBackup),
};

export const RIGHTS: readonly Right[] = [
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLBACKUP_KIND],
    verbs: KEEP,
    why: "runs backups, creates scheduled backups and deletes expired ones",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLBACKUPSCHEDULE_KIND, MYSQLBACKUPSTORE_KIND],
    verbs: ["get", "list", "watch"],
    why: "reads backup schedules and store locations",
  },
  {
    apiVersion: API_VERSION,
    kinds: [MYSQLBACKUP_KIND, MYSQLBACKUPSCHEDULE_KIND, MYSQLBACKUPSTORE_KIND],
    part: "status",
    verbs: ["patch"],
    why: "reports progress and results",
  },
];

/** Drops the large fields, such as the GTID set and all conditions except a failure. */
function inBrief(object: MySQLBackup): MySQLBackup {
  const { apiVersion, kind, metadata, spec, status } = withOwnWords(object) as MySQLBackup;
  const { phase, path, snapshot, startTime, endTime, conditions } = status ?? {};
  const failure = (conditions ?? []).filter(({ type, status: is }) => type === "Failed" && is === "True");
  const { cluster, clusterNamespace, expires, deletionPolicy, databases } = spec;
  const named = { cluster, ...(clusterNamespace !== undefined && { clusterNamespace }) };
  return {
    apiVersion,
    kind,
    metadata,
    spec: {
      ...named,
      ...(expires !== undefined && { expires }),
      ...(deletionPolicy && { deletionPolicy }),
      ...(databases && { databases }),
    },
    status: {
      ...(phase && { phase }),
      ...(path !== undefined && { path }),
      ...(snapshot !== undefined && { snapshot }),
      ...(startTime !== undefined && { startTime }),
      ...(endTime !== undefined && { endTime }),
      conditions: failure,
    },
  };
}

/** Returns the name of the schedule that created the backup. */
export const scheduleOf = ({ metadata }: MySQLBackup): string | undefined =>
  metadata.labels?.[LABEL.schedule];
