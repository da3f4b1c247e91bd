/**
 * Reconciles all MySQLUsers and MySQLDatabases of one cluster: creates their Secrets, sends the desired state
 * to the leader's agent, and writes its report to their status. The reconcile is idempotent.
 */
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { EventReason } from "../../../api/kinds/events";
import { CLEANUP_FINALIZER } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLDATABASE_KIND } from "../../../api/kinds/mysqldatabase";
import { getAccountName, MYSQLUSER_KIND } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef } from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import { KubeError } from "../../../lib/kube/port";
import { emitRecordEvent, removeRecordFinalizer } from "../../core/records/store";
import type { ReconcileResult } from "../../core/queue/queue";
import { hasClusterAccountSettings, type ClusterAccountContext } from "./reconciler";
import {
  syncAccountsWithAgent,
  sendAccountRemovals,
  formatRetainPolicyHint,
  type AccountSyncResult,
  type AccountSyncRequest,
  type AccountSyncDependencies,
} from "./syncWithAgent";
import { shouldExistInMysql } from "./desiredAccounts";
import { classifyAccountResources, isRetainedOnDeletion } from "./classify";
import {
  isUserResource,
  getAccountResourceKey,
  type AccountResource,
  type AccountResourceValidators,
  type UserResource,
} from "./resources";
import {
  buildOutcomeFromAgentState,
  buildAccountResourceStatus,
  buildApiFailureOutcome,
  buildPendingOutcome,
  type AccountReconcileOutcome,
} from "./outcome";
import { getClientCertificateSecretName } from "./clientCertificate";
import { orphanUserSecret } from "./managedSecrets";
import type { UserWithSecrets } from "./proxyAccounts";
import { getConnectionSecretName, type UserSecretsResult } from "./secrets";
import type { AccountApiFailure } from "./apiFailure";
import { ACCOUNT_FAILURE_REQUEUE_MS, AccountBatchRunner } from "./batchRunner";
import {
  clearPendingAccountDrops,
  needsDeferredAccountDrop,
  recordPendingAccountDrops,
  findResolvedAccountDrops,
} from "./pendingDrops";
import { planAccountHandover } from "./handover";
import {
  observeReplicatedAccounts,
  type ReplicatedAccountDependencies,
  type ReplicatedResource,
} from "./replicatedAccounts";
import type { ReplicatedLogin } from "./replicatedLogin";
import { buildReplicatedOutcome } from "./replicatedOutcome";

export interface AccountReconcileDependencies extends AccountSyncDependencies, ReplicatedAccountDependencies {
  readonly agents: AccountSyncDependencies["agents"] & ReplicatedAccountDependencies["agents"];
  readonly validators: AccountResourceValidators;
  prepareSecrets(
    user: UserResource,
    access: ClusterAccountContext,
    replicated?: ReplicatedLogin,
  ): Promise<UserSecretsResult>;
  areSecretsCurrent(user: UserResource, access: ClusterAccountContext): boolean;
  /** Gives the logins to every member and proxy, before the accounts are created. */
  distributeLogins(access: ClusterAccountContext, accounts: readonly UserWithSecrets[]): Promise<void>;
  /** Records that MySQL has these hashes, which lets a rotation continue. */
  onHashesApplied(user: UserResource, hashes: readonly string[]): void;
  /** Receives the primary's report. */
  onReport(report: AccountsReport): void;
  onStored(object: AccountResource, supersededVersion: string | undefined): void;
  /** Returns true the first time that a drift correction is seen. */
  isNewCorrection(object: AccountResource, at: string): boolean;
}

export interface ClusterAccountsSnapshot {
  readonly objects: readonly AccountResource[];
  readonly cluster: MySQLCluster | undefined;
  readonly access: ClusterAccountContext | undefined;
  /** Whether another cluster replicates from this one. */
  readonly isReplicated: boolean;
  readonly now: Date;
}

/** Applies while the agent is still working or a rotation is in progress. */
const POLL_INTERVAL_MS = 1_000;
const AGENT_RETRY_MS = 5_000;
/** No watch reports that an account has been replicated. */
const REPLICATION_POLL_MS = 5_000;

export async function reconcileClusterAccounts(
  dependencies: AccountReconcileDependencies,
  snapshot: ClusterAccountsSnapshot,
): Promise<ReconcileResult | undefined> {
  const { objects, cluster, access, isReplicated, now } = snapshot;
  const { validators } = dependencies;
  const leftToSource = new Set(objects.filter((one) => isDeletedOnReplica(one, access)));
  const owned = objects.filter((one) => !leftToSource.has(one));
  const { blocked, toSync: found, toRelease } = classifyAccountResources(owned, cluster, validators);
  const runner = new AccountBatchRunner(
    (object, failure) => reportFailure(dependencies, object, { failure, now }),
    dependencies.log,
  );
  await runner.runEach([...leftToSource], (object) => releaseResource(dependencies, object));
  const left = toRelease.filter(needsDeferredAccountDrop);
  const unrecorded = recordPendingAccountDrops(dependencies.kube, left);
  await runner.runEach(toRelease, async (object) => {
    if (needsDeferredAccountDrop(object) && (await unrecorded).includes(object))
      await warnAccountNotDropped(dependencies, object);
    await releaseResource(dependencies, object);
  });
  const request = { objects, access, cluster, isReplicated };
  if (access?.source === undefined) await removeFirst(dependencies, found, request);
  const outcomes = new Map(blocked);
  await runner.runEach([...outcomes.keys()], async (object) => {
    const outcome = outcomes.get(object);
    if (outcome) await updateStatus(dependencies, object, { outcome, now });
  });
  if (found.length === 0 && objects.length > 0 && !hasClusterAccountSettings(access)) return runner.finish();
  const toSync = await runner.runEach(found, (object) => ensureFinalizer(dependencies, object));
  const replicated = await observeReplicatedAccounts(dependencies, snapshot, toSync);
  const secretsResults = await prepareAll(dependencies, runner, { toSync, access }, replicated);
  const accounts = toSync
    .filter(isUserResource)
    .map((user) => ({ user, login: secretsResults.get(getAccountResourceKey(user)) }));
  if (access) await dependencies.distributeLogins(access, accounts);
  const polling = await reportReplicated(dependencies, runner, { toSync, secretsResults, now }, replicated);
  if (access?.source !== undefined) return runner.finish() ?? polling;
  const local = toSync.filter((one) => !replicated.has(getAccountResourceKey(one)));
  const result = await applyResources(dependencies, runner, snapshot, {
    ...request,
    toSync: local,
    secretsResults,
  });
  return polling ?? result;
}

/** The source cluster decides what exists, so such a deletion drops nothing, not even after a promotion. */
const isDeletedOnReplica = (
  { metadata, status }: AccountResource,
  access: ClusterAccountContext | undefined,
): boolean =>
  metadata.deletionTimestamp !== undefined &&
  (access?.source !== undefined || (!access?.leader && status?.replicatedFrom !== undefined));

async function reportReplicated(
  dependencies: AccountReconcileDependencies,
  runner: AccountBatchRunner,
  {
    toSync,
    secretsResults,
    now,
  }: Pick<AccountSyncRequest, "toSync" | "secretsResults"> & { readonly now: Date },
  replicated: ReadonlyMap<string, ReplicatedResource>,
): Promise<ReconcileResult | undefined> {
  if (replicated.size === 0) return undefined;
  let requeueAfterMs = Infinity;
  await runner.runEach(toSync, async (object) => {
    const observed = replicated.get(getAccountResourceKey(object));
    if (!observed) return;
    const login = secretsResults.get(getAccountResourceKey(object));
    const outcome = buildReplicatedOutcome(object, observed, login);
    if (observed.isPromoted) requeueAfterMs = POLL_INTERVAL_MS;
    else if (
      observed.waitsFor !== undefined ||
      (outcome.phase !== "Ready" && observed.login.isPasswordPending === true)
    )
      requeueAfterMs = Math.min(requeueAfterMs, REPLICATION_POLL_MS);
    // A failover within the replica cluster does not affect its accounts.
    if (observed.waitsFor !== undefined && !observed.isPromoted && isUpToDate(object)) return;
    await updateStatus(dependencies, object, { outcome, now, login });
  });
  return requeueAfterMs < Infinity ? { requeueAfterMs } : undefined;
}

async function applyResources(
  dependencies: AccountReconcileDependencies,
  runner: AccountBatchRunner,
  snapshot: ClusterAccountsSnapshot,
  request: AccountSyncRequest,
): Promise<ReconcileResult | undefined> {
  const { cluster, objects, now } = snapshot;
  const { toSync, secretsResults } = request;
  const handover = cluster && planAccountHandover(cluster, objects);
  const syncResult = await syncAccountsWithAgent(dependencies, { ...request, handover });
  if ("report" in syncResult) await handleReport(dependencies, snapshot, syncResult.report);
  const states =
    "report" in syncResult ? indexStates(syncResult.report) : new Map<string, DeclaredObjectState>();
  await runner.runEach(toSync, async (object) => {
    const login = secretsResults.get(getAccountResourceKey(object));
    const state = states.get(getAccountResourceKey(object));
    const outcome = decideOutcome(syncResult, object, { login, state });
    if (outcome) await applyResult(dependencies, object, { outcome, now, login, state });
  });
  const failed = runner.finish();
  return decideRequeue(syncResult, secretsResults) ?? failed;
}

async function handleReport(
  dependencies: AccountReconcileDependencies,
  snapshot: ClusterAccountsSnapshot,
  report: AccountsReport,
): Promise<void> {
  dependencies.onReport(report);
  const { cluster, objects, access, now } = snapshot;
  const { dropped, adopted } = findResolvedAccountDrops(access?.pendingDrops ?? [], objects, report);
  if (!cluster || dropped.length + adopted.length === 0) return;
  const { namespace = "", name } = cluster.metadata;
  const forgotten = await clearPendingAccountDrops(
    dependencies.kube,
    [namespace, name],
    [...dropped, ...adopted],
  ).catch((error: unknown) => {
    dependencies.log?.warn(
      { cluster: name, error: getErrorMessage(error) },
      "failed to clear completed account drops from the system Secret",
    );
    return []; // The next reconcile retries.
  });
  const completed = forgotten.filter(({ owner }) => dropped.some((one) => one.owner === owner));
  if (completed.length === 0) return;
  const accountNames = completed.map((one) => `${one.name} (MySQLUser ${one.owner})`).join(", ");
  const message = `Dropped the accounts of MySQLUsers that were deleted while the cluster did not exist: ${accountNames}.`;
  await recordKubeEvents(dependencies, cluster, [{ reason: "Dropped", message }], now);
}

/** Drops accounts without waiting for the Secrets of other users. */
async function removeFirst(
  dependencies: AccountReconcileDependencies,
  found: readonly AccountResource[],
  request: Omit<AccountSyncRequest, "toSync" | "secretsResults">,
): Promise<void> {
  const { access } = request;
  const users = found.filter(isUserResource);
  const leaving = users.filter((one) => !shouldExistInMysql(one) && !isUpToDate(one));
  const allPrepared =
    !access || users.every((one) => !shouldExistInMysql(one) || dependencies.areSecretsCurrent(one, access));
  if (leaving.length > 0 && !allPrepared)
    await sendAccountRemovals(dependencies, { ...request, toSync: leaving, secretsResults: new Map() });
}

async function prepareAll(
  dependencies: AccountReconcileDependencies,
  runner: AccountBatchRunner,
  { toSync, access }: Pick<AccountSyncRequest, "toSync" | "access">,
  replicated: ReadonlyMap<string, ReplicatedResource>,
): Promise<ReadonlyMap<string, UserSecretsResult>> {
  const prepared = new Map<string, UserSecretsResult>();
  if (!access) return prepared;
  const users = toSync
    .filter(isUserResource)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  await runner.runEach(users, async (user) => {
    const key = getAccountResourceKey(user);
    prepared.set(key, await dependencies.prepareSecrets(user, access, replicated.get(key)?.login));
  });
  return prepared;
}

/** Returns undefined if the status should stay unchanged. */
function decideOutcome(
  syncResult: AccountSyncResult,
  object: AccountResource,
  found: Pick<ResourceResult, "login" | "state">,
): AccountReconcileOutcome | undefined {
  const failure = found.login?.failure;
  if (failure && shouldExistInMysql(object) && !isIgnorable(failure, object))
    return buildApiFailureOutcome(object, failure);
  if ("report" in syncResult) return readOutcomeFromReport(syncResult.report, object, found);
  // A failover does not affect existing accounts, so only resources with pending changes report the wait.
  return isUpToDate(object) ? undefined : syncResult.buildPendingOutcome(object);
}

const isIgnorable = (failure: AccountApiFailure, object: AccountResource): boolean =>
  failure.isTransient === true && isUpToDate(object);

async function reportFailure(
  dependencies: AccountReconcileDependencies,
  object: AccountResource,
  { failure, now }: { readonly failure: AccountApiFailure; readonly now: Date },
): Promise<void> {
  if (!isIgnorable(failure, object))
    await updateStatus(dependencies, object, { outcome: buildApiFailureOutcome(object, failure), now });
}

function decideRequeue(
  syncResult: AccountSyncResult,
  prepared: ReadonlyMap<string, UserSecretsResult>,
): ReconcileResult | undefined {
  const isWorking = "report" in syncResult && !syncResult.report.isComplete;
  const logins = [...prepared.values()];
  const rotates = logins.some((login) => "record" in login && login.record.next);
  if (isWorking || rotates) return { requeueAfterMs: POLL_INTERVAL_MS };
  if ("buildPendingOutcome" in syncResult && syncResult.retriesSoon)
    return { requeueAfterMs: AGENT_RETRY_MS };
  return logins.some(({ failure }) => failure) ? { requeueAfterMs: ACCOUNT_FAILURE_REQUEUE_MS } : undefined;
}

const isUpToDate = ({ metadata, status }: AccountResource): boolean =>
  status?.phase === "Ready" &&
  status.observedGeneration === metadata.generation &&
  metadata.deletionTimestamp === undefined;

/** Must run before anything is created. A resource admitted while the webhooks were down has no finalizer. */
async function ensureFinalizer(
  dependencies: AccountReconcileDependencies,
  object: AccountResource,
): Promise<AccountResource> {
  const { finalizers = [], resourceVersion, deletionTimestamp } = object.metadata;
  if (deletionTimestamp !== undefined || finalizers.includes(CLEANUP_FINALIZER)) return object;
  const change = { metadata: { resourceVersion, finalizers: [...finalizers, CLEANUP_FINALIZER] } };
  const stored = await dependencies.kube.patch<AccountResource>(toObjectRef(object), change);
  dependencies.onStored(stored, resourceVersion);
  return stored;
}

/** Returns undefined while the agent is still working on the resource. */
function readOutcomeFromReport(
  { waitsFor }: AccountsReport,
  object: AccountResource,
  { login, state }: Pick<ResourceResult, "login" | "state">,
): AccountReconcileOutcome | undefined {
  if (login && "reason" in login && shouldExistInMysql(object))
    return buildPendingOutcome(object, login.reason, login.message);
  if (state) return buildOutcomeFromAgentState(object, state);
  if (waitsFor === undefined) return undefined;
  const message = `The primary cannot apply this change yet: ${waitsFor}.${formatRetainPolicyHint(object)}`;
  return buildPendingOutcome(object, "ClusterUnavailable", message);
}

/** Indexes the report by resource key. A linear search would take seconds for thousands of resources. */
const indexStates = ({ users, databases }: AccountsReport): ReadonlyMap<string, DeclaredObjectState> =>
  new Map([
    ...users.map((state) => [`${MYSQLUSER_KIND} ${state.owner}`, state] as const),
    ...databases.map((state) => [`${MYSQLDATABASE_KIND} ${state.owner}`, state] as const),
  ]);

interface ResourceResult {
  readonly outcome: AccountReconcileOutcome;
  readonly now: Date;
  readonly login?: UserSecretsResult | undefined;
  readonly state?: DeclaredObjectState | undefined;
}

/** Updates the status, or removes the finalizer of a deleted resource that has been dropped. */
async function applyResult(
  dependencies: AccountReconcileDependencies,
  object: AccountResource,
  result: ResourceResult,
): Promise<void> {
  const { state, login } = result;
  if (isUserResource(object) && hasPasswords(state) && login && "record" in login)
    dependencies.onHashesApplied(object, login.record.hashes);
  const { corrected } = state ?? {};
  if (corrected && dependencies.isNewCorrection(object, corrected.at)) {
    const message = `Reverted a manual change in MySQL to match the spec: ${corrected.what}.`;
    await emitEvent(dependencies, object, "Reverted", message);
  }
  const isGone = object.metadata.deletionTimestamp !== undefined && state?.state === "absent";
  await (isGone
    ? finishDeletion(dependencies, object, state.why)
    : updateStatus(dependencies, object, result));
}

const hasPasswords = (state: DeclaredObjectState | undefined): boolean =>
  state?.state === "applied" || state?.hasPasswords === true;

const warnAccountNotDropped = (
  dependencies: AccountReconcileDependencies,
  user: UserResource,
): Promise<void> => {
  const { cluster } = user.spec;
  const message = `Account ${getAccountName(user)} remains on the retained volumes of cluster ${cluster}. Its deletion cannot be recorded because Secret ${resourceNames.systemSecret(cluster)} is not managed by Porpoise. Drop the account manually after recreating the cluster.`;
  return emitEvent(dependencies, user, "Refused", message);
};

async function finishDeletion(
  dependencies: AccountReconcileDependencies,
  object: AccountResource,
  reason = "",
): Promise<void> {
  await releaseResource(dependencies, object);
  const message = `${isUserResource(object) ? "Account" : "Database"} ${object.status?.name ?? object.metadata.name} no longer exists in MySQL.`;
  await emitEvent(dependencies, object, "Dropped", `${message} ${reason}`.trim());
}

const emitEvent = (
  { kube, log }: AccountReconcileDependencies,
  object: AccountResource,
  reason: EventReason,
  message: string,
): Promise<void> => emitRecordEvent({ kube, now: new Date(), ...(log && { log }) }, object, reason, message);

async function updateStatus(
  dependencies: AccountReconcileDependencies,
  object: AccountResource,
  { outcome, now, login }: ResourceResult,
): Promise<void> {
  const status = buildAccountResourceStatus(object, outcome, { now, ...(login && { secretsResult: login }) });
  const patch = computeMergePatch(object.status, status);
  if (!patch) return;
  const { resourceVersion } = object.metadata;
  const stored = await dependencies.kube
    .patchStatus(toObjectRef(object), patch, resourceVersion)
    .catch(ignoreStaleWrite);
  if (stored) dependencies.onStored(stored as AccountResource, resourceVersion);
}

/**
 * Ignores the error if the object was changed or deleted, because the watch will trigger another reconcile.
 */
function ignoreStaleWrite(error: unknown): undefined {
  if (!(error instanceof KubeError) || ![404, 409].includes(error.status)) throw error;
  return undefined;
}

async function releaseResource(
  { kube }: AccountReconcileDependencies,
  object: AccountResource,
): Promise<void> {
  if (isUserResource(object) && isRetainedOnDeletion(object))
    for (const secret of [getConnectionSecretName(object), getClientCertificateSecretName(object)])
      await orphanUserSecret(kube, object, secret).catch(ignoreStaleWrite);
  await removeRecordFinalizer(kube, object).catch(ignoreStaleWrite);
}
