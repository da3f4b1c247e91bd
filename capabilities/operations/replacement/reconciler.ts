/** Implements `failover.replaceAfter`: requests a rebuild of a lost or corrupt member, or reports why not. */
import type { ClusterEvent } from "../../../api/kinds/events";
import { LABEL } from "../../../api/kinds/labels";
import {
  getReplacedInstanceName,
  MYSQLOPERATION_KIND,
  type MySQLOperation,
} from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import { recordKubeEvents } from "../../../lib/kube/events";
import { formatRfc3339 } from "../../../lib/kube/time";
import { isStopRequested } from "../../core/cluster/cluster";
import { isClusterBeingDeleted } from "../../core/cluster/lifecycle/deletionProtection";
import { isCorrupt, type ObservedInstance } from "../../core/cluster/instance";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import type { ClusterStatusChange, Reconciler } from "../../core/reconciler/reconciler";
import { REQUEUE_BLOCKED_MS } from "../../core/reconciler/requeueDelays";
import { isOperationFinished } from "../status";
import { findPageCheck, findVerifiedDonor, listPossibleDonors } from "./donor";
import {
  advisePerformingRebuild,
  findMemberBlocker,
  measureSilenceMs,
  type ReplacementBlocker,
} from "./eligibility";
import { checkPlacement, confirmNodeLoss, type PlacementVerdict } from "./placement";
import { isRemovingOldMember } from "./procedure";
import { describeOperationWait } from "../../core/status/findWait";

type ReplacementStatus = ObservedClusterState["replacements"][number];
type PlacementCheck = typeof checkPlacement;

/** The shortest `replaceAfter`. An ordinary restart is not reported. */
const REPORT_AFTER_MS = 60_000;
const PAUSE_AFTER_REPLACEMENT_MS = 3_600_000;
const PAUSE_AFTER_CANCELLATION_MS = 600_000;
/** The limit in the CRD schema. */
const MAX_MESSAGE_LENGTH = 1_024;
const REASONS_IN_PROGRESS = ["Waiting", "Removing", "Rebuilding"];
const OPERATION_TYPE = { apiVersion: API_VERSION, kind: MYSQLOPERATION_KIND } as const;

export function createReplacementReconciler(): Reconciler {
  // A plan is acted on, so it must be current.
  const check = throttle(checkPlacement, (verdict) => "reason" in verdict);
  const locate = throttle(confirmNodeLoss, () => true);
  return {
    name: "replacement",
    permissions: [
      {
        apiVersion: API_VERSION,
        kinds: [MYSQLOPERATION_KIND],
        verbs: ["list", "create"],
        reason: "requests the rebuild of a lost or corrupt member for `failover.replaceAfter`",
      },
    ],
    runsOnlyWhen: "running",
    reconcile: async (context) => ({
      ...(await reconcileReplacements(context, check)),
      movableMembers: await listMovableMembers(context, locate),
    }),
    status({ cluster, observed }) {
      if (cluster.spec.failover.replaceAfter === undefined || isStopRequested(cluster)) return {};
      // A failed reconcile must not return a removed voter to the intent.
      const replacements = observed.replacements ?? cluster.status?.replacements ?? [];
      return replacements.length === 0 ? {} : { replacements };
    },
    events: buildWithheldEvents,
  };
}

/** A degraded cluster is reconciled every few seconds, and the check lists all nodes. */
function throttle(check: PlacementCheck, isReusable: (verdict: PlacementVerdict) => boolean): PlacementCheck {
  const verdictsByPod = new Map<string | undefined, { expiresAtMs: number; verdict: PlacementVerdict }>();
  return async (context, instance) => {
    const nowMs = context.now.getTime();
    for (const [uid, { expiresAtMs }] of verdictsByPod) if (expiresAtMs <= nowMs) verdictsByPod.delete(uid);
    const cached = verdictsByPod.get(instance.pod?.uid);
    if (cached) return cached.verdict;
    const verdict = await check(context, instance);
    if (isReusable(verdict) && instance.pod)
      verdictsByPod.set(instance.pod.uid, { expiresAtMs: nowMs + REQUEUE_BLOCKED_MS, verdict });
    return verdict;
  };
}

/** `status.nextStep` needs this even without `replaceAfter`. */
async function listMovableMembers(context: ReconcileContext, locate: PlacementCheck): Promise<string[]> {
  const { cluster, members, now } = context;
  const movable: string[] = [];
  for (const instance of members.all.filter(({ member, pod }) => !member && pod?.node !== undefined)) {
    const { silentSince } = cluster.status?.members?.find(({ name }) => name === instance.name) ?? {};
    if (silentSince === undefined || now.getTime() - Date.parse(silentSince) < REPORT_AFTER_MS) continue;
    const verdict = await locate(context, instance);
    if ("reason" in verdict && verdict.reason === "NetworkVolume") movable.push(instance.name);
  }
  return movable;
}

async function reconcileReplacements(
  context: ReconcileContext,
  check: PlacementCheck,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, members, observed } = context;
  if (cluster.spec.failover.replaceAfter === undefined || !observed.instances) return {};
  const candidates = members.all.filter(
    (one) => isCorrupt(one) || measureSilenceMs(context, one) >= REPORT_AFTER_MS,
  );
  const isIdle = candidates.length === 0 && !observed.operation && !cluster.status?.replacements;
  if (isIdle || isClusterBeingDeleted(cluster)) return { replacements: [] };
  const replacements = await advanceReplacements(context, candidates, check);
  return {
    replacements: replacements.map((one) => ({ ...one, message: one.message.slice(0, MAX_MESSAGE_LENGTH) })),
  };
}

/** Starts at most one replacement. */
async function advanceReplacements(
  context: ReconcileContext,
  candidates: readonly ObservedInstance[],
  check: PlacementCheck,
): Promise<readonly ReplacementStatus[]> {
  const { kube, name, namespace } = context;
  const labels = { [LABEL.cluster]: name };
  const operations = (await kube.list<MySQLOperation>({ ...OPERATION_TYPE, namespace, labels })).filter(
    (operation) => getReplacedInstanceName(operation) !== undefined,
  );
  let active = operations.find((operation) => !isOperationFinished(operation));
  const replacements = active ? [describeProgress(context, active)] : [];
  for (const instance of candidates) {
    if (active && getReplacedInstanceName(active) === instance.name) continue;
    const verdict =
      findMemberBlocker(context, instance) ??
      (active && waitForReplacement(active)) ??
      findRateLimit(context, operations, instance) ??
      (await check(context, instance));
    if ("reason" in verdict) replacements.push({ name: instance.name, ...verdict });
    else {
      active = await requestRebuild(context, instance, verdict.cause);
      replacements.push(describeProgress(context, active));
    }
  }
  return replacements;
}

/** An operation that has just been created is not observed yet. */
const waitForReplacement = ({ metadata }: MySQLOperation): ReplacementBlocker => ({
  reason: "Waiting",
  message: `Waiting for ${describeOperationWait(metadata.name)}.`,
});

/** The finished operations are the record, so the limit survives a restart of the controller. */
function findRateLimit(
  context: ReconcileContext,
  operations: readonly MySQLOperation[],
  instance: ObservedInstance,
): ReplacementBlocker | undefined {
  for (const { metadata, status: { phase, completionTime = "" } = {} } of operations) {
    const pauseMs = phase === "Cancelled" ? PAUSE_AFTER_CANCELLATION_MS : PAUSE_AFTER_REPLACEMENT_MS;
    const until = new Date(Date.parse(completionTime) + pauseMs);
    if (context.now < until)
      return {
        reason: "RateLimited",
        message: `After MySQLOperation ${metadata.name} (${phase}), no replacement starts before ${formatRfc3339(until)}. ${advisePerformingRebuild(context, instance)}`,
      };
  }
  return undefined;
}

async function requestRebuild(
  context: ReconcileContext,
  { name: instance }: ObservedInstance,
  cause: string,
): Promise<MySQLOperation> {
  const { cluster, kube, name, namespace, now } = context;
  // Two controllers that run at once choose the same name, so only one of them creates an operation.
  const period = Math.floor(now.getTime() / PAUSE_AFTER_CANCELLATION_MS);
  const operation: MySQLOperation = {
    ...OPERATION_TYPE,
    metadata: {
      name: `${name}-replace-${period}`,
      namespace,
      labels: { [LABEL.cluster]: name, [LABEL.replaces]: instance },
    },
    // A healthy majority is enough. Without `force`, two lost members would wait for each other.
    spec: { cluster: name, type: "rebuild", rebuild: { instances: [instance] }, force: true },
  };
  const message = `Replacing ${instance} with MySQLOperation ${operation.metadata.name}, because ${cause}.`;
  if (await kube.create(operation))
    await recordKubeEvents(context, cluster, [{ reason: "ReplacingMember", message }], now);
  return operation;
}

/** `Removing` takes the instance out of the next intent (scaling/instances/reconcile.ts). */
function describeProgress(context: ReconcileContext, operation: MySQLOperation): ReplacementStatus {
  const { metadata, status } = operation;
  const progress = status?.conditions?.find(({ type }) => type === "Complete")?.message;
  const hasStarted = status?.steps?.some(({ phase }) => phase !== "Pending") === true;
  const name = getReplacedInstanceName(operation) ?? "";
  const donor = operation.spec.cancel === true ? undefined : chooseDonor(context, name);
  return {
    name,
    ...(donor !== undefined && { donor }),
    reason: isRemovingOldMember(operation) ? "Removing" : hasStarted ? "Rebuilding" : "Waiting",
    message: `MySQLOperation ${metadata.name}: ${progress ?? "The operation is about to start."}`,
  };
}

/**
 * The intent restricts the clone to this donor. Once the old volume is gone, waiting protects nothing, so a
 * donor that has failed is given up.
 */
function chooseDonor(context: ReconcileContext, name: string): string | undefined {
  const { cluster, members } = context;
  const instance = members.all.find((one) => one.name === name);
  if (instance && isCorrupt(instance)) return findVerifiedDonor(context, instance);
  const chosen = cluster.status?.replacements?.find((one) => one.name === name)?.donor;
  const donor = members.all.find((one) => one.name === chosen);
  if (!instance || !donor) return undefined;
  const isUsable = donor.member
    ? listPossibleDonors(context, instance).includes(donor) && findPageCheck(context, donor)?.passed === true
    : measureSilenceMs(context, donor) < REPORT_AFTER_MS;
  return isUsable ? chosen : undefined;
}

function buildWithheldEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  return (after.replacements ?? [])
    .filter(({ reason }) => !REASONS_IN_PROGRESS.includes(reason))
    .filter(({ name, reason }) => before?.replacements?.find((one) => one.name === name)?.reason !== reason)
    .map(({ name, message }) => ({
      reason: "ReplacementWithheld",
      message: `${name} is not being replaced. ${message}`,
    }));
}
