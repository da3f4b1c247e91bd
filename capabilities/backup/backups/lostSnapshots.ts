/**
 * Detects VolumeSnapshots that were deleted outside Porpoise. The backup is then marked as failed, and its
 * manifest is deleted so that the archive no longer relies on it.
 */
import { LABEL, MANAGER_NAME } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { getClusterNamespace } from "../../../api/kinds/object";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { ObjectControllerDependencies } from "../../core/records/objectController";
import { buildStoreOnlyJob } from "../jobs/jobs";
import { ensureJob } from "../jobs/launch";
import { resolveBackupStore } from "../jobs/stores";
import { VOLUME_SNAPSHOT_TYPE } from "../jobs/snapshots";
import { getRecordedBackupStore } from "../jobs/restoreSource";
import type { BackupHistoryCache } from "./historyCache";
import { buildFailedBackupStatus } from "./status";
import { buildBackupDeletionJobInput } from "./removal";

type Backup = MySQLBackup & KubeObject;

const CHECK_INTERVAL_MS = 600_000;

export function findBackupsWithMissingSnapshot(
  backups: readonly Backup[],
  snapshots: readonly KubeObject[],
): readonly Backup[] {
  const known = new Set(snapshots.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  return backups.filter((one) => !known.has(`${getClusterNamespace(one)}/${one.status?.snapshot}`));
}

export class LostSnapshotDetector {
  private lookedAtMs = -Infinity;

  constructor(
    private readonly ports: ObjectControllerDependencies,
    private readonly settings: ControllerSettings,
    private readonly book: BackupHistoryCache,
  ) {}

  /** Checks all backups. Makes no request unless one of them is a snapshot. */
  async check(all: readonly Backup[]): Promise<void> {
    const taken = all.filter(
      ({ status, metadata }) =>
        status?.phase === "Succeeded" &&
        status.snapshot !== undefined &&
        metadata.deletionTimestamp === undefined,
    );
    const nowMs = this.ports.now().getTime();
    if (taken.length === 0 || nowMs - this.lookedAtMs < CHECK_INTERVAL_MS) return;
    this.lookedAtMs = nowMs;
    // If the snapshots cannot be listed, no backup is marked as failed.
    const snapshots = await this.ports.kube
      .list<KubeObject>({
        ...VOLUME_SNAPSHOT_TYPE,
        labels: { [LABEL.managedBy]: MANAGER_NAME },
        metadataOnly: true,
      })
      .catch(() => undefined);
    if (snapshots)
      for (const one of findBackupsWithMissingSnapshot(taken, snapshots)) await this.markAsFailed(one);
  }

  private async markAsFailed({ metadata, apiVersion, kind }: Backup): Promise<void> {
    const { kube, now } = this.ports;
    const backup = await kube.get<Backup>(toObjectRef({ apiVersion, kind, metadata }));
    if (backup?.status?.phase !== "Succeeded") return;
    const message = `VolumeSnapshot ${backup.status.snapshot ?? ""} was deleted, so this backup can no longer be restored.`;
    const status = buildFailedBackupStatus(backup, { why: "Error", message }, now());
    const patch = computeMergePatch(backup.status, status);
    if (patch) await kube.patchStatus(toObjectRef(backup), patch, backup.metadata.resourceVersion);
    this.book.update({ ...backup, status });
    await recordKubeEvents(this.ports, backup, [{ reason: "Failed", message }], now());
    await this.removeManifest(backup);
  }

  private async removeManifest(backup: Backup): Promise<void> {
    const { kube } = this.ports;
    const { apiVersion, kind, metadata, status } = backup;
    const namespace = getClusterNamespace(backup);
    const place = await resolveBackupStore(kube, getRecordedBackupStore(backup), namespace);
    if (status?.path === undefined || "waitsFor" in place || namespace !== metadata.namespace) return;
    const owner = { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" };
    const input = buildBackupDeletionJobInput(backup, place, status.path);
    await ensureJob(kube, buildStoreOnlyJob({ ...input, owner }, this.settings), input);
  }
}
