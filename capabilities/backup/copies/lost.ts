/**
 * Detects VolumeSnapshots that were deleted outside Porpoise. The backup is then marked as failed, and its
 * manifest is deleted so that the archive no longer relies on it.
 */
import { LABEL, MANAGER } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { clusterNamespaceOf } from "../../../api/kinds/object";
import { recordEvents } from "../../../kube/events";
import { refOf, type KubeObject } from "../../../kube/objects";
import { mergePatch } from "../../../kube/patch";
import type { Settings } from "../../cluster/settings";
import type { LoopPorts } from "../../records/loop";
import { storeJob } from "../jobs/jobs";
import { ensureJob } from "../jobs/launch";
import { findPlace } from "../jobs/places";
import { SNAPSHOT } from "../jobs/snapshots";
import { storeIn } from "../jobs/source";
import type { BackupBook } from "./book";
import { failed } from "./record";
import { inputOf } from "./removal";

type Backup = MySQLBackup & KubeObject;

const LOOK_MS = 600_000;

export function lostAmong(backups: readonly Backup[], there: readonly KubeObject[]): readonly Backup[] {
  const known = new Set(there.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  return backups.filter((one) => !known.has(`${clusterNamespaceOf(one)}/${one.status?.snapshot}`));
}

export class LostSnapshots {
  private lookedAtMs = -Infinity;

  constructor(
    private readonly ports: LoopPorts,
    private readonly settings: Settings,
    private readonly book: BackupBook,
  ) {}

  /** Checks all backups. Makes no request unless one of them is a snapshot. */
  async look(all: readonly Backup[]): Promise<void> {
    const taken = all.filter(
      ({ status, metadata }) =>
        status?.phase === "Succeeded" &&
        status.snapshot !== undefined &&
        metadata.deletionTimestamp === undefined,
    );
    const nowMs = this.ports.now().getTime();
    if (taken.length === 0 || nowMs - this.lookedAtMs < LOOK_MS) return;
    this.lookedAtMs = nowMs;
    // If the snapshots cannot be listed, no backup is marked as failed.
    const there = await this.ports.kube
      .list<KubeObject>({ ...SNAPSHOT, labels: { [LABEL.managedBy]: MANAGER }, metadataOnly: true })
      .catch(() => undefined);
    if (there) for (const one of lostAmong(taken, there)) await this.giveUp(one);
  }

  private async giveUp({ metadata, apiVersion, kind }: Backup): Promise<void> {
    const { kube, now } = this.ports;
    const backup = await kube.get<Backup>(refOf({ apiVersion, kind, metadata }));
    if (backup?.status?.phase !== "Succeeded") return;
    const message = `VolumeSnapshot ${backup.status.snapshot ?? ""} was deleted, so this backup can no longer be restored.`;
    const status = failed(backup, { why: "Error", message }, now());
    const patch = mergePatch(backup.status, status);
    if (patch) await kube.patchStatus(refOf(backup), patch, backup.metadata.resourceVersion);
    this.book.note({ ...backup, status });
    await recordEvents(this.ports, backup, [{ reason: "Failed", message }], now());
    await this.removeManifest(backup);
  }

  private async removeManifest(backup: Backup): Promise<void> {
    const { kube } = this.ports;
    const { apiVersion, kind, metadata, status } = backup;
    const namespace = clusterNamespaceOf(backup);
    const place = await findPlace(kube, storeIn(backup), namespace);
    if (status?.path === undefined || "waitsFor" in place || namespace !== metadata.namespace) return;
    const owner = { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "" };
    const input = inputOf(backup, place, status.path);
    await ensureJob(kube, storeJob({ ...input, owner }, this.settings), input);
  }
}
