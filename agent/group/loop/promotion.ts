/** Decides when a member that is to become the leader disconnects its clients. */
import { filterRecentReports } from "../core/reports";
import { isGroupLeader, type GroupMemberState } from "./state";

/** A smaller backlog is normal under load, and is applied without disturbing the readers. */
const MAX_UNDISTURBED_LAG_MS = 500;
/** Clients may reconnect and take new locks while the backlog is being applied. */
const DISCONNECT_INTERVAL_MS = 1_000;

/**
 * Checks whether this member is to become the leader, but has not claimed the role yet. In multi-primary mode,
 * the row that names it may be part of its own backlog, so it also believes a peer that has applied more.
 */
export function isAwaitingPromotion(state: GroupMemberState, now: number): boolean {
  const { observation, leadership, peerReports, durable } = state;
  if (leadership !== "none" || observation?.memberState !== "in") return false;
  if (isGroupLeader(state)) return true;
  return (
    observation.isMultiPrimary &&
    filterRecentReports(peerReports, now).some(
      ({ primary, lagMs }) => primary === durable.memberId && lagMs + MAX_UNDISTURBED_LAG_MS <= state.lagMs,
    )
  );
}

/**
 * The leader opens only after it has applied its backlog, which one idle transaction can block for as long as
 * it stays open. `disconnectedAt` is when clients were last disconnected.
 */
export const shouldDisconnectClients = (
  state: GroupMemberState,
  disconnectedAt: number,
  now: number,
): boolean =>
  isAwaitingPromotion(state, now) &&
  state.lagMs >= MAX_UNDISTURBED_LAG_MS &&
  now - disconnectedAt >= DISCONNECT_INTERVAL_MS;
