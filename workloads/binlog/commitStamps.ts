/** Reads from a server's binary log when its transactions were committed (docs/adr/0044). */
import { BINLOG_MAGIC } from "../../api/mysql/binlog";
import { containsGtidSet, countGtids, hasGtid, subtractGtidSet, type GtidSet } from "../../api/mysql/gtid";
import type { CommitStamp } from "../../api/wire/timeline";
import { formatCount } from "../../utils/formatCount";
import { readBinlogTransactions } from "./transactions";
import {
  connectToBinlogSource,
  BinlogStream,
  withBinlogFileIndex,
  readServerGtidSnapshot,
  type BinlogSourceEndpoint,
} from "./source";
import { formatCommitTime } from "./spool";
import {
  findGtidsBeforeLastBinlog,
  selectLastGtidPerSource,
  streamTransactionBytes,
} from "./noOpTransactions";

/** A transaction that is known by its commit time and by a GTID set that contains it. */
export interface ExpectedCommit {
  readonly candidateGtids: GtidSet;
  readonly committedAt: string;
}

export type CommitSearchResult =
  | { readonly result: "found"; readonly stamp: CommitStamp }
  /** The server has used these GTIDs for other transactions. */
  | { readonly result: "different" }
  /** The server's binary logs do not contain all of these GTIDs. */
  | { readonly result: "unavailable" };

/** Checks whether a server has committed the expected transaction. @throws Error when it cannot be read */
export async function findCommitInBinlog(
  endpoint: BinlogSourceEndpoint,
  { candidateGtids, committedAt }: ExpectedCommit,
): Promise<CommitSearchResult> {
  const { gtids: executed, purged } = await readServerGtidSnapshot(endpoint);
  const missing = subtractGtidSet(candidateGtids, subtractGtidSet(executed, purged));
  for await (const stamp of readStamps(endpoint, executed, subtractGtidSet(candidateGtids, missing)))
    if (stamp.committedAt === committedAt) return { result: "found", stamp };
  return { result: missing.size === 0 ? "different" : "unavailable" };
}

/**
 * The last transaction of a GTID set, in the order of the server's binary log.
 * @returns undefined when the binary logs do not contain it
 */
export async function readLastCommitStamp(
  endpoint: BinlogSourceEndpoint,
  gtids: GtidSet,
): Promise<CommitStamp | undefined> {
  const { gtids: executed, purged } = await readServerGtidSnapshot(endpoint);
  if (!containsGtidSet(executed, gtids) || containsGtidSet(purged, gtids)) return undefined;
  const earlier = await withBinlogFileIndex(endpoint, (logs) => findGtidsBeforeLastBinlog(logs, gtids));
  let last: CommitStamp | undefined;
  for await (const stamp of readStamps(
    endpoint,
    executed,
    selectLastGtidPerSource(subtractGtidSet(gtids, earlier)),
  ))
    last = stamp;
  return last;
}

/**
 * The last transaction of a backup, from the server that was copied. A backup is valid without it, and is
 * most needed when that server has just failed, so this never rejects.
 */
export async function readBackupCommitStamp(
  endpoint: BinlogSourceEndpoint,
  gtids: GtidSet,
  begunAt: string,
): Promise<CommitStamp | undefined> {
  try {
    const stamp = await readLastCommitStamp(endpoint, gtids);
    // A server that has restarted since the backup began may be running on other data.
    return (await hasRunSince(endpoint, begunAt)) ? stamp : undefined;
  } catch {
    return undefined;
  }
}

async function hasRunSince(endpoint: BinlogSourceEndpoint, time: string): Promise<boolean> {
  const elapsedSeconds = Math.floor((Date.now() - Date.parse(time)) / 1_000);
  const session = await connectToBinlogSource(endpoint);
  try {
    const { Value: uptime } = await session.queryRow("SHOW GLOBAL STATUS LIKE 'Uptime'");
    return Number(uptime) >= elapsedSeconds;
  } finally {
    session.close();
  }
}

/** `requested` must be in the server's binary logs. */
async function* readStamps(
  endpoint: BinlogSourceEndpoint,
  executed: GtidSet,
  requested: GtidSet,
): AsyncGenerator<CommitStamp> {
  let remaining = countGtids(requested);
  if (remaining === 0) return;
  const dump = await BinlogStream.begin(endpoint, subtractGtidSet(executed, requested));
  try {
    for await (const { gtid, committedMicros } of readBinlogTransactions(asBinaryLog(dump))) {
      // Anything else was committed after `executed` was read, so it follows everything that is wanted.
      if (!hasGtid(requested, gtid))
        throw new Error(
          `${endpoint.source.host} did not send ${formatCount(remaining, "requested transaction")} from its binary log`,
        );
      yield { gtid, committedAt: formatCommitTime(committedMicros) };
      remaining -= 1;
      if (remaining === 0) return;
    }
  } finally {
    dump.close();
  }
}

async function* asBinaryLog(dump: BinlogStream): AsyncGenerator<Buffer> {
  yield BINLOG_MAGIC;
  yield* streamTransactionBytes(dump);
}
