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
  readonly surveys;
  private readonly lost;
  private readonly guard;

  constructor(
    private readonly ports: ObjectControllerDependencies,
    settings: ControllerSettings,
    private readonly known: BackupReconcilerDependencies,
  ) {
    this.removals = new PerObjectController(defineBackupRemovalLoop(ports, settings), ports);
    this.guard = new BackupDeletionGuard(ports, known);
    this.schedules = new BackupScheduleController(ports, known, this.guard);
    this.surveys = new PerObjectController(defineStoreHealthCheckLoop(ports, settings), ports);
    this.lost = new LostSnapshotDetector(ports, settings, known.book);
  }

  /** Returns the keys of the clusters that need a reconcile. Lists the schedules unless they are given. */
  async sweep(
    now: Date,
    schedules?: readonly (MySQLBackupSchedule & KubeObject)[],
  ): Promise<readonly string[]> {
    const { kube, log } = this.ports;
    const { open, book } = this.known;
    let all: readonly Backup[] = [];
    const keys = await resyncRecords<Backup>(
      {
        kube,
        open,
        ...(log && { log }),
        listed: (found) => {
          all = found;
          book.replaceAll(found);
          this.guard.update(found, now);
        },
        isKept: this.guard.isKept,
        expire: (store, backup) => this.expire(store, backup),
        refuse: (store, backup, problem) =>
          rejectBackup({ store, book }, backup, "Refused", formatValidationProblem(problem)),
      },
      now,
    );
    all.forEach((backup) => this.removals.enqueueIfDue(backup));
    await adoptRecreatedBackups(this.ports, all, this.known.getCluster);
    const [overdue] = await Promise.all([
      this.schedules.sweep(all, schedules),
      this.surveys.sweep(),
      this.lost.check(all),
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
