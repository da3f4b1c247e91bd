/**
 * Sweeps all MySQLBackups for unfinished, deleted and expired ones, and triggers schedules and store checks.
 */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { formatValidationProblem } from "../../../api/kinds/problem";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { KubeObject } from "../../../lib/kube/objects";
import { PerObjectController, type ObjectControllerDependencies } from "../../core/records/objectController";
import { emitRecordEvent, type ClusterRecordStore } from "../../core/records/store";
import { resyncRecords } from "../../core/records/resync";
import { adoptRecreatedBackups } from "./adoption";
import { BackupDeletionGuard } from "./deletionGuard";
import { rejectBackup } from "./monitor";
import type { BackupReconcilerDependencies } from "./kind";
import { LostSnapshotDetector } from "./lostSnapshots";
import { defineBackupRemovalLoop } from "./removal";
import { BackupScheduleController } from "./scheduleController";
import { isBackupExpired } from "./status";
import { defineStoreHealthCheckLoop } from "./storeHealthCheck";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";

type Backup = MySQLBackup & KubeObject;

/** Runs the backup tasks that are independent of a cluster's reconcile. */
export class BackupSweeper {
  readonly removals;
  readonly schedules;
  readonly storeChecks;
  private readonly lostSnapshots;
  private readonly guard;

  constructor(
    private readonly dependencies: ObjectControllerDependencies,
    settings: ControllerSettings,
    private readonly caches: BackupReconcilerDependencies,
  ) {
    this.removals = new PerObjectController(defineBackupRemovalLoop(dependencies, settings), dependencies);
    this.guard = new BackupDeletionGuard(dependencies, caches);
    this.schedules = new BackupScheduleController(dependencies, caches, this.guard);
    this.storeChecks = new PerObjectController(
      defineStoreHealthCheckLoop(dependencies, settings),
      dependencies,
    );
    this.lostSnapshots = new LostSnapshotDetector(dependencies, settings, caches.historyCache);
  }

  /** Returns the keys of the clusters that need a reconcile. Lists the schedules unless they are given. */
  async sweep(
    now: Date,
    schedules?: readonly (MySQLBackupSchedule & KubeObject)[],
  ): Promise<readonly string[]> {
    const { kube, log } = this.dependencies;
    const { openRecords, historyCache } = this.caches;
    let all: readonly Backup[] = [];
    const keys = await resyncRecords<Backup>(
      {
        kube,
        openRecords,
        log,
        onListed: (found) => {
          all = found;
          historyCache.replaceAll(found);
          this.guard.update(found, now);
        },
        isExemptFromExpiry: this.guard.isKept,
        expire: (store, backup) => this.expire(store, backup),
        onNamespaceDenied: (store, backup, problem) =>
          rejectBackup({ store, historyCache }, backup, "Refused", formatValidationProblem(problem)),
      },
      now,
    );
    all.forEach((backup) => this.removals.enqueueIfDue(backup));
    await adoptRecreatedBackups(this.dependencies, all, this.caches.getCluster);
    const [overdue] = await Promise.all([
      this.schedules.sweep(all, schedules),
      this.storeChecks.sweep(),
      this.lostSnapshots.check(all),
    ]);
    await this.guard.updateStatuses(all, (backup) => overdue.has(backup) || isBackupExpired(backup, now));
    return keys;
  }

  private async expire(
    store: Pick<ClusterRecordStore<Backup>, "kube" | "log" | "now">,
    backup: Backup,
  ): Promise<void> {
    if ((await this.guard.deleteExpired([backup], store.now)).length === 0) return;
    await emitRecordEvent(
      store,
      backup,
      "Expired",
      `Deleting the backup and its data: it expired ${backup.spec.expires ?? ""} after it finished (spec.expires).`,
    );
  }
}
