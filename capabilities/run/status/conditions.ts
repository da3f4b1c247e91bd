/** Combines the reconcilers' findings, and derives the Ready, Reconciling and Stalled conditions. */
import {
  CONDITIONS_OF,
  GOOD,
  isBad,
  setCondition,
  type Condition as ApiCondition,
  type ConditionType,
  type Reason,
} from "../../../api/kinds/conditions";
import { deletionBlockedText, isDeletionBlocked } from "../../cluster/protection";
import { rfc3339 } from "../../../kube/time";
import type { Reconciler } from "../reconciler";
import { bad, good, namesOf, stuck, type Condition, type Facts, type Finding } from "./facts";
import { hasNoAccounts, progress } from "./progress";
import { isRolling, moves } from "./scaling";
import { isStarting, starting, stopping } from "./stopped";
import { longWaits } from "./waits";
import { formatCount } from "../../../lib/formatCount";

/** Unchanged conditions keep their lastTransitionTime. */
export function conditionsOf(reconcilers: readonly Reconciler[], facts: Facts): Condition[] {
  const found = [
    ...reconcilers.flatMap((reconciler) => reconciler.conditions?.(facts) ?? []),
    reconciling(facts),
  ];
  const parts = CONDITIONS_OF.MySQLCluster.flatMap((type) =>
    type === "Stalled" ? stalled(facts, worstOf(type, found), found) : (worstOf(type, found) ?? []),
  );
  return [readyOf(facts, parts), ...parts].map((finding) => dated(finding, facts));
}

/** The first unhealthy finding wins. */
function worstOf(type: ConditionType, found: readonly Finding[]): Finding | undefined {
  const own = found.filter((one) => one.type === type);
  return own.find(isBad) ?? own[0];
}

/**
 * Ready takes the reason of the first unhealthy condition. Having only one or two instances, a pending
 * restart or a deferred deletion does not affect it: the cluster is serving, and `kubectl wait` must return.
 */
function readyOf({ members, cluster }: Facts, parts: readonly Finding[]): Finding {
  const isStuck = parts.find(
    ({ type, status, reason }) =>
      type === "Stalled" && status === "True" && !["Protected", "FinalBackup"].includes(reason),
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
    return { type: "Ready", status: "Unknown", reason: GOOD, message };
  }
  if (fault) return { ...fault, type: "Ready", status: fault.status === "Unknown" ? "Unknown" : "False" };
  if (hasNoAccounts(cluster, members))
    return bad("Ready", "Creating", "Creating the MySQL accounts for the cluster's Secrets.");
  return good(
    "Ready",
    `${members.ready.length} of ${formatCount(members.all.length, "instance is", "instances are")} ready.`,
  );
}

function dated(finding: Finding, { cluster, now }: Facts): Condition {
  const before = (cluster.status?.conditions ?? []) as readonly ApiCondition[];
  const found = { ...finding, observedGeneration: cluster.metadata.generation };
  const after = setCondition(before, found, rfc3339(now));
  return after.find(({ type }) => type === finding.type) ?? { ...found, lastTransitionTime: rfc3339(now) };
}

/** Follows kstatus: True while a change is in progress. */
function reconciling(facts: Facts): Finding {
  const { initialised, members, observed, cluster } = facts;
  const busy = (reason: Reason, message: string): Finding => ({
    ...good("Reconciling", message.slice(0, 4_000)),
    reason,
  });
  const stops = stopping(facts);
  if (stops) return stops;
  const { restoring } = observed;
  if (restoring) return busy(restoring.isCreation === true ? "Creating" : "Restoring", restoring.message);
  if (!initialised || hasNoAccounts(cluster, members)) return busy("Creating", progress(members.all));
  if (isStarting(cluster, members)) return busy("Updating", starting(members));
  const changes = moves(facts);
  if (changes.length > 0) return busy("Scaling", `${changes.join(". ").slice(0, 500)}.`);
  const step = rollingStep(observed);
  return step === undefined
    ? bad("Reconciling", GOOD, "No changes are in progress.")
    : busy("Updating", step);
}

/** Describes a rolling restart or an agent update, if one is in progress. */
function rollingStep(observed: Facts["observed"]): string | undefined {
  const { outdated = [], waitsFor } = observed.rollout ?? {};
  if (isRolling(observed)) return `Restarting ${namesOf(outdated)}: waiting for ${waitsFor ?? "Kubernetes"}.`;
  if (outdated.length > 0 || waitsFor === undefined) return undefined;
  return `Updating the agents without restarting MySQL: waiting for ${waitsFor}.`;
}

/**
 * Follows kstatus: True when the cluster cannot progress without intervention. A blocked deletion is appended
 * to any other blocker. Long waits appear in the message but leave the condition False, because they may
 * resolve themselves.
 */
function stalled(facts: Facts, obstacle: Finding | undefined, all: readonly Finding[]): Finding {
  const { blocker, cluster } = facts;
  const found = blocker ? stuck(blocker.reason, blocker.message) : obstacle;
  if (!isDeletionBlocked(cluster))
    return found ?? bad("Stalled", GOOD, longWaits(all, facts) ?? "Nothing is blocking progress.");
  const text = deletionBlockedText(cluster);
  if (!found) return stuck("Protected", text);
  return stuck(found.reason, `${found.message.slice(0, 3_999 - text.length)} ${text}`);
}
