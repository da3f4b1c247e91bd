/**
 * When a replica begins a new binary log. Pure.
 *
 * When a receiver connects, its source reads the file with the first missing transaction from the beginning,
 * and until it reaches that transaction nothing is acknowledged: 1.4 to 2.7 s after 320,000 small
 * transactions, 88 MB, compared with 0.1 s in a new file (mysql.md, Relay logs); MySQL's own files hold ten
 * times as much. A new leader was a replica, and its followers connect while writers wait.
 *
 * Never on an armed primary: a rotation holds up all commits until those before it are acknowledged, and with
 * them the row that would free a commit whose acknowledgement was lost.
 */
export interface LogFile {
  /** Transactions executed when it was begun, or first seen. */
  readonly from: number;
}

/** So many transactions are read in the time that a new file takes. */
export const SHORT_LOG = 2_000;

/** What is known of the file after a look at a replica, and whether it is time for the next one. */
export function onExecutedCount(
  file: LogFile | undefined,
  executed: number,
  limit: number,
): readonly [LogFile, rotate: boolean] {
  if (file === undefined || executed < file.from) return [{ from: executed }, false];
  return executed - file.from < limit ? [file, false] : [{ from: executed }, true];
}
