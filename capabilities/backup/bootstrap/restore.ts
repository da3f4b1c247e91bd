/**
 * Resolves the backup from which a new cluster is bootstrapped (spec.bootstrap.restore). firstVolume.ts runs
 * the Job.
 */
import { formatHistoryPath, getBackupFolder } from "../../../api/kinds/backupFolder";
import type { RestoreJobConfig } from "../../../api/wire/backups";
import type { AdoptSnapshotConfig } from "../../../api/wire/snapshots";
import {
  bootstrapsFromCluster,
  bootstrapsFromExternalServer,
  bootstrapsWithSql,
} from "../../../api/kinds/bootstrap";
import {
  describeRestoreSource,
  type BackupResourceView,
  type BootstrapRestoreSpec,
} from "../../../api/plan/bootstrapSource";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND } from "../../../api/kinds/mysqlbackup";
import { getAccountName, MYSQLUSER_KIND, type MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION } from "../../../api/kinds/names";
import { POD_PATHS } from "../../../api/wire/paths";
import { formatStoreUrl } from "../../../api/kinds/storeLocation";
import { locateBackupEncryptionKey, mountBackupEncryptionKey } from "../jobs/jobs";
import { buildStoreConfig } from "../jobs/stores";
import { VOLUME_FILL_PERMISSION, BACKUP_JOB_PERMISSIONS } from "../jobs/permissions";
import type { SuccessfulJobResult } from "../jobs/progress";
import { findReadyVolumeSnapshot, READ_SNAPSHOT_PERMISSION } from "../jobs/snapshots";
import { resolveRestoreSource } from "../jobs/restoreSource";
import type { KubeObject } from "../../../lib/kube/objects";
import type { Reconciler } from "../../core/reconciler/reconciler";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { resolveCloneBootstrap, findClusterToClone, deleteCloneCredentials } from "./clone";
import {
  buildBootstrapConditions,
  getBootstrapError,
  bootstrapFirstVolume,
  rejectPartlyRestoredVolume,
  readUnrecordedRestore,
  buildPeriodicRetryPolicy,
  type BootstrapJobPlan,
  type BootstrapPlanLookup,
} from "./firstVolume";
import { selectSchemaAffectingOptions } from "./sqlOptions";

/** Runs before the instances reconciler, because no instance may be created during the restore. */
export const bootstrapRestoreReconciler: Reconciler = {
  name: "restore",
  rights: [...BACKUP_JOB_PERMISSIONS, VOLUME_FILL_PERMISSION, READ_SNAPSHOT_PERMISSION],
  only: "running",
  podsDependOnIt: true,
  reconcile: reconcileBootstrapRestore,
  // The condition and the error also cover the Jobs of init.ts.
  conditions: buildBootstrapConditions,
  status: (facts) => ({
    restored: facts.observed.restored ?? facts.cluster.status?.restored,
    bootstrapError: getBootstrapError(facts),
  }),
};

export async function reconcileBootstrapRestore(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, initialised } = context;
  const restoreSpec = cluster.spec.bootstrap?.restore;
  if (initialised && restoreSpec) return readUnrecordedRestore(context);
  if (initialised || bootstrapsWithSql(cluster.spec) || bootstrapsFromExternalServer(cluster.spec)) return {};
  if (bootstrapsFromCluster(cluster.spec)) return bootstrapFromCluster(context);
  const { dataSource } = cluster.spec.storage;
  if (dataSource)
    return bootstrapFirstVolume(context, "restore", () => planSnapshotJob(context, dataSource.name));
  if (!restoreSpec) return rejectPartlyRestoredVolume(context);
  return bootstrapFirstVolume(context, "restore", () => planRestoreJob(context, restoreSpec));
}

/**
 * With `replicaOf.store`, restores the latest backup to keep load off the source cluster. The archive
 * supplies the rest.
 */
async function bootstrapFromCluster(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { store } = context.cluster.spec.replicaOf ?? {};
  const facts = await bootstrapFirstVolume(context, "restore", async () => {
    if (store === undefined) return resolveCloneBootstrap(context);
    const site = await findClusterToClone(context);
    if ("waitsFor" in site) return site;
    const { cluster: source, clusterId } = site;
    // A remote source is known only by its ID, so the Job asks for a choice if that cluster has been copied.
    const path = source ? formatHistoryPath(getBackupFolder(source, clusterId)) : clusterId;
    const found = await planRestoreJob(context, { store, path });
    return "config" in found ? { ...found, ...buildPeriodicRetryPolicy(context) } : found;
  });
  if (!facts.restoring) await deleteCloneCredentials(context);
  return facts;
}

/** Plans a bootstrap from a user's own VolumeSnapshot, which has no store and no manifest. */
async function planSnapshotJob(context: ReconcileContext, name: string): Promise<BootstrapPlanLookup> {
  const { cluster, kube, namespace, observed } = context;
  const snapshot = await findReadyVolumeSnapshot(kube, namespace, name);
  if ("waitsFor" in snapshot) return snapshot;
  const path = `VolumeSnapshot ${name}`;
  const config: AdoptSnapshotConfig = {
    snapshot: name,
    data: POD_PATHS.data,
    options: selectSchemaAffectingOptions(observed.options ?? {}),
  };
  const declared = await listManagedAccounts(context);
  return {
    command: "adopt",
    config,
    place: { place: {} },
    secrets: [],
    mark: path,
    snapshot,
    doing: `Restoring ${path}`,
    failed: "The restore from spec.storage.dataSource failed",
    outcome: (result) => describeOutcome(result, { location: path, backup: undefined, declared }),
    version: String(cluster.metadata.generation),
  };
}

async function planRestoreJob(
  context: ReconcileContext,
  restoreSpec: BootstrapRestoreSpec,
): Promise<BootstrapPlanLookup> {
  const { cluster, kube, namespace, observed } = context;
  const source = await resolveRestoreSource(kube, restoreSpec, { cluster, asking: namespace });
  if (!("path" in source)) return source;
  const { place, path, snapshot } = source;
  if (cluster.spec.replicaOf && source.isPartial)
    return {
      failure: `MySQLBackup ${restoreSpec.backup} contains only some databases. A replica cluster needs a backup of all databases.`,
    };
  const { backup, to, skipGtids } = restoreSpec;
  const location = formatStoreUrl(place.place, path);
  const declared = await listManagedAccounts(context);
  const config: RestoreJobConfig = {
    store: buildStoreConfig(place.place),
    path,
    data: POD_PATHS.data,
    options: selectSchemaAffectingOptions(observed.options ?? {}),
    ...(to && { to }),
    ...(skipGtids !== undefined && { skipGtids }),
    ...locateBackupEncryptionKey(cluster),
    ...(snapshot && { snapshot: POD_PATHS.data }),
    ...(cluster.spec.replicaOf && { follows: true }),
  };
  return {
    command: "restore",
    config,
    place,
    secrets: mountBackupEncryptionKey(cluster),
    mark: path,
    ...(snapshot && { snapshot }),
    doing: backup === undefined ? `Restoring ${location}` : `Restoring ${backup} from ${location}`,
    failed: "The restore failed",
    outcome: (result) =>
      describeOutcome(result, { location: formatStoreUrl(place.place, result.path), backup, declared }),
    version: String(cluster.metadata.generation),
    warning: () => describeNewerBackup(context, restoreSpec),
  };
}

/** Reapplying an old manifest restores an old backup. This warning explains why recent rows are missing. */
async function describeNewerBackup(
  { kube, name, namespace }: ReconcileContext,
  restore: BootstrapRestoreSpec,
): Promise<string | undefined> {
  const query = { apiVersion: API_VERSION, kind: MYSQLBACKUP_KIND, namespace };
  const { backup } = restore;
  const named =
    backup === undefined
      ? undefined
      : await kube.get<BackupResourceView & KubeObject>({ ...query, name: backup });
  const clusters = [...new Set([name, named?.spec.cluster ?? name])];
  const lists = await Promise.all(
    clusters.map((one) =>
      kube.list<BackupResourceView & KubeObject>({ ...query, labels: { [LABEL.cluster]: one } }),
    ),
  );
  const { what, newer } = describeRestoreSource({
    name,
    restore,
    backups: [...(named ? [named] : []), ...lists.flat()],
  });
  if (newer === undefined) return undefined;
  return `${name} is being restored from ${what}, but a newer backup exists: ${newer}. To use it, delete ${name} and its volumes, then recreate the cluster with that backup in spec.bootstrap.restore.`;
}

/**
 * Lists the account names of this cluster's MySQLUsers. Those accounts get their current passwords after the
 * restore.
 */
async function listManagedAccounts({ kube, name, namespace }: ReconcileContext): Promise<readonly string[]> {
  const query = {
    apiVersion: API_VERSION,
    kind: MYSQLUSER_KIND,
    namespace,
    labels: { [LABEL.cluster]: name },
  };
  return (await kube.list<MySQLUser & KubeObject>(query)).map(getAccountName);
}

/** Describes the restored point in time, its GTID set and the unmanaged accounts that can log in. */
function describeOutcome(
  { path, gtids, restoredTo, dataAt, endedAt, accounts: all = [] }: SuccessfulJobResult,
  {
    location,
    backup,
    declared,
  }: { readonly location: string; readonly backup: string | undefined; readonly declared: readonly string[] },
): NonNullable<ReturnType<NonNullable<BootstrapJobPlan["outcome"]>>> {
  const accounts = all.filter((one) => !declared.some((name) => one.startsWith(`${name}@`)));
  const until = restoredTo === undefined ? "" : ` and replayed transactions up to ${restoredTo}`;
  const restored: NonNullable<ObservedClusterState["restored"]> = {
    ...(backup !== undefined && { backup }),
    path,
    time: restoredTo ?? dataAt ?? endedAt,
    ...(restoredTo !== undefined && { to: restoredTo }),
    ...(gtids !== undefined && { gtid: gtids }),
    ...(accounts.length > 0 && { accounts }),
  };
  const held = gtids === undefined ? "" : ` Executed GTID set: ${gtids === "" ? "empty" : gtids}.`;
  const what = backup === undefined ? location : `${backup} from ${location}`;
  const open =
    accounts.length === 0
      ? ""
      : ` Accounts that no MySQLUser manages can still log in with their passwords from the backup: ${accounts.join(", ")}.`;
  return { message: `Restored ${what}${until}.${open}${held}`, note: JSON.stringify(restored) };
}
