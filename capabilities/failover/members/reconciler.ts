/** Observes the members through their agents. */
import type { ClusterEvent } from "../../../api/kinds/events";
import type { ClusterStatusChange, Reconciler } from "../../core/run/reconciler";
import { REQUEUE_DEGRADED_MS } from "../../core/run/requeueDelays";
import { findClusterCondition } from "../../core/run/status/facts";
import { buildMemberConditions } from "./conditions";
import { buildDataSafetyConditions } from "./dataSafety";
import { reconcileMembers } from "./reconcile";
import { buildMembersStatus } from "./status";

/** Kubernetes limits an event's message to 1,024 characters. */
const MAX_EVENT_MESSAGE_LENGTH = 1_000;

/** Runs after the TLS and instances reconcilers. */
export const membersReconciler: Reconciler = {
  name: "members",
  reconcile: reconcileMembers,
  conditions: (facts) => [...buildMemberConditions(facts), ...buildDataSafetyConditions(facts)],
  status: buildMembersStatus,
  events: (change) => [...buildQuorumEvents(change), ...buildMysqldExitEvents(change)],
  // No watch reports the recovery of a voter that briefly missed heartbeats.
  comeAgainMs: (after) =>
    after.phase === "Ready" && findClusterCondition(after, "FaultTolerant")?.reason === "NoSpareVoter"
      ? REQUEUE_DEGRADED_MS
      : undefined,
};

/** The agents record elections themselves. */
function buildQuorumEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const [was, is] = [before?.phase, after.phase];
  if (is === "NoQuorum" && was !== "NoQuorum") {
    const message =
      findClusterCondition(after, "Available")?.message ?? "Too few voters are available for a quorum.";
    return [{ reason: "QuorumLost", message }];
  }
  const isBack = was === "NoQuorum" && (is === "Ready" || is === "Degraded");
  if (!isBack) return [];
  const message = `Quorum restored: ${after.primary ?? ""} is accepting writes in term ${after.term ?? 0}.`;
  return [{ reason: "QuorumRegained", message }];
}

/** The event includes mysqld's last errors, because the log may disappear with the container. */
function buildMysqldExitEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  return (after.members ?? []).flatMap(({ name, lastEnd }) => {
    const former = before?.members?.find((one) => one.name === name);
    // Without a previous status for the member, the exit may be an old one.
    if (former === undefined || lastEnd === undefined || former.lastEnd?.at === lastEnd.at) return [];
    const { how = "", errors = [] } = lastEnd;
    const details = errors.length === 0 ? "It logged no errors." : `Last errors: ${errors.join(" | ")}`;
    return [
      {
        reason: "MysqldEnded",
        message: `mysqld on ${name} ${how}. ${details}`.slice(0, MAX_EVENT_MESSAGE_LENGTH),
      },
    ];
  });
}
