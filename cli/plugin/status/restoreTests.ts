/** Summarises restore tests for the plugin's status and for the console. */
import type { RestoreTestStatus } from "../../../api/kinds/restoreTest";
import { formatShortDuration, formatTimestampWithAge } from "../framework/times";
import { getVisibleItems } from "./accessors";
import type { ClusterWithRelatedResources } from "./clusterResources";

/** Returns one row for each schedule that tests restores. */
export function buildRestoreTestRows({
  schedules,
  nowMs,
}: Pick<ClusterWithRelatedResources, "schedules" | "nowMs">): (readonly [label: string, value: string])[] {
  return getVisibleItems(schedules).flatMap(({ metadata, status }) =>
    status?.restoreTest
      ? [["Restore test", `${metadata.name}: ${summarise(status.restoreTest, nowMs)}`] as const]
      : [],
  );
}

function summarise(
  { phase, message, nextRun, lastResult, lastSuccess }: RestoreTestStatus,
  nowMs: number,
): string {
  const failure = lastResult?.reason === "Succeeded" ? undefined : lastResult;
  const summary = [
    failure && `failed ${formatTimestampWithAge(failure.endTime, nowMs)}`,
    lastSuccess ? `last passed ${formatTimestampWithAge(lastSuccess.endTime, nowMs)}` : "not passed yet",
    lastSuccess && `recovery time ${formatShortDuration(lastSuccess.recoverySeconds * 1_000)}`,
    nextRun && `next ${formatTimestampWithAge(nextRun, nowMs)}`,
    phase === "Suspended" && "suspended",
  ]
    .filter(Boolean)
    .join(", ");
  const detail = message ?? failure?.message;
  return detail === undefined ? summary : `${summary}. ${detail}`;
}
