/** Turns the agent's report on one MySQLUser or MySQLDatabase into its status and events. */
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import { checkClusterNamespaceAccess } from "../../../api/kinds/allowedNamespaces";
import { formatValidationProblem } from "../../../api/kinds/problem";
import type { EventReason } from "../../../api/kinds/events";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { resourceNames } from "../../../api/kinds/names";
import { toObjectRef } from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import { emitRecordEvent } from "../../core/records/store";
import { formatRetainPolicyHint, type AccountSyncResult } from "./syncWithAgent";
import { shouldExistInMysql } from "./desiredAccounts";
import { isLockedOnDeletion, isUserResource, type AccountResource, type UserResource } from "./resources";
import {
  buildOutcomeFromAgentState,
  buildAccountResourceStatus,
  buildApiFailureOutcome,
  buildPendingOutcome,
  buildSecretProblemOutcome,
  describeBrokenObjects,
  describeKeptDefiners,
  describeWaitingGrants,
  type AccountReconcileOutcome,
} from "./outcome";
import { readCompromiseRequest } from "./compromise";
import { ignoreStaleWrite, releaseResource, type DeletionDependencies } from "./deletion";
import { isLockApplied } from "./pendingLocks";
import { buildRestrictedOutcome, type UserRejection } from "./restrictions";
import { findSecretProblem, type UserSecretsResult } from "./secrets";
import type { AccountApiFailure } from "./apiFailure";

export interface ResultDependencies extends DeletionDependencies {
  /** Records that MySQL has these hashes, which lets a rotation continue. */
  onHashesApplied(user: UserResource, hashes: readonly string[]): void;
  onStored(object: AccountResource, supersededVersion: string | undefined): void;
  /** Returns true the first time that a drift correction is seen. */
  isNewCorrection(object: AccountResource, at: string): boolean;
}

export const isKeptAfterDeletion = (
  { metadata }: AccountResource,
  state: DeclaredObjectState | undefined,
): boolean =>
  metadata.deletionTimestamp !== undefined &&
  state?.state === "absent" &&
  (state.keptDefiners ?? []).length > 0;

/** A rejected grant does not delay a lock. */
export function isDeletionComplete(object: AccountResource, state: DeclaredObjectState | undefined): boolean {
  if (object.metadata.deletionTimestamp === undefined || !state) return false;
  return isLockedOnDeletion(object) ? isLockApplied(state) : state.state === "absent";
}

export function buildUnrecordedDefinerOutcome(
  object: AccountResource,
  state: DeclaredObjectState | undefined,
): AccountReconcileOutcome {
  const message = `${describeKeptDefiners(object, state?.keptDefiners ?? [])} The deletion waits for that, because Secret ${resourceNames.systemSecret(object.spec.cluster)} is not managed by Porpoise.${formatRetainPolicyHint(object)}`;
  return { ...buildPendingOutcome(object, "DefinerKept", message), isStuck: true, findings: state };
}

/** Combines the outcome in MySQL with a rejection. Returns undefined if the status should stay unchanged. */
export function decideVisibleOutcome(
  object: AccountResource,
  applied: AccountReconcileOutcome | undefined,
  {
    cluster,
    rejection,
  }: { readonly cluster: MySQLCluster | undefined; readonly rejection: UserRejection | undefined },
): AccountReconcileOutcome | undefined {
  // An unlisted namespace learns nothing about the cluster.
  const denial = checkClusterNamespaceAccess(object, cluster);
  if (denial)
    return buildPendingOutcome(
      object,
      "NotAdmitted",
      `${formatValidationProblem(denial)}${formatRetainPolicyHint(object)}`,
    );
  if (!rejection || !isUserResource(object)) return applied;
  const { metadata, status } = object;
  const isReported = status?.phase === "Failed" && status.observedGeneration === metadata.generation;
  return !applied && isReported ? undefined : buildRestrictedOutcome(rejection, object, applied);
}

/** Returns undefined if the status should stay unchanged. */
export function decideOutcome(
  syncResult: AccountSyncResult,
  object: AccountResource,
  found: Pick<ResourceResult, "login" | "state">,
): AccountReconcileOutcome | undefined {
  const failure = found.login?.failure;
  if (failure && !isIgnorable(failure, object)) return buildApiFailureOutcome(object, failure);
  if ("report" in syncResult) return readOutcomeFromReport(syncResult.report, object, found);
  // A failover does not affect existing accounts, so only resources with pending changes report the wait.
  return isUpToDate(object) ? undefined : syncResult.buildPendingOutcome(object);
}

const isIgnorable = (failure: AccountApiFailure, object: AccountResource): boolean =>
  failure.isTransient === true && isUpToDate(object);

export async function reportFailure(
  dependencies: ResultDependencies,
  object: AccountResource,
  { failure, now }: { readonly failure: AccountApiFailure; readonly now: Date },
): Promise<void> {
  if (!isIgnorable(failure, object))
    await updateStatus(dependencies, object, { outcome: buildApiFailureOutcome(object, failure), now });
}

export const isUpToDate = ({ metadata, status }: AccountResource): boolean =>
  status?.phase === "Ready" &&
  status.observedGeneration === metadata.generation &&
  metadata.deletionTimestamp === undefined;

/** Returns undefined while the agent is still working on the resource. */
function readOutcomeFromReport(
  { waitsFor }: AccountsReport,
  object: AccountResource,
  { login, state }: Pick<ResourceResult, "login" | "state">,
): AccountReconcileOutcome | undefined {
  const observed = state && {
    ...buildOutcomeFromAgentState(object, state),
    compromisedAt: findHandledCompromise(object, { login, state }),
  };
  const problem = shouldExistInMysql(object) ? findSecretProblem(login) : undefined;
  if (problem) {
    const { hosts, findings, compromisedAt } = observed ?? {};
    return {
      ...buildSecretProblemOutcome(object, problem),
      hosts,
      findings,
      compromisedAt,
    };
  }
  if (observed) return observed;
  if (waitsFor === undefined) return undefined;
  const message = `The primary cannot apply this change yet: ${waitsFor}.${formatRetainPolicyHint(object)}`;
  return buildPendingOutcome(object, "ClusterUnavailable", message);
}

function findHandledCompromise(
  { metadata }: AccountResource,
  { login, state }: Pick<ResourceResult, "login" | "state">,
): string | undefined {
  const requests =
    login && "record" in login && state?.hasEndedSessions ? (login.compromise?.requests ?? []) : [];
  const request = readCompromiseRequest(metadata);
  return requests.find((one) => one === request);
}

interface ResourceResult {
  readonly outcome: AccountReconcileOutcome;
  readonly now: Date;
  readonly login?: UserSecretsResult | undefined;
  readonly state?: DeclaredObjectState | undefined;
}

export async function applyResult(
  dependencies: ResultDependencies,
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
  await updateStatus(dependencies, object, result);
}

const hasPasswords = (state: DeclaredObjectState | undefined): boolean =>
  state?.state === "applied" || state?.hasPasswords === true;

/** `state` is undefined if the resource's namespace may not learn it. */
export async function finishDeletion(
  dependencies: ResultDependencies,
  object: AccountResource,
  state: DeclaredObjectState | undefined,
): Promise<void> {
  await releaseResource(dependencies, object);
  if (!state) return;
  const subject = `${isUserResource(object) ? "Account" : "Database"} ${object.status?.name ?? object.metadata.name}`;
  const { why = "", keptDefiners = [] } = state;
  if (isUserResource(object) && isLockedOnDeletion(object)) {
    const message = `Locked account ${getAccountName(object)}. Create this MySQLUser again to unlock it.`;
    if (state.hosts?.length) await emitEvent(dependencies, object, "Locked", message);
  } else if (keptDefiners.length > 0)
    await emitEvent(dependencies, object, "DefinerKept", describeKeptDefiners(object, keptDefiners));
  else
    await emitEvent(dependencies, object, "Dropped", `${subject} no longer exists in MySQL. ${why}`.trim());
}

const emitEvent = (
  { kube, log }: ResultDependencies,
  object: AccountResource,
  reason: EventReason,
  message: string,
): Promise<void> => emitRecordEvent({ kube, now: new Date(), ...(log && { log }) }, object, reason, message);

export async function updateStatus(
  dependencies: ResultDependencies,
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
  if (!stored) return;
  dependencies.onStored(stored as AccountResource, resourceVersion);
  if (!isUserResource(object)) return;
  for (const [field, reason, describe] of FINDING_EVENTS) {
    const items = outcome.findings?.[field] ?? [];
    if (items.some((one) => object.status?.[field]?.includes(one) !== true))
      await emitEvent(dependencies, object, reason, describe(object, items));
  }
}

/** The status remembers which objects an event has named. */
const FINDING_EVENTS = [
  ["waitingGrants", "GrantsWaiting", describeWaitingGrants],
  ["keptDefiners", "DefinerKept", describeKeptDefiners],
  ["brokenObjects", "ObjectsBroken", describeBrokenObjects],
] as const;
