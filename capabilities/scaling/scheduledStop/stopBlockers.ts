/** A scheduled stop is unattended, so it waits for any work that it would interrupt. Pure. */
import type { ReconcileContext } from "../../core/reconciler/context";
import { describeScalingWait } from "../../core/status/scaling";

/** The lag that is tolerated beyond two archive intervals, because a store can be briefly slow. */
const ARCHIVE_LAG_TOLERANCE_MS = 60_000;

/** Binary logs that are not archived would exist only on the volumes until the cluster starts again. */
function findArchiveBlocker({
  observed: { archive },
  now,
}: Pick<ReconcileContext, "observed" | "now">): string | undefined {
  if (!archive) return undefined;
  const { state, sinceMs, intervalMs } = archive;
  const reached = state?.to ?? state?.at;
  const behindMs = now.getTime() - (reached === undefined ? sinceMs : Date.parse(reached));
  if (behindMs <= 2 * intervalMs + ARCHIVE_LAG_TOLERANCE_MS) return undefined;
  return `binary log archiving to catch up (${Math.round(behindMs / 60_000)} min behind)`;
}

/** Returns what the stop is waiting for, or undefined if the cluster may be stopped. */
export function findScheduledStopBlocker(
  context: Pick<ReconcileContext, "members" | "observed" | "now">,
): string | undefined {
  const { members, observed } = context;
  const { backups, inPlaceRestore, operation, volumePopulation = {}, bootstrapProgress } = observed;
  if (backups?.runningBackup !== undefined) return `MySQLBackup ${backups.runningBackup} to finish`;
  if (inPlaceRestore) return `MySQLRestore ${inPlaceRestore.name} to be concluded`;
  if (bootstrapProgress) return "the initial data to be restored";
  if (operation) return `MySQLOperation ${operation.name} to finish`;
  const [filled] = Object.keys(volumePopulation);
  if (filled !== undefined) return `the volume of ${filled} to be restored`;
  if (!members.leader) return "a primary";
  const change = describeScalingWait(context);
  if (change !== undefined) return change;
  const behind = findArchiveBlocker(context);
  if (behind !== undefined) return behind;
  const unready = members.all.flatMap((one) => {
    const reason = members.findHealthProblem(one);
    return reason === undefined ? [] : [`${one.name} to become ready (${reason})`];
  });
  return unready.length === 0 ? undefined : unready.join(" and ");
}
