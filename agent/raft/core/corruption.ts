/**
 * A member with corrupt data becomes leader only as a last resort (protocol.md, Corrupt members). It still
 * acknowledges and votes by the usual rules. These rules only delay or redirect a candidacy, so no invariant
 * depends on them.
 */
import { listDataVoters } from "./state";
import type { PeerProgress, RaftState } from "./types";
import { MAX_TIMEOUT_MULTIPLIER } from "./votePromise";

/**
 * Returns when a member that first wanted to stand at `since` may do so. By then every intact voter has stood,
 * even one whose timeout late heartbeats have lengthened. A leader that yielded its role because it stalled
 * repeatedly waits in the same way.
 */
export function getLastResortDeadline(
  { isCorrupt, hasYielded, durable, tuning }: RaftState,
  since: number,
): number {
  const hasRivals = durable.config !== undefined && listDataVoters(durable.config).length > 1;
  return (isCorrupt === true || hasYielded === true) && hasRivals
    ? since + MAX_TIMEOUT_MULTIPLIER * tuning.electionMaxMs
    : since;
}

/** Omits the corrupt members, unless there are no others. */
export function preferIntactPeers(peers: readonly PeerProgress[]): PeerProgress[] {
  const intact = peers.filter(({ isCorrupt }) => isCorrupt !== true);
  return intact.length > 0 ? intact : [...peers];
}
