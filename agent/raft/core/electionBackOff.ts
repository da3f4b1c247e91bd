/**
 * A member whose promotion keeps failing for the same reason becomes a candidate less and less often. A bad
 * option or a full table needs an administrator. Until then, an election every second would drop connections
 * on all members and hide the cause.
 */
import { computeBackoffMs } from "../../../utils/backoff";
import { withDeadlines, withoutActions } from "./state";
import type { RaftStepInput, RaftState, RaftStepResult } from "./types";

/** The first failure causes no delay, because another member may succeed immediately. */
const ELECTION_BACKOFF = { initialMs: 2_000, maxMs: 30_000 } as const;

/** Removes GTIDs, terms and times, which differ between occurrences of the same failure. */
export const normaliseFailureReason = (reason: string): string =>
  reason.replace(/[0-9a-f]{8}-[0-9a-f-]{27}|\d+/gi, "");

export function recordPromotionFailure(state: RaftState, reason: string, { now }: RaftStepInput): RaftState {
  const { promotionFailures } = state;
  const isSame =
    promotionFailures !== undefined &&
    normaliseFailureReason(promotionFailures.reason) === normaliseFailureReason(reason);
  const count = isSame ? promotionFailures.count + 1 : 1;
  const pauseMs = count === 1 ? 0 : computeBackoffMs(ELECTION_BACKOFF, count - 2);
  return { ...state, promotionFailures: { reason, count, retryAt: now + pauseMs } };
}

export const isInElectionBackoff = ({ promotionFailures }: RaftState, { now }: RaftStepInput): boolean =>
  promotionFailures !== undefined && now < promotionFailures.retryAt;

export const scheduleElectionAfterBackoff = (state: RaftState): RaftStepResult =>
  withoutActions(withDeadlines(state, { election: state.promotionFailures?.retryAt }));
