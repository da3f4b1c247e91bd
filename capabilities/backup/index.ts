import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import type { MySQLRestore } from "../../api/kinds/mysqlrestore";
import { admission as backupAdmission, validateBackup } from "../../webhooks/mysqlbackup/admission";
import { admission as backupScheduleAdmission } from "../../webhooks/mysqlbackupschedule/admission";
import { admission as backupStoreAdmission } from "../../webhooks/mysqlbackupstore/admission";
import { admission as restoreAdmission, validateRestore } from "../../webhooks/mysqlrestore/admission";
import { bootstrapInitReconciler } from "../bootstrap/init";
import { bootstrapRestoreReconciler } from "../bootstrap/restore";
import type { CapabilityDefinition } from "../capability";
import { watchOwned, watchResource } from "../watching";
import { ArchiveBook } from "./archive/book";
import { neededBy } from "./archive/needed";
import { createArchiveReconciler } from "./archive/reconciler";
import { BackupBook } from "./copies/book";
import { createBackupReconciler, openBackupsBy } from "./copies/reconciler";
import { BackupSweeps } from "./copies/sweep";
import {
  createDataSwapReconciler,
  createRestoreReconciler,
  openRestoresBy,
  sweepRestores,
} from "./restores/reconciler";

export const backupCapability: CapabilityDefinition = {
  name: "backup",
  description: "Takes backups, archives binary logs, and restores or bootstraps clusters",
  admits: {
    MySQLBackup: backupAdmission,
    MySQLBackupSchedule: backupScheduleAdmission,
    MySQLBackupStore: backupStoreAdmission,
    MySQLRestore: restoreAdmission,
  },
  setUp({ kube, log, settings, now, clusters, hasRecordChanged }) {
    const book = new BackupBook();
    const archives = new ArchiveBook();
    const isNeeded = neededBy(archives, clusters.getCached);
    const backups = { open: openBackupsBy(clusters.allowsNamespace), book, rules: validateBackup, isNeeded };
    const restores = { open: openRestoresBy(clusters.allowsNamespace), rules: validateRestore };
    // Schedules, store checks and backup deletion have their own queues, because they outlive a cluster.
    const loops = new BackupSweeps({ kube, log, now }, settings, backups);
    return {
      watches: [
        watchResource<MySQLBackup>(backups.open.kind, (backup, enqueue) => {
          loops.removals.note(backup);
          if (hasRecordChanged(backup)) enqueue(backups.open.note(backup));
        }),
        watchResource<MySQLRestore>(restores.open.kind, (restore, enqueue) => {
          if (hasRecordChanged(restore)) enqueue(restores.open.note(restore));
        }),
        watchResource(loops.schedules.loop.kind, (schedule) => loops.schedules.loop.note(schedule)),
        watchResource(loops.surveys.kind, (store) => loops.surveys.note(store)),
        watchOwned("apps/v1", "Deployment"),
      ],
      reconcilers: [
        bootstrapRestoreReconciler,
        bootstrapInitReconciler,
        createDataSwapReconciler(restores),
        createRestoreReconciler(restores),
        createBackupReconciler(backups),
        createArchiveReconciler(archives),
      ],
      background: [
        { resync: (time) => sweepRestores({ kube, log, open: restores.open }, time) },
        { resync: (time) => loops.sweep(time) },
      ],
      gauges: { backups: () => book.ages(), archives: () => archives.figures(now()) },
    };
  },
};
