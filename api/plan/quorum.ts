/**
 * Quorum arithmetic (protocol.md, Terminology). There are N voters, of which D hold data. A commit waits for
 * k acknowledgements in addition to the primary, and an election needs E votes. Because (k + 1) + E > N,
 * every election quorum contains every acknowledged commit (I1).
 */

/** Acknowledgements a commit waits for: floor(N/2), at most D - 1. 0 means semi-sync is off. */
export function countRequiredAcks(voters: number, dataVoters = voters): number {
  return Math.max(0, Math.min(Math.floor(voters / 2), dataVoters - 1));
}

/** Votes needed to elect a leader, including its own: floor(N/2) + 1. */
export function computeElectionQuorum(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Number of voters that can fail while the rest can still elect a leader and commit. */
export function countToleratedFailures(voters: number): number {
  return voters - computeElectionQuorum(voters);
}
