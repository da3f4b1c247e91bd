/**
 * Returns re-created MySQLBackups to retention. Their annotation is untrusted and the original objects may still
 * exist elsewhere, so the cluster has to name the cluster IDs whose backups it takes over (ADR 0054).
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { formatStoreUrl } from "../../../api/kinds/storeLocation";
import { BACKUP_FOLDERS } from "../../../api/wire/backups";
import { isRecreatedBackup, readRecordAnnotation } from "../../../api/wire/recordAnnotation";
import { getErrorMessage } from "../../../utils/errorMessage";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef } from "../../../lib/kube/objects";
import { parseClusterIds } from "../../core/cluster/secrets/retainedSecrets";
import type { ObjectControllerDependencies } from "../../core/records/objectController";
import { getRecordClusterKey } from "../../core/records/openRecords";
import { buildJobName } from "../jobs/jobs";
import { findReadyVolumeSnapshot } from "../jobs/snapshots";
import { resolveBackupStore } from "../jobs/stores";
import type { BackupReconcilerDependencies } from "./kind";

/** Matches exactly one backup (buildBackupPath), because a deletion removes everything below the path. */
const BACKUP_PATH = new RegExp(
  String.raw`^([\w-]+)/(?:${Object.values(BACKUP_FOLDERS).join("|")})/(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)-(\w{8})$`,
);

/** An invalid path has an empty cluster ID, which no cluster can name. */
function parseBackupPath(path: string) {
  const [, clusterId = "", year, month, dayAndHour, minute, second, uid] = BACKUP_PATH.exec(path) ?? [];
  return { clusterId, startTime: `${year}-${month}-${dayAndHour}:${minute}:${second}`, uid };
}

/** Returns the status fields of the original, or undefined if the cluster may not adopt the backup. Pure. */
function planAdoption(backup: MySQLBackup, { metadata, spec }: MySQLCluster) {
  const { name, namespace, creationTimestamp = "" } = backup.metadata;
  const { data, endTime = "" } = readRecordAnnotation(backup)?.outcome ?? {};
  if (!data || namespace !== metadata.namespace) return undefined;
  const { path, snapshot, base } = data;
  const { clusterId, startTime, uid } = parseBackupPath(path);
  const store = spec.backup?.stores?.find((one) => one.name === data.store);
  const isAllowed = parseClusterIds(metadata.annotations?.[ANNOTATION.adoptBackups]).includes(clusterId);
  // A backup from the future would displace every real one.
  const isPast = [startTime, endTime].every((time) => Date.parse(time) <= Date.parse(creationTimestamp));
  const isPlausible = isPast && [undefined, buildJobName({ name, uid })].includes(snapshot);
  return store && isAllowed && isPlausible ? { store, path, snapshot, startTime, endTime, base } : undefined;
}

/** `all` must be every MySQLBackup. Makes no request unless there is a backup to adopt. */
export async function adoptRecreatedBackups(
  dependencies: ObjectControllerDependencies,
  all: readonly MySQLBackup[],
  getCluster: BackupReconcilerDependencies["getCluster"],
): Promise<void> {
  const ownedPaths = new Set(all.map(({ status }) => status?.path));
  for (const backup of all.filter(isRecreatedBackup)) {
    const cluster = getCluster?.(getRecordClusterKey(backup));
    const plan = cluster && planAdoption(backup, cluster);
    if (!plan || ownedPaths.has(plan.path) || backup.metadata.deletionTimestamp !== undefined) continue;
    ownedPaths.add(plan.path);
    await adopt(dependencies, backup, plan).catch((error: unknown) =>
      dependencies.log?.warn(
        { backup: backup.metadata.name, error: getErrorMessage(error) },
        "failed to adopt the backup; retrying at the next resync",
      ),
    );
  }
}

async function adopt(
  dependencies: ObjectControllerDependencies,
  backup: MySQLBackup,
  plan: NonNullable<ReturnType<typeof planAdoption>>,
): Promise<void> {
  const { kube, now } = dependencies;
  const { namespace, resourceVersion } = backup.metadata;
  const store = await resolveBackupStore(kube, plan.store, namespace);
  if ("waitsFor" in store) return;
  // A snapshot that has not been restored yet would be reported as lost, which deletes its manifest.
  if (
    plan.snapshot !== undefined &&
    "waitsFor" in (await findReadyVolumeSnapshot(kube, namespace, plan.snapshot))
  )
    return;
  const location = formatStoreUrl(store.location, plan.path);
  await kube.patchStatus(
    toObjectRef(backup),
    { ...plan, location, ...(plan.base && { type: "differential" }) },
    resourceVersion,
  );
  const message = `Adopted the data at ${location}. Retention and spec.deletionPolicy now apply to it.`;
  await recordKubeEvents(dependencies, backup, [{ reason: "Succeeded", message }], now());
}
