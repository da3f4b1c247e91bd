/**
 * Switches the writer role from one cluster to another. No step leaves two writers
 * (agent/replicaCluster/interleavings.test.ts), and the controller may exit after any step. Until the site row names
 * the new writer, the old writer reopens automatically. After that, the new writer opens automatically.
 */
import {
  countGtids,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../../api/mysql/gtid";
import { getErrorMessage } from "../../../utils/errorMessage";
import { formatCount } from "../../../utils/formatCount";
import { READ_SITE_STATE, type SitePrimaryClient } from "../../core/lookups/siteClients";
import { findSiteDivergence } from "./divergence";
import { SITE_PHASE, WRITER_ACTION } from "../../../api/wire/site";

export type SiteSwitchoverResult =
  | { readonly kind: "done" }
  /** The target lags too much, so writes were not paused. */
  | { readonly kind: "behind"; readonly missingTransactions: number; readonly isCatchingUp: boolean }
  /** The target applied nothing during the checks, so the write load is not the cause of its lag. */
  | { readonly kind: "stuck"; readonly missingTransactions: number }
  /** The switchover was aborted, and the old writer accepts writes. `reason` is a complete clause. */
  | { readonly kind: "aborted"; readonly reason: string }
  /** The target may have been named as the writer, and opens as soon as it has replicated that change. */
  | { readonly kind: "unconfirmed"; readonly reason: string };

/** The old writer reopens after this long if the switchover does not complete. */
const MAX_WRITE_PAUSE_MS = 10_000;
/** The part of the pause in which the target may catch up. */
const CATCH_UP_MS = 7_000;
/** A switchover starts only if the target can catch up within this time, because clients wait for it. */
export const MAX_SITE_SWITCHOVER_LAG_MS = 1_000;
/**
 * Limits one request to mark GTIDs as executed. Writes continue meanwhile, but other clusters wait for the
 * controller.
 */
export const MARK_GTIDS_TIMEOUT_MS = 3_000;
/** A target that is catching up may be close enough at the next check. */
const MAX_LAG_CHECKS = 3;

export async function switchOverSites(
  from: SitePrimaryClient,
  { leader: to, clusterId }: { readonly leader: SitePrimaryClient; readonly clusterId: string },
): Promise<SiteSwitchoverResult> {
  try {
    const behind = await checkTargetLag(from, to);
    if (behind !== undefined) return behind;
  } catch (error) {
    return { kind: "aborted", reason: getErrorMessage(error) };
  }
  let targetOnlyGtids: string;
  try {
    const { gtids } = await from.order({ do: WRITER_ACTION.pauseWrites, forMs: MAX_WRITE_PAUSE_MS });
    const { missing, gtids: targetGtids } = await to.order({
      do: WRITER_ACTION.awaitGtids,
      gtids,
      forMs: CATCH_UP_MS,
    });
    targetOnlyGtids = formatGtidSet(subtractGtidSet(parseGtidSet(targetGtids), parseGtidSet(gtids)));
    if (missing > 0)
      throw new Error(
        `the target was still missing ${formatCount(missing, "transaction")} after ${CATCH_UP_MS / 1_000} s`,
      );
  } catch (error) {
    await from.order({ do: WRITER_ACTION.resumeWrites }).catch(() => undefined); // The writer also reopens automatically.
    return { kind: "aborted", reason: getErrorMessage(error) };
  }
  return appointWriter(from, { leader: to, clusterId }, targetOnlyGtids);
}

async function appointWriter(
  from: SitePrimaryClient,
  { leader: to, clusterId }: { readonly leader: SitePrimaryClient; readonly clusterId: string },
  targetOnlyGtids: string,
): Promise<SiteSwitchoverResult> {
  try {
    const { gtids } = await from.order({
      do: WRITER_ACTION.transferWriterRole,
      to: clusterId,
      own: targetOnlyGtids,
    });
    const { status } = await to.order({ do: WRITER_ACTION.awaitGtids, gtids, forMs: CATCH_UP_MS });
    return status.phase === SITE_PHASE.writer
      ? { kind: "done" }
      : { kind: "unconfirmed", reason: "the target has not opened for writes yet" };
  } catch (error) {
    return { kind: "unconfirmed", reason: getErrorMessage(error) };
  }
}

/**
 * Measures, while writes continue, how long the target needs to catch up. That predicts the write pause.
 * Returns undefined if the pause would be short enough, and throws if the target is not replicating.
 */
async function checkTargetLag(
  from: SitePrimaryClient,
  to: SitePrimaryClient,
): Promise<SiteSwitchoverResult | undefined> {
  const missingCounts: number[] = [];
  const appliedCounts: number[] = [];
  for (let attempt = 0; attempt < MAX_LAG_CHECKS; attempt++) {
    const { gtids } = await from.order(READ_SITE_STATE);
    const {
      status,
      missing,
      purged = "",
      gtids: executed,
    } = await to.order({ do: WRITER_ACTION.awaitGtids, gtids, forMs: MAX_SITE_SWITCHOVER_LAG_MS });
    if (status.phase !== SITE_PHASE.replica)
      throw new Error(`the target is not replicating (its site phase is "${status.phase}")`);
    if (missing === 0) {
      const divergence = await findSiteDivergence(executed, from);
      if (divergence !== undefined)
        throw new Error(
          `${divergence}. Save the rows that you need, then run kubectl porpoise restore --from-source on the replica cluster`,
        );
      return markPurgedGtidsExecuted(from, subtractGtidSet(parseGtidSet(purged), parseGtidSet(gtids)));
    }
    if (status.problem !== undefined) throw new Error(status.problem);
    if (status.blocker) return { kind: "stuck", missingTransactions: missing };
    missingCounts.push(missing);
    appliedCounts.push(countGtids(parseGtidSet(gtids)) - missing);
  }
  const [first = 0, last = 0] = [missingCounts[0], missingCounts.at(-1)];
  if (new Set(appliedCounts).size === 1) return { kind: "stuck", missingTransactions: last };
  return { kind: "behind", missingTransactions: last, isCatchingUp: last < first };
}

/**
 * Old transactions of the target's own agents may have been purged from its binary logs. The old writer has
 * to mark them as executed, or it could never replicate from the target. Throws while some remain.
 */
async function markPurgedGtidsExecuted(from: SitePrimaryClient, purged: GtidSet): Promise<undefined> {
  if (purged.size === 0) return;
  const { missing } = await from.order({
    do: WRITER_ACTION.markExecuted,
    gtids: formatGtidSet(purged),
    forMs: MARK_GTIDS_TIMEOUT_MS,
  });
  if (missing > 0)
    throw new Error(
      `this cluster still has to mark ${formatCount(missing, "purged internal transaction")} of the target as executed`,
    );
}

/** Returns a status message, or undefined if the switchover to `target` is complete. */
export function describeIncompleteSiteSwitchover(
  outcome: SiteSwitchoverResult,
  target: string,
): string | undefined {
  if (outcome.kind === "done") return undefined;
  if (outcome.kind === "unconfirmed")
    return `${target} may already be the writer, but the switchover is not confirmed: ${outcome.reason}.`;
  if (outcome.kind === "aborted") return `Cannot switch over to ${target} yet: ${outcome.reason}.`;
  const lag = `${target} is ${formatCount(outcome.missingTransactions, "transaction")} behind`;
  if (outcome.kind === "stuck")
    return `${lag}, and is waiting for a lock or applying a long transaction. Its status.replicaOf.message names any session that blocks it.`;
  const condition = `The switchover starts when it can catch up within ${MAX_SITE_SWITCHOVER_LAG_MS / 1_000} s.`;
  const trend = outcome.isCatchingUp
    ? "The lag is decreasing."
    : "The lag is not decreasing, so reduce the write load temporarily.";
  return `${lag}. ${condition} ${trend}`;
}
