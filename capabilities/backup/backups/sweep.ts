/**
 * Sweeps all MySQLBackups for unfinished, deleted and expired ones, and triggers schedules and store checks.
 */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { formatValidationProblem } from "../../../api/kinds/problem";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { KubeObject } from "../../../lib/kube/objects";
import { PerObjectController, type ObjectControllerDependencies } from "../../core/records/objectController";
import { getRecordClusterKey } from "../../core/records/openRecords";
import { emitRecordEvent, type ClusterRecordStore } from "../../core/records/store";
import { resyncRecords } from "../../core/records/resync";
import { adoptRecreatedBackups } from "./adoption";
import { rejectBackup } from "./monitor";
import type { BackupReconcilerDependencies } from "./kind";
import { LostSnapshotDetector } from "./lostSnapshots";
import { defineBackupRemovalLoop } from "./removal";
import { deleteBackupWithData, BackupScheduleController } from "./scheduleController";
import { defineStoreHealthCheckLoop } from "./storeHealthCheck";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";

type Backup = MySQLBackup & KubeObject;

/** Runs the backup tasks that are independent of a cluster's reconcile. */
export class BackupSweeper {
  readonly removals;
  readonly schedules;
  readonly surveys;
  private readonly lost;

  constructor(
    private readonly ports: ObjectControllerDependencies,
    settings: ControllerSettings,
    private readonly known: BackupReconcilerDependencies,
  ) {
    this.removals = new PerObjectController(defineBackupRemovalLoop(ports, settings), ports);
    this.schedules = new BackupScheduleController(ports, known.book, (backup) => this.isNeeded(backup));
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
        },
        expire: (store, backup) => this.expire(store, backup),
        refuse: (store, backup, problem) =>
          rejectBackup({ store, book }, backup, "Refused", formatValidationProblem(problem)),
      },
      now,
    );
    all.forEach((backup) => this.removals.enqueueIfDue(backup));
    await adoptRecreatedBackups(this.ports, all, this.known.getCluster);
    await Promise.all([this.schedules.sweep(all, schedules), this.surveys.sweep(), this.lost.check(all)]);
    return keys;
  }

  private isNeeded(backup: MySQLBackup): boolean {
    return this.known.isNeeded?.(backup) === true || this.known.book.mayHaveDifferentials(backup);
  }

  /**
   * Keeps a cluster's last successful backup and the archive's base backups, because restores depend on them.
   */
  private async expire(
    store: Pick<ClusterRecordStore<Backup>, "kube" | "log" | "now">,
    backup: Backup,
  ): Promise<void> {
    const { namespace, name } = backup.metadata;
    const { good, former } = this.known.book.summarise(getRecordClusterKey(backup), () => true);
    if ((good ?? former)?.key === `${namespace}/${name}` || this.isNeeded(backup)) return;
    await deleteBackupWithData(store.kube, backup);
    await emitRecordEvent(
      store,
      backup,
      "Expired",
      `Deleting the backup and its data: it expired ${backup.spec.expires ?? ""} after it finished (spec.expires).`,
    );
  }
}
