/** Fails a full backup that has disappeared from its store, together with its differential backups. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { FullBackupFallback } from "../../../api/wire/backups";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { emitRecordEvent, writeRecordStatus } from "../../core/records/store";
import { listSiblingBackups } from "./dependants";
import type { BackupHistoryCache } from "./historyCache";
import type { BackupRecordStore } from "./kind";
import { buildFailedBackupStatus } from "./status";

/** `reporter` is the unfinished backup whose Job has just succeeded. */
export async function reportUnusableBase(
  { store, historyCache }: { readonly store: BackupRecordStore; readonly historyCache: BackupHistoryCache },
  reporter: MySQLBackup,
  fallback: FullBackupFallback | undefined,
): Promise<void> {
  const { base } = reporter.status ?? {};
  if (!base || !fallback) return;
  // The damage may affect only the page hashes, which a restore does not need.
  if (fallback.reason === "BaseDamaged") {
    const warning = `Took a full backup, because base ${base.name} is damaged. Test a restore before you rely on that backup or its differential backups.`;
    return emitRecordEvent(store, reporter, "Refused", warning);
  }
  if (fallback.reason !== "BaseMissing") return;
  const message = `This backup cannot be restored, because the data of full backup ${base.name} is no longer at ${base.path} in the store. Use another backup, or put that data back and restore by store and path.`;
  const siblings = await listSiblingBackups(store.kube, reporter);
  for (const listed of siblings.filter(({ status }) => (status?.base ?? status)?.path === base.path)) {
    const backup = await store.kube.get<MySQLBackup & KubeObject>(toObjectRef(listed));
    if (backup?.status?.phase !== "Succeeded") continue;
    const failed = buildFailedBackupStatus(backup, { reason: "BaseMissing", message }, store.now);
    // The original end time lets the new full backup make the cluster Recoverable.
    historyCache.update(
      await writeRecordStatus(store, backup, { ...failed, endTime: backup.status.endTime }),
    );
    await emitRecordEvent(store, backup, "Failed", message);
  }
}
