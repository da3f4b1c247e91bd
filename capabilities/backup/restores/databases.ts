/**
 * Restores individual databases or tables while the cluster keeps serving. A Job loads them alongside the
 * current ones, and the two sets are then swapped. The pre-restore data remains until the restore is concluded.
 * No member swaps its data directory.
 */
import { SWAP_STEP, type DatabaseRestoreConfig } from "../../../api/wire/backups";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import {
  describeRestoredCopies,
  describeRestoreScope,
  listRestoredNames,
} from "../../../api/plan/restoreScope";
import type { PartialRestoreConfig, PartialRestoreRetry } from "../../../api/wire/restore";
import { deriveRestoreId } from "../../../api/wire/stagingDatabases";
import type { ObservedInstance } from "../../core/cluster/instance";
import {
  BACKUP_POD_PATHS,
  RESTORE_JOB_RESOURCES,
  RESTORE_JOB_DEADLINE_SECONDS,
  buildMysqldJob,
  mountBackupEncryptionKey,
  type BackupJobInput,
} from "../jobs/jobs";
import { requestArchiveUpload } from "../jobs/uploadRequest";
import { scaleJobLimits } from "../jobs/resources";
import { ensureJob } from "../jobs/launch";
import { ensureFullStop } from "../jobs/progress";
import {
  findScratchStorageClass,
  buildScratchVolume,
  formatScratchSize,
  planSelectiveScratch,
} from "../jobs/scratch";
import { emitRecordEvent, writeRecordStatus } from "../../core/records/store";
import type { ReconcileContext } from "../../core/reconciler/context";
import { findWait } from "../../core/status/findWait";
import { runDatabaseSwapStep, removeDatabaseSwapJob, stopDatabaseSwapJobs } from "./databaseSwapJob";
import {
  emitRestoreWarnings,
  finishRestore,
  recordRestoreWait,
  recordRestoreProgress,
  releaseDeletedRestore,
} from "./report";
import { isRestoreInProgress, type RestoreRecordStore } from "./kind";
import { describeRemainingData, inferLiveData, listPreRestoreDatabases, type LiveData } from "./outcome";
import { ensureRestoreUser, mountRestoreUserSecret, deleteRestoreUser } from "./login";
import { buildRestoreJobConfig, getRestoreJobOwner } from "../jobs/restoreJob";
import { ensureScratchClaim } from "./scratchClaim";
import { describeRestoreOrigin } from "./origin";
import {
  removeRestoreJob,
  prepareRestoredData,
  mountRestoreSourceSnapshot,
  type RestoreJobRequest,
  type RestorePreparationState,
} from "./prepare";
import {
  buildSwappedDatabasesStatus,
  buildStartedDatabaseRestoreStatus,
  buildAbandonedDatabaseRestoreStatus,
  buildPreparedRestoreStatus,
  buildRestoreRetryStatus,
  buildCleanupStatus,
  buildReplacedJobStatus,
  describeFullRestore,
  buildWaitingRestoreStatus,
} from "./status";
import { RESTORE_UNRESPONSIVE_TIMEOUT_MS } from "./swap";

interface RestoreContext {
  readonly context: ReconcileContext;
  readonly store: RestoreRecordStore;
  readonly observation?: { restoreAwaitsVolumeDeletion?: true };
}

export const isDatabaseRestore = ({ spec }: MySQLRestore): boolean => listRestoredNames(spec) !== undefined;

/** Call this once the restore is validated and its backup is found. */
export async function startDatabaseRestore(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
  { snapshot }: RestoreJobRequest["source"],
): Promise<void> {
  const started = {
    ...buildStartedDatabaseRestoreStatus(restore, context.now),
    ...(snapshot && { fullBecause: "the backup is a volume snapshot" }),
  };
  const written = await writeRecordStatus(store, restore, started);
  const message = `Restoring ${describeRestoreScope(restore.spec)}${await describeRestoreOrigin(context, restore)} alongside the current data. The cluster stays available.`;
  await emitRecordEvent(store, written, "Started", message);
  await ensureRestoreUser(context, written);
}

export async function advanceDatabaseRestore(work: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { phase, restoredTo, swap } = restore.status ?? {};
  if (phase === "AwaitingConclusion") return concludeDatabases(work, restore);
  if (swap?.failure !== undefined) return cleanUpAndFail(work, restore, swap.failure);
  return restoredTo === undefined ? continueLoading(work, restore) : swapInDatabases(work, restore);
}

async function continueLoading(
  { context, store, observation }: RestoreContext,
  restore: MySQLRestore,
): Promise<void> {
  const { now } = context;
  const login = await ensureRestoreUser(context, restore);
  if (login !== undefined) return recordRestoreWait(store, restore, login);
  const progress = await prepareRestoredData(context, restore, createLoadJob);
  if (
    observation &&
    (progress.kind === "retry" || (progress.kind === "waiting" && progress.isForVolumeDeletion))
  )
    observation.restoreAwaitsVolumeDeletion = true;
  if (progress.kind === "waiting") return recordRestoreWait(store, restore, progress.waitsFor);
  if (progress.kind === "running") {
    const message = `${progress.message}${describeFullRestore(restore.status)}`;
    return recordRestoreProgress(store, restore, { ...progress, message });
  }
  if (progress.kind === "retry") return replaceLoadJob({ context, store }, restore, progress);
  if (progress.kind === "done") return recordLoad({ context, store }, restore, progress);
  await writeRecordStatus(store, restore, buildAbandonedDatabaseRestoreStatus(restore, progress.cause, now));
  await removeRestoreJob(context, restore);
}

async function recordLoad(
  work: RestoreContext,
  restore: MySQLRestore,
  result: Extract<RestorePreparationState, { kind: "done" }>,
): Promise<void> {
  const status = buildPreparedRestoreStatus({ ...restore.status, phase: "Preparing" }, result);
  const loaded = await writeRecordStatus(work.store, restore, status);
  await emitRestoreWarnings(work.store, restore, result.warnings);
  await removeRestoreJob(work.context, restore);
  if (result.isSwappedIn) await recordSwap(work, loaded, []);
}

/** The status is written first, because the next Job is built from it. */
async function replaceLoadJob(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
  { retry }: PartialRestoreRetry,
): Promise<void> {
  const needs = "fullBecause" in retry ? retry : { scratchSize: formatScratchSize(retry.scratchBytes) };
  await writeRecordStatus(store, restore, buildReplacedJobStatus(restore, needs, context.now));
  await removeRestoreJob(context, restore);
}

async function createLoadJob(
  context: ReconcileContext,
  restore: MySQLRestore,
  { source, jobRef }: RestoreJobRequest,
): Promise<void> {
  const { cluster, settings, kube, observed } = context;
  const { instances = [] } = observed;
  const freeSpace = findLeastFreeSpace(instances);
  const { databases = [], tables, into } = restore.spec;
  const [largest] = [...instances].sort((a, b) => usedBytes(b) - usedBytes(a));
  const { fullBecause, scratchSize } = restore.status ?? {};
  const selective =
    fullBecause === undefined && !source.snapshot
      ? planSelectiveScratch(cluster, largest, scratchSize)
      : undefined;
  const config: PartialRestoreConfig = {
    ...buildRestoreJobConfig(context, restore, source),
    ...(await requestArchiveUpload(context, { to: restore.spec.to, path: source.path })),
    data: BACKUP_POD_PATHS.scratch,
    login: BACKUP_POD_PATHS.login,
    id: deriveRestoreId(restore.metadata.uid ?? ""),
    databases,
    ...(tables && { selection: { tables, into } }),
    selective,
    ...(into !== undefined && { swapsIn: true }),
    ...(freeSpace && { room: freeSpace }),
  };
  const input: BackupJobInput = {
    ...jobRef,
    owner: getRestoreJobOwner(restore, cluster),
    command: "databases",
    config,
    store: source.resolvedStore,
    deadlineSeconds: RESTORE_JOB_DEADLINE_SECONDS,
  };
  const storageClass = await findScratchStorageClass(kube, cluster);
  const scratch = buildScratchVolume(cluster, largest, storageClass, selective?.bytes);
  const job = buildMysqldJob(input, {
    cluster,
    settings,
    resources: scaleJobLimits(RESTORE_JOB_RESOURCES, cluster),
    dataVolume: await ensureScratchClaim(kube, input, scratch),
    dataPath: BACKUP_POD_PATHS.scratch,
    secrets: [
      ...mountBackupEncryptionKey(cluster),
      ...mountRestoreUserSecret(restore),
      ...(await mountRestoreSourceSnapshot(context, source)),
    ],
  });
  await ensureJob(kube, job, input);
}

const usedBytes = ({ member }: ObservedInstance): number =>
  (member?.disk?.totalBytes ?? 0) - (member?.disk?.freeBytes ?? 0);

/** The loaded databases replicate to every member, so the least free space is the limit. */
function findLeastFreeSpace(instances: readonly ObservedInstance[]): DatabaseRestoreConfig["room"] {
  const all = instances.flatMap(({ name, member }) =>
    member?.disk === undefined || member.role === "witness"
      ? []
      : [{ instance: name, freeBytes: member.disk.freeBytes }],
  );
  return all.sort((a, b) => a.freeBytes - b.freeBytes)[0];
}

async function swapInDatabases(work: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const progress = await runDatabaseSwapStep(context, restore, SWAP_STEP.swapIn);
  if (progress.kind === "inProgress") return recordRestoreWait(store, restore, progress.waitsFor);
  if (progress.kind === "failed")
    return void (await writeRecordStatus(
      store,
      restore,
      buildRestoreRetryStatus(restore, progress.cause, context.now),
    ));
  await recordSwap(work, restore, progress.failedObjects);
}

async function recordSwap(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
  failedObjects: readonly string[],
): Promise<void> {
  const { restoredTo = "" } = restore.status ?? {};
  const origin = await describeRestoreOrigin(context, restore);
  const about = { preRestoreDatabases: listPreRestoreDatabases(restore).join(", "), failedObjects, origin };
  // The account goes first, because nothing returns to this step once the phase has changed.
  await deleteRestoreUser(context, restore);
  const swapped = buildSwappedDatabasesStatus(restore, about, context.now);
  const written = await writeRecordStatus(store, restore, swapped);
  const { into } = restore.spec;
  const restored = `Restored ${describeRestoreScope(restore.spec)}${origin} as of ${restoredTo}`;
  const message =
    into === undefined
      ? `${restored}. The pre-restore data is kept until spec.conclude is set.`
      : `${restored} into database ${into}. The live data is unchanged.`;
  await emitRecordEvent(store, written, "Succeeded", message);
  await removeDatabaseSwapJob(context, restore, SWAP_STEP.swapIn);
}

async function concludeDatabases({ context, store }: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { conclude } = restore.spec;
  if (conclude === undefined) return;
  const progress = await runDatabaseSwapStep(context, restore, conclude);
  if (progress.kind === "inProgress") return recordRestoreWait(store, restore, progress.waitsFor);
  if (progress.kind === "failed")
    return void (await writeRecordStatus(
      store,
      restore,
      buildRestoreRetryStatus(restore, progress.cause, context.now),
    ));
  await deleteRestoreUser(context, restore);
  const refused =
    progress.failedObjects.length === 0
      ? ""
      : ` MySQL could not recreate: ${progress.failedObjects.join("; ")}.`;
  const message = `${describeConclusion(restore)}${refused}`;
  await finishRestore(store, restore, { phase: conclude === "accept" ? "Accepted" : "Reverted", message });
  await removeDatabaseSwapJob(context, restore, conclude);
}

function describeConclusion({ spec }: MySQLRestore): string {
  const isAccepted = spec.conclude === "accept";
  if (spec.into !== undefined)
    return isAccepted
      ? `Accepted the restore and kept ${describeRestoredCopies(spec)}.`
      : `Reverted the restore and dropped ${describeRestoredCopies(spec)}.`;
  return isAccepted
    ? `Accepted the restore of ${describeRestoreScope(spec)} and deleted the pre-restore data.`
    : `Reverted ${describeRestoreScope(spec)} to the pre-restore data.`;
}

/** Cleans up before failing, because a killed Job may have left partly loaded databases. */
async function cleanUpAndFail(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
  failure: string,
): Promise<void> {
  const progress = await runDatabaseSwapStep(context, restore, SWAP_STEP.abandon);
  if (progress.kind !== "done" && !isOverdue(context, restore.status?.swap?.closedTime))
    return recordRestoreWait(
      store,
      restore,
      progress.kind === "failed" ? `a retry after this error: ${progress.cause}` : progress.waitsFor,
    );
  await deleteRestoreUser(context, restore);
  const left =
    progress.kind === "done" ? describePlacedCopies(restore, progress) : ` ${describeLeftovers(restore)}`;
  const message = `Failed to restore ${describeRestoreScope(restore.spec)}: ${ensureFullStop(failure)} The current data is unchanged.${left}`;
  await finishRestore(store, restore, { phase: "Failed", message });
  if (progress.kind === "done") await removeDatabaseSwapJob(context, restore, SWAP_STEP.abandon);
}

/** A Job can be killed after it has put its copies in place. */
const describePlacedCopies = (restore: MySQLRestore, { isLive }: { readonly isLive: boolean }): string =>
  isLive ? ` The Job had finished its work. ${describeRemainingData(restore, "restored")}` : "";

const describeLeftovers = ({ metadata }: MySQLRestore): string =>
  `Databases named porpoise_restored_${deriveRestoreId(metadata.uid ?? "")}_… may remain. Drop them manually.`;

/** Limits the wait for an unavailable cluster. */
const isOverdue = ({ now }: ReconcileContext, since: string | undefined): boolean =>
  now.getTime() - Date.parse(since ?? "") > RESTORE_UNRESPONSIVE_TIMEOUT_MS;

/**
 * Cleans up after a deleted restore. A swap or revert is cancelled unless its tables have moved. Databases in
 * use stay in use, and restored databases that are not in use are dropped.
 */
export async function cleanUpDeletedDatabaseRestore(
  { context, store }: RestoreContext,
  stored: MySQLRestore,
): Promise<void> {
  const isNeeded = needsCleanupJob(stored);
  const wait = findWait(context, "restore");
  if (isNeeded && wait !== undefined) return postponeCleanupJob({ context, store }, stored, wait);
  const restore = isNeeded
    ? await writeRecordStatus(store, stored, buildCleanupStatus(stored, context.now))
    : stored;
  const release = async (live: LiveData): Promise<void> => {
    await deleteRestoreUser(context, restore);
    await releaseDeletedRestore(store, restore, live);
  };
  const inferred = inferLiveData(restore, context.clusterId);
  if (!isNeeded) return release(inferred);
  await stopDatabaseSwapJobs(context, restore);
  await removeRestoreJob(context, restore);
  const progress = await runDatabaseSwapStep(context, restore, SWAP_STEP.abandon);
  if (progress.kind === "done") {
    await removeDatabaseSwapJob(context, restore, SWAP_STEP.abandon);
    if (progress.isLive) return release("restored");
    return release(restore.spec.conclude === "revert" ? "reverted" : "previous");
  }
  if (!isOverdue(context, restore.status?.swap?.closedTime)) return;
  if (inferred === "previous") await emitRecordEvent(store, restore, "Failed", describeLeftovers(restore));
  await release(inferred);
}

/** Whether deleting the restore can leave loaded databases or an interrupted swap behind. */
export const needsCleanupJob = (restore: MySQLRestore): boolean =>
  isDatabaseRestore(restore) &&
  isRestoreInProgress(restore) &&
  inferLiveData(restore, undefined) !== "restored";

/** Stops a deleted restore's Jobs, and keeps the object until its cluster can run the cleanup Job. */
export async function postponeCleanupJob(
  {
    context,
    store,
  }: {
    readonly context: Pick<ReconcileContext, "kube" | "name" | "namespace">;
    readonly store: RestoreRecordStore;
  },
  restore: MySQLRestore,
  waitsFor: string,
): Promise<void> {
  await stopDatabaseSwapJobs(context, restore);
  await removeRestoreJob(context, restore);
  const risk =
    inferLiveData(restore, undefined) === "unknown"
      ? ". Until then, triggers, views and routines may be missing"
      : "";
  const wait = `${waitsFor}, so that a Job can clean up after this deleted restore${risk}`;
  // Without `swap`, the cleanup's time limit starts again afterwards.
  const { swap: _swap, ...status } = buildWaitingRestoreStatus(restore, wait, store.now);
  await writeRecordStatus(store, restore, status);
}
