/**
 * Runs a cluster's in-place restores one at a time, as part of the cluster's reconcile. Each action is
 * recorded before it is taken, so that a restarted controller can resume.
 */
import { randomUUID } from "node:crypto";
import {
  type InactiveData,
  INACTIVE_DATA,
  type RestoreSwapRequest,
  SWAP_DATA_MISSING,
  type InPlaceRestoreRefusal,
  type InPlaceRestoreResponse,
  type InPlaceRestoreRequest,
} from "../../../api/wire/restore";
import { parseDurationMs } from "../../../api/kinds/duration";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { toObjectRef } from "../../../lib/kube/objects";
import { formatAdmissionDenial } from "../../../api/kinds/problem";
import {
  getRecordStoreFromContext,
  readOpenRecords,
  emitRecordEvent,
  writeRecordStatus,
} from "../../core/records/store";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { describePendingDisruption } from "../../core/reconciler/pendingEffects";
import { ensureFullStop } from "../jobs/progress";
import { chooseRestoreInstance } from "./chooseInstance";
import {
  startDatabaseRestore,
  advanceDatabaseRestore,
  isDatabaseRestore,
  cleanUpDeletedDatabaseRestore,
} from "./databases";
import {
  emitRestoreWarnings,
  finishRestore,
  recordRestoreWait,
  recordRestoreProgress,
  releaseDeletedRestore,
} from "./report";
import {
  getConclusion,
  isRestoreInProgress,
  isRestoreAwaitingCleanup,
  type RestoreReconcilerDependencies,
  type RestoreRecordStore,
} from "./kind";
import { releaseEventsIfRequested } from "./heldEvents";
import { findStoreVolumeNodes } from "../jobs/storeAffinity";
import { describeOlderPodsWait } from "../../core/reconciler/olderPods";
import { listRevokedClusterIds } from "../../core/cluster/lifecycle/identity";
import { commitDataSwap, revokeDataSwap, revokeOrphanedDataSwap } from "./commit";
import { describeRemainingData, inferLiveData } from "./outcome";
import { describeRestoreOrigin } from "./origin";
import { removeRestoreJob, resolveRestoreData, prepareRestoredData } from "./prepare";
import {
  buildAwaitingConclusionStatus,
  buildStartedRestoreStatus,
  buildSwappingRestoreStatus,
  buildSwapRequestedStatus,
  buildSwitchoverRequestedStatus,
  buildPreparedRestoreStatus,
  buildRollbackCancelledStatus,
  buildSwapCancelledStatus,
  buildSwapCommittedStatus,
  buildInProgressRestoreStatus,
} from "./status";
import {
  decideStepBeforeDataSwap,
  decideStepDuringDataSwap,
  getPendingClusterId,
  selectDataToSwapIn,
  type DataSwapInput,
  type DataSwapStep,
} from "./swap";
import { findAgentEndpoint } from "../../core/lookups/agentEndpoint";
import { findWait } from "../../core/status/findWait";

export async function reconcileRestores(
  context: ReconcileContext,
  dependencies: RestoreReconcilerDependencies,
): Promise<Partial<ObservedClusterState>> {
  await revokeOrphanedDataSwap(context, dependencies.openRecords);
  const store = getRecordStoreFromContext(context, dependencies.openRecords);
  if (store === undefined) return {};
  const all = await readOpenRecords(store);
  for (const restore of all.filter(isRestoreAwaitingCleanup))
    await cleanUpDeletedRestore({ context, store, dependencies }, restore);
  const open: MySQLRestore[] = [];
  for (const restore of all.filter((one) => !isRestoreAwaitingCleanup(one))) {
    const missing = await describeMissingBackup({ context, store, dependencies }, restore);
    if (missing === undefined) open.push(restore);
    else await recordRestoreWait(store, restore, missing);
  }
  const first = open.find(isRestoreInProgress) ?? open[0];
  if (!first) return {};
  // A deleted restore can still change the data until its cleanup has ended.
  const deleted =
    all.some(isRestoreAwaitingCleanup) && (await readOpenRecords(store)).find(isRestoreAwaitingCleanup);
  if (deleted && !isRestoreInProgress(first)) {
    const waitsFor = `the cleanup of the deleted MySQLRestore ${deleted.metadata.name}`;
    for (const restore of open) await recordRestoreWait(store, restore, waitsFor);
    return {};
  }
  const inPlaceRestore = { name: first.metadata.name, isSwapping: false, conclusion: getConclusion(first) };
  const turn = findWait({ ...context, observed: { inPlaceRestore } }, "nextRestore") ?? "";
  for (const restore of open) if (restore !== first) await recordRestoreWait(store, restore, turn);
  const observation: RestoreObservation = {};
  await advanceRestore({ context, store, dependencies, observation }, first);
  return observation;
}

interface RestoreObservation {
  /** Set when this reconcile closes the cluster, so that later reconcilers, such as backups, start nothing. */
  inPlaceRestore?: ObservedClusterState["inPlaceRestore"];
  restoreAwaitsVolumeDeletion?: true;
}

interface RestoreContext {
  readonly context: ReconcileContext;
  readonly store: RestoreRecordStore;
  readonly dependencies: RestoreReconcilerDependencies;
  readonly observation?: RestoreObservation;
}

/** A valid restore whose MySQLBackup does not exist stays out of the queue, so that a mistyped name delays nothing. */
async function describeMissingBackup(
  { context, dependencies }: RestoreContext,
  restore: MySQLRestore,
): Promise<string | undefined> {
  if (isRestoreInProgress(restore) || restore.spec.backup === undefined) return undefined;
  // A failed lookup must not stop a running restore. It is repeated when this restore's turn comes.
  const source = await resolveRestoreData(context, restore).catch(() => undefined);
  if (!source || !("waitsFor" in source) || source.reason !== "BackupMissing") return undefined;
  const problems = await Promise.resolve(dependencies.validate(restore, context.cluster)).catch(() => []);
  return formatAdmissionDenial(problems) === undefined
    ? `${source.waitsFor}. The restore starts once a backup of that name succeeds. If the name is wrong, delete this MySQLRestore`
    : undefined;
}

async function advanceRestore(work: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  await releaseEventsIfRequested(context, restore);
  const wait = findWait(context, restore.status?.phase === "Swapping" ? "dataSwap" : "restore");
  if (wait !== undefined) return recordRestoreWait(store, restore, wait);
  if (restore.spec.autoAccept === true && getConclusion(restore) === "awaited")
    return acceptRestore(work, restore);
  if (isDatabaseRestore(restore) && isRestoreInProgress(restore))
    return advanceDatabaseRestore(work, restore);
  switch (restore.status?.phase) {
    case "Preparing":
    case "Replaying":
      return restore.status.restoredTo === undefined
        ? continuePreparing(work, restore)
        : executeSwapStep(work, restore, decideStepBeforeDataSwap(buildSwapInput(context, restore)));
    case "Swapping":
      return continueSwap(work, restore);
    case "AwaitingConclusion":
      return conclude(work, restore);
    default:
      return startRestore(work, restore);
  }
}

/** Writes the conclusion as a user would, so that it cannot race with a revert. */
async function acceptRestore(work: RestoreContext, restore: MySQLRestore): Promise<void> {
  const patch = {
    metadata: { resourceVersion: restore.metadata.resourceVersion },
    spec: { conclude: "accept" },
  };
  const accepted = await work.context.kube.patch<MySQLRestore>(toObjectRef(restore), patch);
  work.dependencies.openRecords.update(accepted);
  return advanceRestore(work, accepted);
}

async function startRestore(
  { context, store, dependencies }: RestoreContext,
  restore: MySQLRestore,
): Promise<void> {
  const { cluster, now } = context;
  const refusal = formatAdmissionDenial(await dependencies.validate(restore, cluster));
  if (refusal !== undefined)
    return finishRestore(store, restore, { phase: "Failed", reason: "Refused", message: refusal });
  const busy = isDatabaseRestore(restore) ? undefined : findBlockingActivity(context);
  if (busy !== undefined) return recordRestoreWait(store, restore, busy);
  const source = await resolveRestoreData(context, restore);
  if ("waitsFor" in source) return recordRestoreWait(store, restore, source.waitsFor);
  if ("failure" in source) return finishRestore(store, restore, { phase: "Failed", message: source.failure });
  if (isDatabaseRestore(restore)) return startDatabaseRestore({ context, store }, restore, source);
  const nodes = await findStoreVolumeNodes(context, source.resolvedStore);
  const chosen = chooseRestoreInstance(context.cluster.metadata.namespace, context.members, nodes);
  if ("waitsFor" in chosen) return recordRestoreWait(store, restore, chosen.waitsFor);
  const origin = await describeRestoreOrigin(context, restore);
  const written = await writeRecordStatus(
    store,
    restore,
    buildStartedRestoreStatus(restore, { instance: chosen.name, origin }, now),
  );
  await emitRecordEvent(
    store,
    written,
    "Started",
    `Preparing the restored data${origin} on ${chosen.name}. The cluster stays available until the data swap.`,
  );
}

async function continuePreparing({ context, store }: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { now } = context;
  const progress = await prepareRestoredData(context, restore);
  if (progress.kind === "waiting") return recordRestoreWait(store, restore, progress.waitsFor);
  if (progress.kind === "failed") {
    await discardData(context, restore, INACTIVE_DATA.restored);
    await removeRestoreJob(context, restore);
    const message = `Failed to prepare the restored data: ${ensureFullStop(progress.cause)} The current data is unchanged.`;
    return finishRestore(store, restore, { phase: "Failed", message });
  }
  if (progress.kind === "running") return recordRestoreProgress(store, restore, progress);
  if (progress.kind === "retry")
    throw new Error("only a restore of tables or databases can ask for another Job");
  const message = "The restored data is ready to be swapped in.";
  const status = buildInProgressRestoreStatus(restore, { reason: "Running", message }, now);
  await writeRecordStatus(
    store,
    restore,
    buildPreparedRestoreStatus({ ...status, phase: "Preparing" }, progress),
  );
  await emitRestoreWarnings(store, restore, progress.warnings);
  await removeRestoreJob(context, restore);
}

async function conclude(work: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const { instance = "" } = restore.status ?? {};
  if (restore.spec.conclude === "revert")
    return executeSwapStep(work, restore, decideStepBeforeDataSwap(buildSwapInput(context, restore)));
  if (restore.spec.conclude !== "accept") return;
  const problem = await discardData(context, restore, INACTIVE_DATA.previous);
  if (problem !== undefined)
    return recordRestoreWait(store, restore, `${instance} to delete the pre-restore data: ${problem}`);
  const message = `Accepted the restore and deleted the pre-restore data on ${instance}.`;
  return finishRestore(store, restore, { phase: "Accepted", message });
}

async function continueSwap(work: RestoreContext, stored: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const isCommitted = getPendingClusterId(stored, context.clusterId) === undefined;
  const restore = isCommitted
    ? await writeRecordStatus(store, stored, buildSwapCommittedStatus(stored, context.now))
    : stored;
  return executeSwapStep(work, restore, decideStepDuringDataSwap(buildSwapInput(context, restore)));
}

async function executeSwapStep(
  work: RestoreContext,
  restore: MySQLRestore,
  step: DataSwapStep,
): Promise<void> {
  const { context, store } = work;
  const { now } = context;
  if (step.action === "close" || step.action === "rollBack") observeClosure(work, restore);
  const write = (status: NonNullable<MySQLRestore["status"]>) => writeRecordStatus(store, restore, status);
  switch (step.action) {
    case "wait":
      return recordRestoreWait(store, restore, step.waitsFor);
    case "transfer":
      return requestSwitchover(work, await write(buildSwitchoverRequestedStatus(restore, now)), step.from);
    case "close":
      return void (await write(buildSwappingRestoreStatus(restore, { clusterId: randomUUID() }, now)));
    case "rollBack":
      return void (await write(
        buildSwappingRestoreStatus(restore, { clusterId: randomUUID(), failure: step.reason }, now),
      ));
    case "cancelRollback":
      return void (await write(buildRollbackCancelledStatus(restore, context.clusterId, now)));
    case "reopen":
      return void (await write(buildSwapCancelledStatus(restore, step.reason, now)));
    case "requestSwap":
      return requestSwap(work, await write(buildSwapRequestedStatus(restore, now)));
    case "commit":
      return commitDataSwap(context, step.clusterId);
    case "abandon":
      return abandonSwap(work, restore, step.reason);
    case "finish":
      return completeSwap(work, restore);
  }
}

function observeClosure({ observation }: RestoreContext, { metadata, status }: MySQLRestore): void {
  if (observation)
    observation.inPlaceRestore = {
      name: metadata.name,
      isSwapping: true,
      preRestoreDataOn: status?.instance,
    };
}

async function abandonSwap(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
  reason: string,
): Promise<void> {
  await revokeDataSwap(context, restore.status?.swap?.clusterId ?? "");
  const remaining = describeRemainingData(restore, inferLiveData(restore, context.clusterId));
  const message = `Abandoned the data swap: ${ensureFullStop(reason)} ${remaining}`;
  return finishRestore(store, restore, { phase: "Failed", message });
}

function buildSwapRequest(restore: MySQLRestore): RestoreSwapRequest {
  const { clusterId = "", failure } = restore.status?.swap ?? {};
  const take = selectDataToSwapIn(restore);
  const follows = restore.spec.followed === true && take === INACTIVE_DATA.restored;
  return {
    step: "swap",
    take,
    clusterId,
    ...(follows && { follows }),
    ...(failure !== undefined && { isRollback: true }),
  };
}

async function requestSwap({ context, store }: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { instance = "" } = restore.status ?? {};
  const response = await sendToAgent(context, restore, buildSwapRequest(restore));
  // The request may or may not have arrived, so it is repeated until the agent responds.
  if ("unreachable" in response)
    return recordRestoreWait(store, restore, `${instance} to swap its data: ${response.unreachable}`);
  if (!("refusal" in response))
    return response.locksAccounts ? warnOfLockedAccounts(store, restore) : undefined;
  // Each retry would close the cluster again, and the data cannot come back. The next reconcile revokes the ID.
  if (response.code === SWAP_DATA_MISSING) {
    const kept =
      selectDataToSwapIn(restore) === INACTIVE_DATA.previous
        ? "The restored data is in use"
        : "The current data is unchanged";
    const message = `Abandoned the data swap: ${response.refusal}, because its volume was replaced or the directory was deleted. ${kept}. To replace it, create a new MySQLRestore.`;
    return finishRestore(store, restore, { phase: "Failed", message });
  }
  // A rollback has nothing to reopen, because the restored data cannot be served.
  if (restore.status?.swap?.failure !== undefined)
    return recordRestoreWait(store, restore, `${instance} to swap its data back: ${response.refusal}`);
  await writeRecordStatus(store, restore, buildSwapCancelledStatus(restore, response.refusal, context.now));
}

const LOCKED_ACCOUNTS_WARNING =
  "The revert could not carry the current accounts back, so accounts that were created in SQL are locked and have their passwords and privileges from before the restore. Review them as root, and run ALTER USER ... ACCOUNT UNLOCK for each that you need.";

/** The earlier warnings concern the restored data, which the revert discards. */
async function warnOfLockedAccounts(store: RestoreContext["store"], restore: MySQLRestore): Promise<void> {
  if (restore.status?.warnings?.includes(LOCKED_ACCOUNTS_WARNING)) return;
  const warnings = [LOCKED_ACCOUNTS_WARNING];
  await writeRecordStatus(store, restore, { ...restore.status, warnings });
  await emitRestoreWarnings(store, restore, warnings);
}

async function completeSwap({ context, store }: RestoreContext, restore: MySQLRestore): Promise<void> {
  const { restoredTo = "", instance = "", swap } = restore.status ?? {};
  if (selectDataToSwapIn(restore) === INACTIVE_DATA.restored) {
    const origin = await describeRestoreOrigin(context, restore);
    const written = await writeRecordStatus(
      store,
      restore,
      buildAwaitingConclusionStatus(restore, origin, context.now),
    );
    const message = `The cluster is serving the restored data${origin} as of ${restoredTo}. ${instance} keeps the pre-restore data until spec.conclude is set.`;
    return emitRecordEvent(store, written, "Succeeded", message);
  }
  const problem = await discardData(context, restore, INACTIVE_DATA.previous);
  if (problem !== undefined)
    return recordRestoreWait(store, restore, `${instance} to delete the restored data: ${problem}`);
  const back = "The cluster is serving the pre-restore data again";
  const locked = restore.status?.warnings?.includes(LOCKED_ACCOUNTS_WARNING)
    ? ` ${LOCKED_ACCOUNTS_WARNING}`
    : "";
  if (swap?.failure === undefined)
    return finishRestore(store, restore, { phase: "Reverted", message: `${back}.${locked}` });
  return finishRestore(store, restore, {
    phase: "Failed",
    message: `${ensureFullStop(swap.failure)} ${back}.`,
  });
}

/** Makes the restoring member the primary first, so that the data it sets aside contains every commit. */
async function requestSwitchover(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
  from: string,
): Promise<void> {
  const { instance: to = "" } = restore.status ?? {};
  const agent = findAgentEndpoint(context, from);
  const waitsFor = `the switchover from ${from} to ${to}`;
  if (!agent) return recordRestoreWait(store, restore, waitsFor);
  const reason = `MySQLRestore ${restore.metadata.name}`;
  const response = await context.agents
    .transfer(...agent, { to, reason, spare: true })
    .catch((error: unknown) => ({ accepted: false as const, reason: getErrorMessage(error) }));
  await recordRestoreWait(store, restore, response.accepted ? waitsFor : `${waitsFor}: ${response.reason}`);
}

/** Returns why the data could not be deleted, or undefined on success. */
async function discardData(
  context: ReconcileContext,
  restore: MySQLRestore,
  what: InactiveData,
): Promise<string | undefined> {
  const response = await sendToAgent(context, restore, { step: "discard", what });
  if ("unreachable" in response) return response.unreachable;
  return "refusal" in response ? response.refusal : undefined;
}

type AgentResponse = InPlaceRestoreResponse | InPlaceRestoreRefusal | { readonly unreachable: string };

async function sendToAgent(
  context: ReconcileContext,
  restore: MySQLRestore,
  request: InPlaceRestoreRequest,
): Promise<AgentResponse> {
  const agent = findAgentEndpoint(context, restore.status?.instance);
  if (!agent) return { unreachable: "its pod is not running" };
  return context.agents
    .restore(...agent, request)
    .catch((error: unknown) => ({ unreachable: `its agent did not respond (${getErrorMessage(error)})` }));
}

/** Cleans up after a deleted restore, and abandons its swap unless that is committed. */
async function cleanUpDeletedRestore(
  { context, store }: RestoreContext,
  restore: MySQLRestore,
): Promise<void> {
  if (isDatabaseRestore(restore)) return cleanUpDeletedDatabaseRestore({ context, store }, restore);
  const pendingId = getPendingClusterId(restore, context.clusterId);
  if (pendingId !== undefined) await revokeDataSwap(context, pendingId);
  const live = inferLiveData(restore, context.clusterId);
  if (live === "previous" && isRestoreInProgress(restore)) {
    await removeRestoreJob(context, restore);
    await discardData(context, restore, INACTIVE_DATA.restored);
  }
  await releaseDeletedRestore(store, restore, live);
}

/**
 * Returns the activity that must finish first. A revert is urgent and does not wait for members that are
 * cloning.
 */
function findBlockingActivity(context: ReconcileContext, isUrgent = false): string | undefined {
  return (
    describeOlderPodsWait(context.observed.instances) ??
    findWait(context, isUrgent ? "revert" : "fullRestore") ??
    describePendingDisruption(context)
  );
}

function buildSwapInput(context: ReconcileContext, restore: MySQLRestore): DataSwapInput {
  const { clusterId, members, now, observed } = context;
  const { instances = [] } = observed;
  const blockingActivity = findBlockingActivity(
    context,
    selectDataToSwapIn(restore) === INACTIVE_DATA.previous,
  );
  return {
    restore,
    clusterId,
    electionTimeoutMs: parseDurationMs(context.cluster.spec.failover.electionTimeout),
    revokedClusterIds: listRevokedClusterIds(context.cluster, members.statuses),
    instances,
    members,
    now,
    blockingActivity,
  };
}
