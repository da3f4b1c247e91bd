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
export const INNODB_ACTIVITY_QUERY = `SELECT SUM(IF(variable_name LIKE '%requests', 1, 10) * variable_value) work
FROM performance_schema.global_status WHERE variable_name IN
('Innodb_buffer_pool_read_requests', 'Innodb_data_reads', 'Innodb_data_writes')`;

/**
 * The activity that counts as progress. In ten seconds an idle mysqld reaches a few dozen, and a working one
 * thousands even on the slowest disk.
 */
const MIN_ACTIVITY = 1_000;

export interface ApplierProgressSample {
  readonly executed: string;
  readonly innodbActivity: number;
  /** When the sample was taken, in monotonic milliseconds. */
  readonly sampledAt: number;
}

/** Returns the new sample if it shows progress, and `last` otherwise. */
export function updateApplierProgress(
  last: ApplierProgressSample | undefined,
  sample: ApplierProgressSample,
): ApplierProgressSample {
  if (last === undefined) return sample;
  return sample.executed !== last.executed || sample.innodbActivity - last.innodbActivity >= MIN_ACTIVITY
    ? sample
    : last;
}
