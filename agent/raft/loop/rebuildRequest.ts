/** Decides on POST /v1/rebuild, which the controller repeats until the member has a new server UUID. */
import { getInstanceName } from "../../../api/kinds/names";
import type { InPlaceRebuildRequest } from "../../../api/wire/rebuild";
import { findRebuildBlocker } from "../core/cloning";
import { containsGtidText } from "../core/logComparison";
import type { RaftState } from "../core/types";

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
  return blocker === undefined ? "start" : refuse(blocker);
}
