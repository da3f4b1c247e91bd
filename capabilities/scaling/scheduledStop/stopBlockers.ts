/** A scheduled stop is unattended, so it waits for any work that it would interrupt. Pure. */
import type { ReconcileContext } from "../../core/reconciler/context";
import { findWait, type WaitState } from "../../core/status/findWait";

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
export function findScheduledStopBlocker(context: WaitState): string | undefined {
  const { members, observed } = context;
  const { volumePopulation = {}, bootstrapProgress } = observed;
  const other = findWait(context, "scheduledStop");
  if (other !== undefined) return other;
  if (bootstrapProgress) return "the initial data to be restored";
  const [filled] = Object.keys(volumePopulation);
  if (filled !== undefined) return `the volume of ${filled} to be restored`;
  if (!members.leader) return "a primary";
  const behind = findArchiveBlocker(context);
  if (behind !== undefined) return behind;
  const unready = members.all.flatMap((one) => {
    const reason = members.findHealthProblem(one);
    return reason === undefined ? [] : [`${one.name} to become ready (${reason})`];
  });
  return unready.length === 0 ? undefined : unready.join(" and ");
}
