/**
 * Reconciles all MySQLUsers and MySQLDatabases of one cluster: creates their Secrets, sends the desired state
 * to the leader's agent, and writes its report to their status. The reconcile is idempotent.
 */
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import { allowsNamespace } from "../../../api/kinds/allowedNamespaces";
import { CLEANUP_FINALIZER } from "../../../api/kinds/labels";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { MYSQLDATABASE_KIND } from "../../../api/kinds/mysqldatabase";
import { MYSQLUSER_KIND } from "../../../api/kinds/mysqluser";
import { toObjectRef } from "../../../lib/kube/objects";
import type { ReconcileResult } from "../../core/queue/queue";
import { hasClusterAccountSettings } from "./reconciler";
import type { ClusterAccountContext } from "./clusterContext";
import {
  syncAccountsWithAgent,
  sendAccountRemovals,
  type AccountSyncResult,
  type AccountSyncRequest,
  type AccountSyncDependencies,
} from "./syncWithAgent";
import { shouldExistInMysql } from "./desiredAccounts";
import { classifyAccountResources } from "./classify";
import {
  type SecretsAccess,
  isLockedOnDeletion,
  isUserResource,
  getAccountResourceKey,
  type AccountResource,
  type AccountResourceValidators,
  type UserResource,
} from "./resources";
import { clearResolvedDeletions, recordLocks, releaseResource, releaseWithoutMysql } from "./deletion";
import {
  chooseSecretsAccess,
  mayCompareWithSource,
  restrictResource,
  withDeclaredLock,
  type UserRejection,
} from "./restrictions";
import type { UserWithSecrets } from "./proxyAccounts";
import type { UserSecretsResult } from "./secrets";
import { ACCOUNT_FAILURE_REQUEUE_MS, AccountBatchRunner } from "./batchRunner";
import { recordPendingAccountDrops } from "./pendingDrops";
import { planAccountHandover } from "./handover";
import {
  observeReplicatedAccounts,
  type ReplicatedAccountDependencies,
  type ReplicatedResource,
} from "./replicatedAccounts";
import type { ReplicatedLogin } from "./replicatedLogin";
import {
  isNotAtSource,
  reportOutdatedSpec,
  wasDroppedAtSource,
  withholdOutdatedAccess,
} from "./outdatedSpec";
import { buildReplicatedOutcome } from "./replicatedOutcome";
import {
  isKeptAfterDeletion,
  isDeletionComplete,
  buildUnrecordedDefinerOutcome,
  decideVisibleOutcome,
  decideOutcome,
  reportFailure,
  isUpToDate,
  applyResult,
  finishDeletion,
  updateStatus,
  type ResultDependencies,
} from "./results";

export interface AccountReconcileDependencies
  extends AccountSyncDependencies, ReplicatedAccountDependencies, ResultDependencies {
  readonly agents: AccountSyncDependencies["agents"] & ReplicatedAccountDependencies["agents"];
  readonly validators: AccountResourceValidators;
  prepareSecrets(
    user: UserResource,
    access: ClusterAccountContext,
    options: { readonly secretsAccess: SecretsAccess; readonly replicatedLogin?: ReplicatedLogin },
  ): Promise<UserSecretsResult>;
  areSecretsCurrent(user: UserResource, access: ClusterAccountContext, secretsAccess: SecretsAccess): boolean;
  /** Returns true only once for each generation of a user that is to be dropped. */
  isNewRemoval(user: UserResource): boolean;
  /** Makes the next `prepareSecrets` discard the user's password and client certificate. */
  withdraw(user: UserResource): void;
  /** Gives the logins to every member and proxy, before the accounts are created. */
  distributeLogins(access: ClusterAccountContext, accounts: readonly UserWithSecrets[]): Promise<void>;
  /** Receives the primary's report. */
  onReport(report: AccountsReport): void;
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
/** No watch reports that a lock was released or a table created. */
const WAITING_POLL_MS = 3_000;
/** No watch reports that an account has been replicated. */
const REPLICATION_POLL_MS = 5_000;

/** Stands for the source cluster's name in a namespace that must not learn it. */
const UNNAMED_SOURCE = "the source cluster";

/** `toSync` holds the restricted resources (restrictions.ts). */
interface ApplyRequest extends AccountSyncRequest {
  readonly rejections: ReadonlyMap<string, UserRejection>;
}

export async function reconcileClusterAccounts(
  dependencies: AccountReconcileDependencies,
  snapshot: ClusterAccountsSnapshot,
): Promise<ReconcileResult | undefined> {
  const { objects, cluster, access, isReplicated, now } = snapshot;
  const runner = new AccountBatchRunner(
    (object, failure) => reportFailure(dependencies, object, { failure, now }),
    dependencies.log,
  );
  const { found, rejections } = await settleWithoutAgent(dependencies, runner, snapshot);
  if (found.length === 0 && objects.length > 0 && !hasClusterAccountSettings(access)) return runner.finish();
  const isAccepted = (one: AccountResource): boolean => !rejections.has(getAccountResourceKey(one));
  const restrict = (one: AccountResource): AccountResource =>
    cluster ? restrictResource(one, cluster, rejections.get(getAccountResourceKey(one))) : one;
  const request = { objects, access, cluster, isReplicated, rejections };
  if (access?.source === undefined) await removeFirst(dependencies, found.map(restrict), request);
  const toSync = await runner.runEach(found, async (one) =>
    restrict(isAccepted(one) ? await ensureFinalizer(dependencies, one) : one),
  );
  const comparable = toSync.flatMap((one) => {
    const rejection = rejections.get(getAccountResourceKey(one));
    if (!rejection) return one;
    return cluster && mayCompareWithSource(rejection, cluster) ? withDeclaredLock(one, rejection) : [];
  });
  const replicated = await observeReplicatedAccounts(dependencies, snapshot, comparable);
  const secretsResults = await prepareAll(dependencies, runner, { ...request, toSync }, replicated);
  const accounts = toSync
    .filter(isUserResource)
    .map((user) => ({ user, login: secretsResults.get(getAccountResourceKey(user)) }));
  if (access) await dependencies.distributeLogins(access, accounts);
  const polling = await reportReplicated(
    dependencies,
    runner,
    { toSync, secretsResults, rejections, now },
    replicated,
  );
  if (access?.source !== undefined) return runner.finish() ?? polling;
  const local = toSync.filter((one) => !replicated.has(getAccountResourceKey(one)));
  const result = await applyResources(dependencies, runner, snapshot, {
    ...request,
    toSync: local.map(withholdOutdatedAccess),
    secretsResults,
  });
  return polling ?? result;
}

/** Releases and reports the resources that need no change in MySQL now, and returns the others. */
async function settleWithoutAgent(
  dependencies: AccountReconcileDependencies,
  runner: AccountBatchRunner,
  { objects, cluster, access, now }: ClusterAccountsSnapshot,
): Promise<Pick<ApplyRequest, "rejections"> & { readonly found: readonly AccountResource[] }> {
  const leftToSource = new Set(objects.filter((one) => isDeletedOnReplica(one, access)));
  const owned = objects.filter((one) => !leftToSource.has(one));
  const { blocked, toSync, rejections, toRelease } = classifyAccountResources(
    owned,
    cluster,
    dependencies.validators,
  );
  await runner.runEach([...leftToSource], (object) => releaseResource(dependencies, object));
  await releaseWithoutMysql(dependencies, runner, toRelease);
  // Waiting for a primary would leave the resource half deleted, which a `helm rollback` cannot undo.
  const locks = access?.leader ? [] : toSync.filter(isUserResource).filter(isLockedOnDeletion);
  const deferred = new Set<AccountResource>(
    (await recordLocks(dependencies.kube, locks, cluster)) ? locks : [],
  );
  await runner.runEach([...deferred], (object) => releaseResource(dependencies, object));
  const outcomes = new Map(blocked);
  if (cluster && access?.source !== undefined)
    for (const rejection of rejections.values()) {
      if (mayCompareWithSource(rejection, cluster)) continue;
      const { user, outcome } = rejection;
      // After a promotion, this mark withholds the user's spec and Secret until they can be compared.
      const replicatedFrom = allowsNamespace(cluster, user.metadata.namespace ?? "")
        ? access.source
        : (user.status?.replicatedFrom ?? UNNAMED_SOURCE);
      const notAtSource = isNotAtSource(user) || undefined;
      outcomes.set(user, { ...outcome, replication: { ...user.status, replicatedFrom, notAtSource } });
    }
  await runner.runEach([...outcomes.keys()], async (object) => {
    const outcome = outcomes.get(object);
    if (outcome) await updateStatus(dependencies, object, { outcome, now });
  });
  return { found: toSync.filter((one) => !outcomes.has(one) && !deferred.has(one)), rejections };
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
    rejections,
    now,
  }: Pick<ApplyRequest, "toSync" | "secretsResults" | "rejections"> & { readonly now: Date },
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
    const rejected = rejections.get(getAccountResourceKey(object))?.outcome;
    const message = [rejected?.message, outcome.message].filter(Boolean).join(" ");
    await updateStatus(dependencies, object, { outcome: { ...outcome, ...rejected, message }, now, login });
  });
  return requeueAfterMs < Infinity ? { requeueAfterMs } : undefined;
}

async function applyResources(
  dependencies: AccountReconcileDependencies,
  runner: AccountBatchRunner,
  snapshot: ClusterAccountsSnapshot,
  request: ApplyRequest,
): Promise<ReconcileResult | undefined> {
  const { cluster, objects, access, now } = snapshot;
  const { toSync, secretsResults, rejections } = request;
  const handover = cluster && planAccountHandover(cluster, objects);
  const syncResult = await syncAccountsWithAgent(dependencies, { ...request, handover });
  const report = "report" in syncResult ? syncResult.report : undefined;
  if (report) dependencies.onReport(report);
  if (report && cluster && access)
    await clearResolvedDeletions(dependencies, { cluster, objects, access, now }, report);
  const states = report ? indexStates(report) : new Map<string, DeclaredObjectState>();
  // One write records all kept definers, because concurrent writes to the Secret would conflict.
  const definers = toSync
    .filter(isUserResource)
    .filter((one) => isKeptAfterDeletion(one, states.get(getAccountResourceKey(one))));
  const recording = recordPendingAccountDrops(dependencies.kube, definers);
  recording.catch(() => undefined); // Each of these users reports the failure below.
  await runner.runEach(toSync, async (object) => {
    const key = getAccountResourceKey(object);
    const found = { login: secretsResults.get(key), state: states.get(key) };
    const isUnrecorded = isKeptAfterDeletion(object, found.state) && (await recording).length > 0;
    const applied = isUnrecorded
      ? buildUnrecordedDefinerOutcome(object, found.state)
      : decideOutcome(syncResult, object, found);
    const outcome = decideVisibleOutcome(object, reportOutdatedSpec(object, applied), {
      cluster,
      rejection: rejections.get(key),
    });
    const isListed = !cluster || allowsNamespace(cluster, object.metadata.namespace ?? "");
    if (!isUnrecorded && isDeletionComplete(object, found.state))
      await finishDeletion(dependencies, object, isListed ? found.state : undefined);
    else if (outcome) await applyResult(dependencies, object, { outcome, now, ...(isListed && found) });
  });
  const failed = runner.finish();
  return decideRequeue(syncResult, secretsResults) ?? failed;
}

/**
 * Drops accounts without waiting for the Secrets of other users. It does so only once for each, because this
 * document replaces the full one, which the agent would otherwise never finish.
 */
async function removeFirst(
  dependencies: AccountReconcileDependencies,
  found: readonly AccountResource[],
  request: Omit<ApplyRequest, "toSync" | "secretsResults">,
): Promise<void> {
  const { access } = request;
  const users = found.filter(isUserResource);
  const leaving = users.filter((one) => !shouldExistInMysql(one) && !isUpToDate(one));
  const isPrepared = (one: UserResource): boolean =>
    !access ||
    !shouldExistInMysql(one) ||
    dependencies.areSecretsCurrent(one, access, getSecretsAccess(one, request));
  const unsent = access?.leader ? leaving.filter((one) => dependencies.isNewRemoval(one)) : [];
  if (unsent.length > 0 && !users.every(isPrepared))
    await sendAccountRemovals(dependencies, { ...request, toSync: leaving, secretsResults: new Map() });
}

const getSecretsAccess = (
  user: UserResource,
  { cluster, rejections }: Pick<ApplyRequest, "cluster" | "rejections">,
  replicated?: ReplicatedLogin,
): SecretsAccess =>
  cluster
    ? chooseSecretsAccess(user, cluster, rejections.get(getAccountResourceKey(user)), replicated)
    : "none";

async function prepareAll(
  dependencies: AccountReconcileDependencies,
  runner: AccountBatchRunner,
  request: Omit<ApplyRequest, "secretsResults">,
  replicated: ReadonlyMap<string, ReplicatedResource>,
): Promise<ReadonlyMap<string, UserSecretsResult>> {
  const { toSync, access } = request;
  const prepared = new Map<string, UserSecretsResult>();
  if (!access) return prepared;
  const users = toSync
    .filter(isUserResource)
    .filter((one) => one.metadata.deletionTimestamp === undefined || isLockedOnDeletion(one));
  await runner.runEach(users, async (user) => {
    const key = getAccountResourceKey(user);
    const observed = replicated.get(key);
    // A promotion would create such an account again with its withdrawn password.
    if (observed && wasDroppedAtSource(user, observed)) dependencies.withdraw(user);
    const options = {
      secretsAccess: getSecretsAccess(user, request, observed?.login),
      replicatedLogin: observed?.login,
    };
    prepared.set(key, await dependencies.prepareSecrets(user, access, options));
  });
  return prepared;
}

function decideRequeue(
  syncResult: AccountSyncResult,
  prepared: ReadonlyMap<string, UserSecretsResult>,
): ReconcileResult | undefined {
  const isWorking = "report" in syncResult && !syncResult.report.isComplete;
  const logins = [...prepared.values()];
  const rotates = logins.some((login) => "record" in login && login.record.next);
  if (isWorking || rotates) return { requeueAfterMs: POLL_INTERVAL_MS };
  if ("report" in syncResult && [...syncResult.report.users, ...syncResult.report.databases].some(isWaiting))
    return { requeueAfterMs: WAITING_POLL_MS };
  if ("buildPendingOutcome" in syncResult && syncResult.retriesSoon)
    return { requeueAfterMs: AGENT_RETRY_MS };
  return logins.some(({ failure }) => failure) ? { requeueAfterMs: ACCOUNT_FAILURE_REQUEUE_MS } : undefined;
}

const isWaiting = ({ state, waitingGrants = [] }: DeclaredObjectState): boolean =>
  state === "blocked" || waitingGrants.length > 0;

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

/** Indexes the report by resource key. A linear search would take seconds for thousands of resources. */
const indexStates = ({ users, databases }: AccountsReport): ReadonlyMap<string, DeclaredObjectState> =>
  new Map([
    ...users.map((state) => [`${MYSQLUSER_KIND} ${state.owner}`, state] as const),
    ...databases.map((state) => [`${MYSQLDATABASE_KIND} ${state.owner}`, state] as const),
  ]);
