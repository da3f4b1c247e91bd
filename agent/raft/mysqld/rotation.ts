/**
 * Decides when a replica rotates its binary log.
 *
 * When a receiver connects, the source scans the file with the first missing transaction from its start, and
 * nothing is acknowledged until then. That takes 1.4 to 2.7 s after 320,000 small transactions (88 MB),
 * compared with 0.1 s in a new file (mysql.md, Relay logs), and MySQL's default files are ten times larger.
 * Any replica can become the primary, whose replicas then connect while writers are waiting.
 *
 * An armed primary is never rotated this way. A rotation blocks all commits until the earlier ones are
 * acknowledged, including the nudge that would recover a lost acknowledgement.
 */
export interface BinlogRotationState {
  /** The number of executed transactions when the file was started or first seen. */
  readonly transactionsAtStart: number;
}

/** Scanning this many transactions takes about as long as a rotation. */
export const MIN_TRANSACTIONS_FOR_ROTATION = 2_000;

/** Returns the next state, and whether to rotate now. */
export function planBinlogRotation(
  file: BinlogRotationState | undefined,
  executed: number,
  limit: number,
): readonly [BinlogRotationState, rotate: boolean] {
  if (file === undefined || executed < file.transactionsAtStart)
    return [{ transactionsAtStart: executed }, false];
  return executed - file.transactionsAtStart < limit
    ? [file, false]
    : [{ transactionsAtStart: executed }, true];
}
