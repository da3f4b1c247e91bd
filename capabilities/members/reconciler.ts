/** Observes the members through their agents. */
import type { ClusterEvent } from "../../api/kinds/events";
import type { Change, Reconciler } from "../run/reconciler";
import { DEGRADED_MS } from "../run/pace";
import { conditionIn } from "../run/status/facts";
import { conditions } from "./conditions";
import { dataSafetyConditions } from "./dataSafety";
import { reconcileMembers } from "./reconcile";
import { status } from "./status";

/** Kubernetes limits an event's message to 1,024 characters. */
const MESSAGE_MAX = 1_000;

/** Runs after the TLS and instances reconcilers. */
export const membersReconciler: Reconciler = {
  name: "members",
  reconcile: reconcileMembers,
  conditions: (facts) => [...conditions(facts), ...dataSafetyConditions(facts)],
  status,
  events: (change) => [...quorumEvents(change), ...endEvents(change)],
  // No watch reports the recovery of a voter that briefly missed heartbeats.
  comeAgainMs: (after) =>
    after.phase === "Ready" && conditionIn(after, "FaultTolerant")?.reason === "NoSpareVoter"
      ? DEGRADED_MS
      : undefined,
};

/** The agents record elections themselves. */
function quorumEvents({ before, after }: Change): ClusterEvent[] {
  const [was, is] = [before?.phase, after.phase];
  if (is === "NoQuorum" && was !== "NoQuorum") {
    const message = conditionIn(after, "Available")?.message ?? "Too few voters are available for a quorum.";
    return [{ reason: "QuorumLost", message }];
  }
  const isBack = was === "NoQuorum" && (is === "Ready" || is === "Degraded");
  if (!isBack) return [];
  const message = `Quorum restored: ${after.primary ?? ""} is accepting writes in term ${after.term ?? 0}.`;
  return [{ reason: "QuorumRegained", message }];
}

/** The event includes mysqld's last errors, because the log may disappear with the container. */
function endEvents({ before, after }: Change): ClusterEvent[] {
  return (after.members ?? []).flatMap(({ name, lastEnd }) => {
    const former = before?.members?.find((one) => one.name === name);
    // Without a previous status for the member, the exit may be an old one.
    if (former === undefined || lastEnd === undefined || former.lastEnd?.at === lastEnd.at) return [];
    const { how = "", errors = [] } = lastEnd;
    const said = errors.length === 0 ? "It logged no errors." : `Last errors: ${errors.join(" | ")}`;
    return [{ reason: "MysqldEnded", message: `mysqld on ${name} ${how}. ${said}`.slice(0, MESSAGE_MAX) }];
  });
}
