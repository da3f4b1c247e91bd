/** Combines the reconcilers' findings, and derives the Ready, Reconciling and Stalled conditions. */
import {
  CONDITIONS_BY_KIND,
  HEALTHY_REASON,
  isConditionAbnormal,
  setCondition,
  type StatusCondition as ApiCondition,
  type ConditionType,
  type ConditionReason,
} from "../../../api/kinds/conditions";
import { describeBlockedDeletion, isDeletionBlocked } from "../cluster/lifecycle/deletionProtection";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { Reconciler } from "../reconciler/reconciler";
import {
  falseCondition,
  trueCondition,
  joinInstanceNames,
  stalledCondition,
  type ClusterCondition,
  type ClusterStatus,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../reconciler/statusFacts";
import { buildKeyRotationConditions } from "./keyRotation";
import { describeRestarts } from "./plannedRestarts";
import { isAwaitingInitialAccounts, describeInstanceStates } from "./progress";
import { isRollingRestartActive, listMembershipChanges } from "./scaling";
import { isClusterStarting, describeClusterStart, buildStoppingCondition } from "./stopped";
import { describeLongWaits } from "./waits";
import { formatCount } from "../../../utils/formatCount";

/** Unchanged conditions keep their lastTransitionTime. */
export function buildClusterConditions(
  reconcilers: readonly Reconciler[],
  facts: ClusterStatusContext,
): { readonly conditions: ClusterCondition[]; readonly remedies: NonNullable<ClusterStatus["remedies"]> } {
  const found = [
    ...reconcilers.flatMap((reconciler) => reconciler.conditions?.(facts) ?? []),
    buildReconcilingCondition(facts),
    // A rotation can wait for a long time, and must not hide another change.
    ...buildKeyRotationConditions(facts),
  ];
  const parts = CONDITIONS_BY_KIND.MySQLCluster.flatMap((type) =>
    type === "Stalled"
      ? buildStalledCondition(facts, selectWorstFinding(type, found), found)
      : (selectWorstFinding(type, found) ?? []),
  );
  const all = [buildReadyCondition(facts, parts), ...parts];
  return {
    conditions: all.map(({ remedy: _remedy, ...finding }) => addTransitionTime(finding, facts)),
    remedies: all.flatMap(({ type, remedy }) => (remedy ? { condition: type, action: remedy } : [])),
  };
}

/**
 * The first unhealthy finding wins. Backups and the binary log archive fail independently, so Recoverable also
 * has the messages of the others. Otherwise, a cluster without a backup would hide a blocked archiver.
 */
function selectWorstFinding(
  type: ConditionType,
  found: readonly ConditionFinding[],
): ConditionFinding | undefined {
  const own = found.filter((one) => one.type === type);
  const [worst, ...others] = own.filter(isConditionAbnormal);
  if (type !== "Recoverable" || worst?.status !== "False") return worst ?? own[0];
  // A finding that repeats the stored condition already contains the others.
  const more = others.filter(
    ({ reason, message }) => reason !== worst.reason && !worst.message.includes(message),
  );
  return falseCondition(type, worst.reason, [worst, ...more].map(({ message }) => message).join(" "));
}

/**
 * Ready takes the reason of the first unhealthy condition. Having only one or two instances, a pending
 * restart, older pods or a deferred deletion does not affect it: the cluster is serving, and `kubectl wait` must return.
 */
function buildReadyCondition(
  { members, cluster }: ClusterStatusContext,
  parts: readonly ConditionFinding[],
): ConditionFinding {
  const isStuck = parts.find(
    ({ type, status, reason }) =>
      type === "Stalled" && status === "True" && !["Protected", "FinalBackup", "PodsTooOld"].includes(reason),
  );
  const first = ["Available", "Replicating", "TLSValid"]
    .map((type) => parts.find((part) => part.type === type))
    // If a new certificate is rejected, the previous one stays in effect.
    .find(
      (part) =>
        part !== undefined &&
        part.status !== "True" &&
        !["SecretInvalid", "IssuerFailed"].includes(part.reason),
    );
  const fault = isStuck ?? first;
  if (cluster.spec.paused === true && !fault) {
    const message = "Reconciliation is paused by spec.paused.";
    return { type: "Ready", status: "Unknown", reason: HEALTHY_REASON, message };
  }
  if (fault) return { ...fault, type: "Ready", status: fault.status === "Unknown" ? "Unknown" : "False" };
  if (isAwaitingInitialAccounts(cluster, members))
    return falseCondition("Ready", "Creating", "Creating the MySQL accounts for the cluster's Secrets.");
  const instances = formatCount(members.all.length, "instance is", "instances are");
  return trueCondition("Ready", `${members.ready.length} of ${instances} ready.`);
}

function addTransitionTime(
  finding: ConditionFinding,
  { cluster, now }: ClusterStatusContext,
): ClusterCondition {
  const before = (cluster.status?.conditions ?? []) as readonly ApiCondition[];
  const found = { ...finding, observedGeneration: cluster.metadata.generation };
  const after = setCondition(before, found, formatRfc3339(now));
  return (
    after.find(({ type }) => type === finding.type) ?? { ...found, lastTransitionTime: formatRfc3339(now) }
  );
}

/** Follows kstatus: True while a change is in progress. */
function buildReconcilingCondition(facts: ClusterStatusContext): ConditionFinding {
  const { initialised, members, observed, cluster } = facts;
  const busy = (reason: ConditionReason, message: string): ConditionFinding => ({
    ...trueCondition("Reconciling", message.slice(0, 4_000)),
    reason,
  });
  const stops = buildStoppingCondition(facts);
  if (stops) return stops;
  const progress = observed.bootstrapProgress;
  if (progress) return busy(progress.isFromScripts === true ? "Creating" : "Restoring", progress.message);
  if (!initialised || isAwaitingInitialAccounts(cluster, members))
    return busy("Creating", describeInstanceStates(members.all));
  if (isClusterStarting(cluster, members)) return busy("Updating", describeClusterStart(members));
  const changes = listMembershipChanges(facts);
  if (changes.length > 0) return busy("Scaling", `${changes.join(". ").slice(0, 500)}.`);
  const step = describeRollout(observed) ?? describeRestarts(facts);
  return step === ""
    ? falseCondition("Reconciling", HEALTHY_REASON, "No changes are in progress.")
    : busy("Updating", step);
}

/** Describes a rolling restart or an agent update, if one is in progress. */
function describeRollout(observed: ClusterStatusContext["observed"]): string | undefined {
  const { outdated = [], waitsFor } = observed.rollout ?? {};
  if (isRollingRestartActive(observed))
    return `Restarting ${joinInstanceNames(outdated)}: waiting for ${waitsFor ?? "Kubernetes"}.`;
  if (outdated.length > 0 || waitsFor === undefined) return undefined;
  return `Updating the agents without restarting MySQL: waiting for ${waitsFor}.`;
}

/**
 * Follows kstatus: True when the cluster cannot progress without intervention. A blocked deletion is appended
 * to any other blocker. Long waits appear in the message but leave the condition False, because they may
 * resolve themselves.
 */
function buildStalledCondition(
  facts: ClusterStatusContext,
  obstacle: ConditionFinding | undefined,
  all: readonly ConditionFinding[],
): ConditionFinding {
  const { blocker, cluster } = facts;
  const found = blocker ? stalledCondition(blocker.reason, blocker.message) : obstacle;
  if (!isDeletionBlocked(cluster)) {
    if (found) return found;
    const waits = [facts.apiErrors, describeLongWaits(all, facts)].filter(Boolean).join(" ");
    return falseCondition("Stalled", HEALTHY_REASON, waits || "Nothing is blocking progress.");
  }
  const text = describeBlockedDeletion(cluster);
  if (!found) return stalledCondition("Protected", text);
  return stalledCondition(found.reason, `${found.message.slice(0, 3_999 - text.length)} ${text}`);
}
