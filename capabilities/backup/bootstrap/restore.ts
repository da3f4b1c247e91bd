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
  validateRestoreAgainstBackups,
  type BackupResourceView,
  type BootstrapRestoreSpec,
} from "../../../api/plan/bootstrapSource";
import { validateRestoreSource } from "../../../api/plan/restoreRequest";
import { BOOTSTRAP_HOLD, listReleasedHolds } from "../../../api/kinds/eventHolds";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQLBACKUP_KIND } from "../../../api/kinds/mysqlbackup";
import { MYSQLCLUSTER_KIND, type MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName, MYSQLUSER_KIND, type MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { formatAdmissionDenial } from "../../../api/kinds/problem";
import { POD_PATHS } from "../../../api/wire/paths";
import { formatStoreUrl } from "../../../api/kinds/storeLocation";
import { locateBackupEncryptionKey, mountBackupEncryptionKey } from "../jobs/jobs";
import { requestArchiveUpload } from "../jobs/uploadRequest";
import { buildStoreConfig } from "../jobs/stores";
import { VOLUME_FILL_PERMISSION, BACKUP_JOB_PERMISSIONS } from "../jobs/permissions";
import type { SuccessfulJobResult } from "../jobs/progress";
import { findReadyVolumeSnapshot, READ_SNAPSHOT_PERMISSION } from "../jobs/snapshots";
import { resolveRestoreSource } from "../jobs/restoreSource";
import type { KubeObject } from "../../../lib/kube/objects";
import { decodeSecretValue, readSecret } from "../../core/cluster/secrets/secrets";
import type { Reconciler } from "../../core/reconciler/reconciler";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import type { ClusterStatus, ClusterStatusContext } from "../../core/reconciler/statusFacts";
import { readSourceApplication } from "./applicationNames";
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
import { selectDataOptions } from "../../../api/mysql/dataOptions";

/** Runs before the instances reconciler, because no instance may be created during the restore. */
export const bootstrapRestoreReconciler: Reconciler = {
  name: "restore",
  permissions: [...BACKUP_JOB_PERMISSIONS, VOLUME_FILL_PERMISSION, READ_SNAPSHOT_PERMISSION],
  runsOnlyWhen: "running",
  podsDependOnIt: true,
  reconcile: reconcileBootstrapRestore,
  // The condition and the error also cover the Jobs of init.ts.
  conditions: buildBootstrapConditions,
  status: (facts) => ({
    restored: facts.observed.restored ?? facts.cluster.status?.restored,
    lockedAccounts: buildLockedAccountsStatus(facts),
    bootstrapError: getBootstrapError(facts),
  }),
};

/** Keeps the last report while there is no writable primary. */
export function buildLockedAccountsStatus({
  cluster,
  members,
}: ClusterStatusContext): ClusterStatus["lockedAccounts"] {
  const accounts = members.writer?.lockedAccounts ?? cluster.status?.lockedAccounts;
  return accounts?.length === 0 ? undefined : accounts;
}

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
  if (!facts.bootstrapProgress) await deleteCloneCredentials(context);
  return facts;
}

/** A replica cluster runs no events, and a promotion holds none. */
const selectEventHold = (cluster: ReconcileContext["cluster"]): Pick<RestoreJobConfig, "holdEvents"> =>
  cluster.spec.replicaOf || listReleasedHolds(cluster).includes(BOOTSTRAP_HOLD) ? { holdEvents: false } : {};

/** Plans a bootstrap from a user's own VolumeSnapshot, which has no store and no manifest. */
async function planSnapshotJob(context: ReconcileContext, name: string): Promise<BootstrapPlanLookup> {
  const { cluster, kube, namespace, observed } = context;
  const snapshot = await findReadyVolumeSnapshot(kube, namespace, name);
  if ("waitsFor" in snapshot) return snapshot;
  const path = `VolumeSnapshot ${name}`;
  const config: AdoptSnapshotConfig = {
    snapshot: name,
    ...selectEventHold(cluster),
    data: POD_PATHS.data,
    options: selectDataOptions(observed.options ?? {}),
    ...(cluster.spec.replicaOf && { follows: true }),
  };
  const declaredAccounts = await listManagedAccounts(context);
  return {
    command: "adopt",
    config,
    resolvedStore: { location: {} },
    secrets: [],
    contentsId: path,
    snapshot,
    activity: `Restoring ${path}`,
    failurePrefix: "The restore from spec.storage.dataSource failed",
    describeOutcome: (result) =>
      describeOutcome(result, {
        location: path,
        backup: undefined,
        declaredAccounts,
        follows: cluster.spec.replicaOf !== undefined,
      }),
    inputsVersion: String(cluster.metadata.generation),
  };
}

async function planRestoreJob(
  context: ReconcileContext,
  restoreSpec: BootstrapRestoreSpec,
): Promise<BootstrapPlanLookup> {
  const { cluster, kube, namespace, observed } = context;
  const source = await resolveRestoreSource(kube, restoreSpec, { cluster, backupNamespace: namespace });
  if (!("path" in source)) return source;
  const { resolvedStore, path, snapshot } = source;
  const backups = await listRelatedBackups(context, restoreSpec);
  const { backup, to, skipGtids, acceptSkipConflicts } = restoreSpec;
  const location = formatStoreUrl(resolvedStore.location, path);
  const declaredAccounts = await listManagedAccounts(context);
  const config: RestoreJobConfig = {
    store: buildStoreConfig(resolvedStore.location),
    path,
    data: POD_PATHS.data,
    options: selectDataOptions(observed.options ?? {}),
    ...(to && { to }),
    ...(skipGtids !== undefined && { skipGtids }),
    ...(acceptSkipConflicts && { acceptSkipConflicts }),
    ...selectEventHold(cluster),
    ...(await readSourceApplication(
      context,
      backups.find(({ metadata }) => metadata.name === backup)?.spec.cluster,
    )),
    ...locateBackupEncryptionKey(cluster),
    ...(snapshot && { snapshot: POD_PATHS.data }),
    ...(cluster.spec.replicaOf && { follows: true }),
  };
  return {
    command: "restore",
    config,
    prepareJob: () => requestArchiveUpload(context, config),
    resolvedStore,
    secrets: mountBackupEncryptionKey(cluster),
    contentsId: path,
    ...(snapshot && { snapshot }),
    isResumable: !snapshot,
    activity: backup === undefined ? `Restoring ${location}` : `Restoring ${backup} from ${location}`,
    failurePrefix: "The restore failed",
    describeOutcome: (result) =>
      describeOutcome(result, {
        location: formatStoreUrl(resolvedStore.location, result.path),
        backup,
        declaredAccounts,
        follows: cluster.spec.replicaOf !== undefined,
      }),
    inputsVersion: String(cluster.metadata.generation),
    warning: describeNewerBackup(context.name, restoreSpec, backups),
    refusal: await findRefusal(context, restoreSpec, backups),
  };
}

/** Repeats the rules of admission, which may not have seen the backup or the present state of its cluster. */
async function findRefusal(
  { cluster, kube, name, namespace }: ReconcileContext,
  spec: BootstrapRestoreSpec,
  backups: readonly BackupResourceView[],
): Promise<string | undefined> {
  const backup = backups.find(({ metadata }) => metadata.name === spec.backup);
  const source = backup?.spec.cluster;
  // A backup with this cluster's name is of a predecessor.
  const sourceCluster =
    source === undefined || source === name
      ? undefined
      : await kube.get<MySQLCluster>({
          apiVersion: API_VERSION,
          kind: MYSQLCLUSTER_KIND,
          namespace,
          name: source,
        });
  const { acceptDifferences } = cluster.spec;
  const request = { at: ["spec", "bootstrap", "restore"], spec, target: cluster.metadata, acceptDifferences };
  return formatAdmissionDenial([
    ...validateRestoreSource(request, { backup, sourceCluster }),
    ...validateRestoreAgainstBackups(cluster, backups, undefined),
  ]);
}

/** Lists the backups of the source cluster, and of earlier clusters with this cluster's name. */
async function listRelatedBackups(
  { kube, name, namespace }: ReconcileContext,
  restore: BootstrapRestoreSpec,
): Promise<readonly BackupResourceView[]> {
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
  return [...(named ? [named] : []), ...lists.flat()];
}

/** Explains why recent rows are missing from the backup that the user chose. */
function describeNewerBackup(
  name: string,
  restore: BootstrapRestoreSpec,
  backups: readonly BackupResourceView[],
): string | undefined {
  const { summary: origin, newerBackup } = describeRestoreSource({ name, restore, backups });
  if (newerBackup === undefined) return undefined;
  return `${name} is being restored from ${origin}, but a newer backup exists: ${newerBackup}. To use it, delete ${name} and its volumes, then recreate the cluster with that backup in spec.bootstrap.restore.`;
}

/**
 * Lists the account names of this cluster's MySQLUsers and application Secret. Those accounts get their current
 * passwords after the restore.
 */
async function listManagedAccounts({ kube, name, namespace }: ReconcileContext): Promise<readonly string[]> {
  const labels = { [LABEL.cluster]: name };
  const query = { apiVersion: API_VERSION, kind: MYSQLUSER_KIND, namespace, labels };
  const users = await kube.list<MySQLUser & KubeObject>(query);
  const secret = await readSecret(kube, namespace, resourceNames.appSecret(name));
  return [...users.map(getAccountName), ...(secret ? [decodeSecretValue(secret, "username")] : [])];
}

const describeGtidSet = (gtids: string | undefined): string =>
  gtids === undefined ? "" : ` Executed GTID set: ${gtids === "" ? "empty" : gtids}.`;

/** Describes the restored point in time, its GTID set and the unmanaged accounts that can log in. */
function describeOutcome(
  {
    path,
    gtids,
    restoredTo,
    dataAt,
    endedAt,
    warnings,
    application,
    accounts: all = [],
  }: SuccessfulJobResult,
  {
    location,
    backup,
    declaredAccounts,
    follows,
  }: {
    readonly location: string;
    readonly backup: string | undefined;
    readonly declaredAccounts: readonly string[];
    /** A replica cluster admits clients with its source's accounts, not with the backup's. */
    readonly follows: boolean;
  },
): NonNullable<ReturnType<NonNullable<BootstrapJobPlan["describeOutcome"]>>> {
  const managed = [...declaredAccounts, ...(application ? [application.username] : [])];
  const accounts = follows ? [] : all.filter((one) => !managed.some((name) => one.startsWith(`${name}@`)));
  const until = restoredTo === undefined ? "" : ` and replayed transactions up to ${restoredTo}`;
  const restored: NonNullable<ObservedClusterState["restored"]> = {
    ...(backup !== undefined && { backup }),
    path,
    time: restoredTo ?? dataAt ?? endedAt,
    ...(restoredTo !== undefined && { to: restoredTo }),
    ...(gtids !== undefined && { gtid: gtids }),
    ...(accounts.length > 0 && { accounts }),
    ...(warnings && { warnings }),
  };
  const held = describeGtidSet(gtids);
  const origin = backup === undefined ? location : `${backup} from ${location}`;
  const open =
    accounts.length === 0
      ? ""
      : ` Accounts that no MySQLUser manages can still log in with their passwords from the backup: ${accounts.join(", ")}.`;
  return { message: `Restored ${origin}${until}.${open}${held}`, claimAnnotation: JSON.stringify(restored) };
}
