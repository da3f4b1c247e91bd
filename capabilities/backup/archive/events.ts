/** Builds events for archive gaps and for members that retain unarchived binary logs. Pure. */
import type { ClusterEvent } from "../../../api/kinds/events";
import type { ClusterStatusChange } from "../../core/reconciler/reconciler";
import { findClusterCondition } from "../../core/reconciler/statusFacts";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { isArchiving } from "./state";

export const buildArchiveEvents = (change: ClusterStatusChange): readonly ClusterEvent[] => [
  ...buildGapEvents(change),
  ...buildLogRetentionEvents(change),
];

function buildGapEvents({ before, after, observed }: ClusterStatusChange): readonly ClusterEvent[] {
  const [was, is] = [before, after].map((status) => {
    const found = findClusterCondition(status, "Recoverable");
    return found?.reason === "ArchiveGap" ? found.message : undefined;
  });
  if (is !== undefined) return is === was ? [] : [{ reason: "ArchiveGap", message: is }];
  const { state } = observed.archive ?? {};
  const isOver = was !== undefined && isArchiving(state) && !state?.gap;
  const message =
    "A backup now follows the gap in the binary log archive, or the gap has been filled. Point-in-time recovery is available again.";
  return isOver ? [{ reason: "ArchiveWhole", message }] : [];
}

function buildLogRetentionEvents({ before, after, observed }: ClusterStatusChange): readonly ClusterEvent[] {
  const [was = [], is = []] = [before?.backup?.keepingLogs, after.backup?.keepingLogs];
  const isNeeded = observed.archive?.logRetention.isNeeded === true;
  const suspended = is.filter((name) => !was.includes(name));
  const resumed = isNeeded ? was.filter((name) => !is.includes(name) && isMember(name, observed)) : [];
  const kept = `Suspended binary log purging on ${suspended.join(", ")} until archiving catches up.`;
  const lost = `Resumed binary log purging on ${resumed.join(", ")} because disk space is low. Binary logs that are not archived yet may be lost.`;
  const over = "Resumed binary log purging because archiving has caught up or is disabled.";
  return [
    ...(suspended.length > 0 ? [{ reason: "LogsKept", message: kept } as const] : []),
    ...(resumed.length > 0 ? [{ reason: "LogsGivenUp", message: lost } as const] : []),
    ...(was.length > 0 && !isNeeded ? [{ reason: "LogsReleased", message: over } as const] : []),
  ];
}

const isMember = (name: string, { instances = [] }: Partial<ObservedClusterState>): boolean =>
  instances.some((one) => one.name === name && one.isInSpec);
