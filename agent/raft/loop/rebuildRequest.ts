/** Decides on POST /v1/rebuild, which the controller repeats until the member has a new server UUID. */
import { getInstanceName } from "../../../api/kinds/names";
import type { InPlaceRebuildRequest } from "../../../api/wire/rebuild";
import { findRebuildBlocker } from "../core/cloning";
import { containsGtidText } from "../core/logComparison";
import type { RaftState } from "../core/types";
import { getVotePromiseExpiry } from "../core/votePromise";

export type RebuildDecision = "start" | "alreadyStarted" | { readonly refusal: string };

/** `now` is monotonic time in milliseconds. */
export function decideInPlaceRebuild(
  state: RaftState,
  request: InPlaceRebuildRequest,
  now: number,
): RebuildDecision {
  const { memberId, cloning, errantGtids } = state.durable;
  const refuse = (reason: string): RebuildDecision => ({ refusal: `${getInstanceName(memberId)} ${reason}` });
  if (cloning || request.serverUuid !== state.serverUuid) return "alreadyStarted";
  if (!containsGtidText(request.errant, errantGtids))
    return refuse(`has errant transactions whose loss was not accepted: ${errantGtids}`);
  const { retryAt = now, causes = [] } = state.abortedClones ?? {};
  if (now < retryAt) return refuse(`will retry its clone: ${causes.at(-1) ?? "the donor is busy"}`);
  const blocker = findRebuildBlocker(state);
  if (blocker !== undefined) return refuse(blocker);
  // If the primary has just failed, this member's relay log may hold the only copy of the last commits.
  return now < getVotePromiseExpiry(state) ? "start" : refuse("has lost contact with the primary");
}
