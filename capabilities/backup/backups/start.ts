/** Starts a backup: resolves its store and source, records its location, and creates the Job. */
import { buildBackupPath, type DumpJobConfig } from "../../../api/wire/backups";
import { getBackupFolder, getPathFolder } from "../../../api/kinds/backupFolder";
import { ANNOTATION, buildClusterLabels } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { buildInstanceHostname } from "../../../api/kinds/names";
import { parseDurationMs } from "../../../api/kinds/duration";
import { parseQuantity } from "../../../api/kinds/quantity";
import { formatStoreUrl, type ClusterStoreEntry } from "../../../api/kinds/storeLocation";
import { getCurrentHistory, isGuestBackup } from "../../../api/plan/recoverableBackups";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { isImageUpgradePending } from "../../core/cluster/instance";
import { toObjectRef, type KubeObject, type OwnerReference } from "../../../lib/kube/objects";
import { emitRecordEvent, writeRecordStatus } from "../../core/records/store";
import type { ReconcileContext } from "../../core/reconciler/context";
import { overrideClusterImage } from "../jobs/cloning";
import { ensureFullStop } from "../jobs/progress";
import type { BackupRecordStore } from "./kind";
import {
  BACKUP_POD_PATHS,
  locateBackupEncryptionKey,
  BACKUP_JOB_RESOURCES,
  buildMysqldJob,
  buildJobName,
  mountBackupEncryptionKey,
  mountReplicationCredentials,
  type BackupJobInput,
} from "../jobs/jobs";
import { scaleJobCpuLimit } from "../jobs/resources";
import { ensureJob, describeJobRejection } from "../jobs/launch";
import { buildStoreConfig, resolveBackupStore, type ResolvedBackupStore } from "../jobs/stores";
import { findClusterBackupStore } from "../jobs/restoreSource";
import { choosePathTime } from "./backupTimes";
import { chooseBase, type BaseChoice } from "./chooseBase";
import { listSiblingBackups } from "./dependants";
import { findDataSwapWait } from "./dataSwap";
import {
  buildStartedBackupStatus,
  buildCloneFallbackStatus,
  withBackupType,
  getEffectiveBackupMethod,
  buildWaitingBackupStatus,
} from "./status";
import {
  findScratchStorageClass,
  isMeasuringDataSize,
  buildScratchVolume,
  excludeLogsFromDiskUsage,
} from "../jobs/scratch";
import {
  buildEphemeralSnapshotVolume,
  getVolumeSnapshotRef,
  type ReadyVolumeSnapshot,
  type VolumeSnapshot,
} from "../jobs/snapshots";
import {
  findArchiverStartWait,
  readInstanceDataClaim,
  findSnapshotClassForClaim,
  describeStorageClass,
  describeKnownSnapshotLimitation,
  buildSnapshotLimitation,
  deleteBackupSnapshot,
  getBackupSnapshotName,
  createBackupSnapshot,
  evaluateVolumeSnapshot,
} from "./snapshot";
import type { UnsupportedSnapshotStorage } from "../../core/reconciler/observedBackups";
import { chooseBackupSource, findHealthyBackupSource, type BackupSourceMember } from "./source";

/** Limits how long a hung backup can block those queued behind it. Progress extends it (jobs/deadline.ts). */
const DEFAULT_DEADLINE = "24h";

/** How long a backup waits for the source's agent to measure its data size. */
const MEASUREMENT_TIMEOUT_MS = 60_000;

export const getUserBackupDeadline = (
  { spec }: MySQLBackup,
  cluster?: DefaultedCluster,
): string | undefined => spec.deadline ?? cluster?.spec.backup?.job?.deadline;

export function getBackupDeadlineMs(backup: MySQLBackup, cluster?: DefaultedCluster): number {
  return parseDurationMs(getUserBackupDeadline(backup, cluster) ?? DEFAULT_DEADLINE);
}

/** The Job runs in the cluster's namespace, because it needs the cluster's Secrets. */
export function getBackupJobRef(
  backup: Pick<MySQLBackup, "metadata">,
  namespace: string,
): Pick<BackupJobInput, "name" | "namespace"> {
  return { name: buildJobName(backup.metadata), namespace };
}

/**
 * An owner must be in the Job's namespace, so the cluster owns the Job of a MySQLBackup from another
 * namespace.
 */
export function getBackupJobOwner(
  { apiVersion, kind, metadata }: MySQLBackup,
  cluster: DefaultedCluster,
): OwnerReference {
  const own = metadata.namespace === cluster.metadata.namespace;
  const owner = own ? { apiVersion, kind, metadata } : cluster;
  const { name, uid = "" } = owner.metadata;
  return { apiVersion: owner.apiVersion, kind: owner.kind, name, uid };
}

/**
 * `backup` is the updated object, if its status was written. A `refusal` means that the backup can never
 * start.
 */
export type BackupStartResult =
  | "begun"
  | { readonly waitsFor: string; readonly backup?: MySQLBackup }
  | { readonly refusal: string };

/** Calls `remember` on finding that the storage cannot snapshot a volume in use. */
export async function startBackup(
  context: ReconcileContext,
  store: BackupRecordStore,
  backup: MySQLBackup,
  remember: (found: UnsupportedSnapshotStorage) => void,
): Promise<BackupStartResult> {
  const found = await resolveRoute(context, backup);
  if ("waitsFor" in found) return found;
  return getEffectiveBackupMethod(backup) === "snapshot"
    ? startSnapshot({ context, store, found, remember }, backup)
    : startCopy({ context, store, found }, backup);
}

interface StartContext {
  readonly context: ReconcileContext;
  readonly store: BackupRecordStore;
  readonly found: BackupRoute;
}

interface SnapshotStartContext extends StartContext {
  readonly remember: (found: UnsupportedSnapshotStorage) => void;
}

async function startCopy(
  { context, store, found }: StartContext,
  backup: MySQLBackup,
): Promise<BackupStartResult> {
  const { kube, now } = context;
  const { place, named, source } = found;
  const path = choosePath(backup, context);
  const location = formatStoreUrl(place.place, path);
  const status = buildStartedBackupStatus(backup, { path, location, store: named, source: source.name }, now);
  const isPhysical = getEffectiveBackupMethod(backup) === "clone";
  const written = await writeRecordStatus(store, backup, isPhysical ? withBackupType(status, found) : status);
  // A deletion that starts from now on sees this backup's status. One that started earlier may have missed it.
  if (found.base && (await isDeleted(context, found.base)))
    return { waitsFor: `another base, because ${found.base.metadata.name} was deleted`, backup: written };
  const input = buildJobInput(context, written, { place, source, path });
  try {
    const storageClass = await findScratchStorageClass(kube, context.cluster);
    await ensureJob(
      kube,
      buildCopyJob(context, input, { source, ...(storageClass !== undefined && { storageClass }) }),
      input,
    );
  } catch (error) {
    const waitsFor = describeJobRejection(error);
    if (waitsFor === undefined) throw error;
    return { waitsFor, backup: written };
  }
  const message = `Backing up ${source.name} to ${location}.`;
  if (backup.status?.path === undefined) await emitRecordEvent(store, written, "Started", message);
  return "begun";
}

async function isDeleted({ kube }: ReconcileContext, backup: MySQLBackup): Promise<boolean> {
  const current = await kube.get<KubeObject>(toObjectRef(backup));
  return current?.metadata.uid !== backup.metadata.uid || current?.metadata.deletionTimestamp !== undefined;
}

/** Runs on each reconcile until the snapshot is ready, and then creates the verification Job. */
async function startSnapshot(
  startContext: SnapshotStartContext,
  backup: MySQLBackup,
): Promise<BackupStartResult> {
  const { context, store } = startContext;
  const { kube, namespace, now } = context;
  const taken =
    backup.status?.snapshot === undefined
      ? undefined
      : await kube.get<VolumeSnapshot>(getVolumeSnapshotRef(namespace, getBackupSnapshotName(backup)));
  if (!taken) return requestSnapshot(startContext, backup);
  const snapshotState = evaluateVolumeSnapshot(taken, now);
  if (snapshotState.is === "ready") return verifySnapshot(startContext, backup, snapshotState.snapshot);
  if (snapshotState.is === "refused") {
    const { storageClassName } =
      (await readInstanceDataClaim(context, backup.status?.source ?? ""))?.spec ?? {};
    const why = snapshotState.ofClass
      ? `${describeStorageClass(storageClassName)} cannot snapshot a volume in use: ${snapshotState.why}`
      : `The snapshot failed: ${snapshotState.why}`;
    if (snapshotState.ofClass) startContext.remember(buildSnapshotLimitation(storageClassName, now));
    return fallBackToClone(startContext, backup, why);
  }
  await writeRecordStatus(store, backup, buildWaitingBackupStatus(backup, snapshotState.waitsFor, now));
  return "begun";
}

/** Records the snapshot's name before creating it, so that a restarted controller can find it. */
async function requestSnapshot(startContext: StartContext, backup: MySQLBackup): Promise<BackupStartResult> {
  const { context, store } = startContext;
  const { cluster, now } = context;
  const { place, named, source } = startContext.found;
  const claim = await readInstanceDataClaim(context, source.name);
  if (!claim)
    return {
      refusal: `spec.method: ${source.name} has no PersistentVolumeClaim to snapshot; got snapshot. Use clone.`,
    };
  const { storageClassName } = claim.spec ?? {};
  const known = describeKnownSnapshotLimitation(cluster.status?.backup?.noSnapshots, storageClassName, now);
  if (known !== undefined) return fallBackToClone(startContext, backup, known);
  const found = await findSnapshotClassForClaim(context.kube, claim, cluster.spec.backup?.snapshotClass);
  if ("refusal" in found) return found;
  const waitsFor = findArchiverStartWait(cluster, backup, { store: named.name, now });
  if (waitsFor !== undefined) return { waitsFor };
  const path = choosePath(backup, context);
  const about = { path, location: formatStoreUrl(place.place, path), store: named, source: source.name };
  const written = await writeRecordStatus(
    store,
    backup,
    buildStartedBackupStatus(backup, { ...about, snapshot: getBackupSnapshotName(backup) }, now),
  );
  await createBackupSnapshot(context, written, { claim, instance: source.name, snapshotClass: found.name });
  if (backup.status?.path === undefined)
    await emitRecordEvent(
      store,
      written,
      "Started",
      `Creating VolumeSnapshot ${getBackupSnapshotName(backup)} of ${source.name}.`,
    );
  return "begun";
}

async function fallBackToClone(
  startContext: StartContext,
  backup: MySQLBackup,
  why: string,
): Promise<BackupStartResult> {
  const { context, store } = startContext;
  await deleteBackupSnapshot(context.kube, backup, context.namespace);
  const written = await writeRecordStatus(store, backup, buildCloneFallbackStatus(backup, why));
  await emitRecordEvent(store, written, "Refused", `${ensureFullStop(why)} Falling back to method clone.`);
  return startCopy(startContext, written);
}

/**
 * Creates the Job that starts mysqld on a volume created from the snapshot and writes the manifest to the
 * store.
 */
async function verifySnapshot(
  { context, found }: StartContext,
  backup: MySQLBackup,
  snapshot: ReadyVolumeSnapshot,
): Promise<BackupStartResult> {
  const { kube, cluster, settings, name } = context;
  const { path = "", source: instance = "" } = backup.status ?? {};
  // The binary logs of the snapshotted instance are the best record of what the snapshot contains.
  const source = findHealthyBackupSource(context.observed.instances ?? [], instance) ?? found.source;
  const input = buildJobInput(context, backup, { ...found, source, path });
  const config = { ...input.config, snapshot: snapshot.name, takenOf: instance };
  const { storageClassName } = (await readInstanceDataClaim(context, instance))?.spec ?? {};
  const job = buildMysqldJob(
    { ...input, config },
    {
      cluster: withImageOfInstance(context, instance),
      settings,
      resources: BACKUP_JOB_RESOURCES,
      data: await buildEphemeralSnapshotVolume(kube, snapshot, {
        name: "scratch",
        storageClass: storageClassName,
      }),
      dataPath: BACKUP_POD_PATHS.scratch,
      secrets: [...mountReplicationCredentials(name), ...mountBackupEncryptionKey(cluster)],
    },
  );
  try {
    await ensureJob(kube, job, input);
  } catch (error) {
    const waitsFor = describeJobRejection(error);
    if (waitsFor === undefined) throw error;
    return { waitsFor };
  }
  return "begun";
}

interface BackupRoute extends BaseChoice {
  readonly named: ClusterStoreEntry;
  readonly place: ResolvedBackupStore;
  readonly source: BackupSourceMember;
}

async function resolveRoute(
  { cluster, kube, namespace, observed, clusterId, now }: ReconcileContext,
  backup: MySQLBackup,
): Promise<BackupRoute | { readonly waitsFor: string }> {
  const { spec, metadata } = backup;
  const { instances = [], exchange } = observed;
  const named = findClusterBackupStore(cluster, spec.store);
  if ("waitsFor" in named) return named;
  const place = await resolveBackupStore(kube, named, namespace);
  if ("waitsFor" in place) return place;
  const awaited = findDataSwapWait({ clusterId, exchange }, instances);
  if (awaited !== undefined) return { waitsFor: awaited };
  const history = getCurrentHistory(cluster, clusterId) ?? { folder: clusterId };
  const criteria = { history, store: named, place: place.place, now };
  const isFull = [undefined, "full"].includes(spec.type);
  const choice = isFull ? {} : chooseBase(backup, await listSiblingBackups(kube, backup), criteria);
  const source = chooseBackupSource(cluster, instances, spec.from, choice.base?.status?.source);
  if ("waitsFor" in source) return source;
  const instance = instances.find(({ name }) => name === source.name);
  const ageMs = now.getTime() - Date.parse(metadata.creationTimestamp ?? "");
  if (instance && ageMs < MEASUREMENT_TIMEOUT_MS && isMeasuringDataSize(cluster, instance))
    return { waitsFor: `${source.name} to measure its data size` };
  return { named, place, source, ...choice };
}

/** A backup whose Job was never created or observed keeps its path, because any data there belongs to it. */
function choosePath(backup: MySQLBackup, { cluster, clusterId, now }: ReconcileContext): string {
  const { path = "" } = backup.status ?? {};
  const folder = getBackupFolder(cluster, clusterId);
  if (getPathFolder(path) === folder) return path;
  return buildBackupPath(
    folder,
    choosePathTime(backup, now),
    backup.metadata.uid ?? "",
    getEffectiveBackupMethod(backup),
  );
}

const COMMANDS = { clone: "backup", dump: "dump", snapshot: "snapshot" } as const;

interface BackupInputs {
  readonly place: ResolvedBackupStore;
  readonly source: BackupSourceMember;
  readonly path: string;
}

function buildJobInput(
  context: ReconcileContext,
  backup: MySQLBackup,
  { place, source, path }: BackupInputs,
): BackupJobInput {
  const { cluster, name: clusterName, namespace, clusterId } = context;
  const { rateLimit, compression, parallel = 1 } = cluster.spec.backup ?? {};
  const { name: instance, serves, port } = source;
  const { databases } = backup.spec;
  const config: DumpJobConfig = {
    store: buildStoreConfig(place.place),
    ...locateBackupEncryptionKey(cluster),
    ...(rateLimit !== undefined && { bytesPerSecond: parseQuantity(rateLimit) }),
    ...(parallel > 1 && { parallel }),
    cluster: clusterName,
    namespace,
    clusterId,
    backup: backup.metadata.name,
    ...(isGuestBackup(backup, cluster) && { isGuest: true }),
    path,
    source: { instance, host: buildInstanceHostname(clusterName, instance, namespace), port, serves },
    account: BACKUP_POD_PATHS.account,
    tls: BACKUP_POD_PATHS.tls,
    scratch: BACKUP_POD_PATHS.scratch,
    ...(databases && { databases }),
    ...(backup.status?.base && { base: backup.status.base.path }),
    ...(compression === "none" && { compression }),
  };
  return {
    ...getBackupJobRef(backup, namespace),
    labels: buildClusterLabels(clusterName, "backup"),
    annotations: {
      [ANNOTATION.source]: source.pod,
      [ANNOTATION.generation]: String(cluster.metadata.generation),
    },
    owner: getBackupJobOwner(backup, cluster),
    command: COMMANDS[getEffectiveBackupMethod(backup)],
    config,
    store: place,
    deadlineSeconds: Math.ceil(getBackupDeadlineMs(backup, cluster) / 1_000),
  };
}

/** MySQL clones only between servers of one series, and during an upgrade the instances differ. */
function withImageOfInstance(
  { cluster, observed }: Pick<ReconcileContext, "cluster" | "observed">,
  name: string,
): DefaultedCluster {
  const outdated = observed.instances?.find((one) => one.name === name && isImageUpgradePending(one));
  return overrideClusterImage(cluster, outdated?.pod?.image);
}

function buildCopyJob(
  { cluster, settings, name, observed }: ReconcileContext,
  input: BackupJobInput,
  { source, storageClass }: { readonly source: BackupSourceMember; readonly storageClass?: string },
) {
  const instance = observed.instances?.find((one) => one.name === source.name);
  return buildMysqldJob(input, {
    cluster: withImageOfInstance({ cluster, observed }, source.name),
    settings,
    resources:
      input.command === "dump" ? scaleJobCpuLimit(BACKUP_JOB_RESOURCES, cluster) : BACKUP_JOB_RESOURCES,
    data: buildScratchVolume(cluster, instance && excludeLogsFromDiskUsage(instance), storageClass),
    dataPath: BACKUP_POD_PATHS.scratch,
    secrets: [...mountReplicationCredentials(name), ...mountBackupEncryptionKey(cluster)],
  });
}
