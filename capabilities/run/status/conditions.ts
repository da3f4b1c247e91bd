/**
 * The conditions: each feature's findings, and what is only known when all of them are put together. Pure.
 */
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
import { isRolling, scaling } from "./scaling";
import { isStarting, starting, stopping } from "./stopped";
import { longWaits } from "./waits";

/** Every condition, with the time of its last change kept from the previous status. */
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

/** Of several findings about one condition the first that is bad counts. */
function worstOf(type: ConditionType, found: readonly Finding[]): Finding | undefined {
  const own = found.filter((one) => one.type === type);
  return own.find(isBad) ?? own[0];
}

/**
 * Ready: the first bad one's reason. A cluster that was asked for with one or two instances, or an option
 * that waits for a restart, is as wanted: `kubectl wait` must not wait for it. Nor for a deletion that is
 * held up: it serves.
 */
function readyOf({ members, cluster }: Facts, parts: readonly Finding[]): Finding {
  const isStuck = parts.find(
    ({ type, status, reason }) =>
      type === "Stalled" && status === "True" && !["Protected", "FinalBackup"].includes(reason),
  );
  const first = ["Available", "Replicating", "TLSValid"]
    .map((type) => parts.find((part) => part.type === type))
    // A certificate that is not taken leaves the one before in force.
    .find(
      (part) =>
        part !== undefined &&
        part.status !== "True" &&
        !["SecretInvalid", "IssuerFailed"].includes(part.reason),
    );
  const fault = isStuck ?? first;
  if (cluster.spec.paused === true && !fault) {
    const message = "The controller is told to keep its hands off.";
    return { type: "Ready", status: "Unknown", reason: GOOD, message };
  }
  if (fault) return { ...fault, type: "Ready", status: fault.status === "Unknown" ? "Unknown" : "False" };
  if (hasNoAccounts(cluster, members))
    return bad("Ready", "Creating", "The accounts of its Secrets are being made.");
  return good("Ready", `${members.ready.length} of ${members.all.length} instances serve.`);
}

function dated(finding: Finding, { cluster, now }: Facts): Condition {
  const before = (cluster.status?.conditions ?? []) as readonly ApiCondition[];
  const found = { ...finding, observedGeneration: cluster.metadata.generation };
  const after = setCondition(before, found, rfc3339(now));
  return after.find(({ type }) => type === finding.type) ?? { ...found, lastTransitionTime: rfc3339(now) };
}

/** kstatus: True while something is under way. */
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
  const change = scaling(facts);
  if (change !== undefined) return busy("Scaling", `${change}.`);
  const step = rollingStep(observed);
  return step === undefined ? bad("Reconciling", GOOD, "Nothing is under way.") : busy("Updating", step);
}

/** Pods that restart, or agents that are replaced in them; undefined = neither. */
function rollingStep(observed: Facts["observed"]): string | undefined {
  const { outdated = [], waitsFor } = observed.rollout ?? {};
  if (isRolling(observed)) return `Restarts ${namesOf(outdated)}; waits for ${waitsFor ?? "Kubernetes"}.`;
  if (outdated.length > 0 || waitsFor === undefined) return undefined;
  return `Replaces agents, MySQL runs on; waits for ${waitsFor}.`;
}

/**
 * kstatus: True when it does not continue by itself. A blocked deletion is told next to what is in the way,
 * and so is what takes long: that may end by itself.
 */
function stalled(facts: Facts, obstacle: Finding | undefined, all: readonly Finding[]): Finding {
  const { blocker, cluster } = facts;
  const found = blocker ? stuck(blocker.reason, blocker.message) : obstacle;
  if (!isDeletionBlocked(cluster))
    return found ?? bad("Stalled", GOOD, longWaits(all, facts) ?? "Nothing stands in the way.");
  const text = deletionBlockedText(cluster);
  if (!found) return stuck("Protected", text);
  return stuck(found.reason, `${found.message.slice(0, 3_999 - text.length)} ${text}`);
}
