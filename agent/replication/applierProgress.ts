/**
 * Detects whether a draining applier has stopped making progress.
 *
 * A transaction appears in no GTID set until it commits, and an ALTER TABLE or a DELETE without WHERE may
 * take an hour. Giving up meanwhile would not help, because the other members are applying the same
 * transaction.
 */

/**
 * Measures mysqld's page and file activity since startup. During a drain no client is connected, so it is the
 * applier's.
 */
export const READ_WORK = `SELECT SUM(IF(variable_name LIKE '%requests', 1, 10) * variable_value) work
FROM performance_schema.global_status WHERE variable_name IN
('Innodb_buffer_pool_read_requests', 'Innodb_data_reads', 'Innodb_data_writes')`;

/**
 * The activity that counts as progress. In ten seconds an idle mysqld reaches a few dozen, and a working one
 * thousands even on the slowest disk.
 */
const WORK_MIN = 1_000;

export interface Progress {
  readonly executed: string;
  readonly work: number;
  /** When the sample was taken, in monotonic milliseconds. */
  readonly at: number;
}

/** Returns the new sample if it shows progress, and `last` otherwise. */
export function progressAfter(last: Progress | undefined, look: Progress): Progress {
  if (last === undefined) return look;
  return look.executed !== last.executed || look.work - last.work >= WORK_MIN ? look : last;
}
