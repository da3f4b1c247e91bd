/**
 * Tracks whether waiting commits are still being sent to the semi-sync replicas (docs/adr/0009).
 *
 * A 300 MB transaction takes 25 s over a 100 Mbit/s link. Stepping down meanwhile would not help, because a
 * new primary has the same link. Only bytes that a replica has not been sent before count, so a replica that
 * keeps reconnecting and restarting the same transaction makes no progress.
 */

/** The bytes sent to a semi-sync replica since it connected. */
export interface BytesSentToReplica {
  readonly replica: string;
  readonly connection: string;
  readonly bytes: number;
}

interface ReplicaProgress {
  readonly connection: string;
  /** The connection's byte count when the wait began. */
  readonly initialBytes: number;
  /** The most bytes sent over any one connection since then. */
  readonly maxSentBytes: number;
}

export interface CommitSendProgress {
  readonly replicas: ReadonlyMap<string, ReplicaProgress>;
  /** When progress was last seen, in monotonic milliseconds. */
  readonly lastProgressAt?: number;
}

/**
 * An idle connection's heartbeats, about 100 bytes per second, must never add up to this within the stall
 * timeout. The slowest usable link carries it in about a second.
 */
export const MIN_SEND_PROGRESS_BYTES = 32 * 1024;

/** `last` is undefined for the first sample of a wait. */
export function updateCommitSendProgress(
  last: CommitSendProgress | undefined,
  sent: readonly BytesSentToReplica[],
  now: number,
): CommitSendProgress {
  const replicas = new Map(last?.replicas);
  let lastProgressAt = last?.lastProgressAt;
  for (const { replica, connection, bytes } of sent) {
    const known = replicas.get(replica);
    // Everything sent over a connection that was opened during the wait counts towards it.
    const initialBytes =
      known?.connection === connection ? known.initialBytes : last === undefined ? bytes : 0;
    const most = known?.maxSentBytes ?? 0;
    const hasProgressed = bytes - initialBytes >= most + MIN_SEND_PROGRESS_BYTES;
    replicas.set(replica, {
      connection,
      initialBytes,
      maxSentBytes: hasProgressed ? bytes - initialBytes : most,
    });
    if (hasProgressed) lastProgressAt = now;
  }
  return { replicas, lastProgressAt };
}

/** Returns the most bytes that any one replica has been sent since the wait began. */
export const getMaxBytesSent = ({ replicas }: CommitSendProgress): number =>
  Math.max(0, ...[...replicas.values()].map(({ maxSentBytes }) => maxSentBytes));
