/** Reads from a server's binary log when its transactions were committed (docs/adr/0044). */
import { MAGIC } from "../../api/mysql/binlog";
import { containsGtid, countGtid, hasGtid, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import type { CommitStamp } from "../../api/wire/timeline";
import { formatCount } from "../../lib/formatCount";
import { transactionsOf } from "../replay/transactions";
import { connect, Dump, readLogs, readServer, type Where } from "./source";
import { timeOf } from "./spool";
import { beforeLastLog, lastOfEach, transactionsFrom } from "./withoutEffect";

/** A transaction that is known by its commit time and by a GTID set that contains it. */
export interface ExpectedCommit {
  readonly among: GtidSet;
  readonly committedAt: string;
}

export type CommitSearch =
  | { readonly result: "found"; readonly stamp: CommitStamp }
  /** The server has used these GTIDs for other transactions. */
  | { readonly result: "different" }
  /** The server's binary logs do not contain all of these GTIDs. */
  | { readonly result: "unavailable" };

/** Checks whether a server has committed the expected transaction. @throws Error when it cannot be read */
export async function findCommit(
  where: Where,
  { among, committedAt }: ExpectedCommit,
): Promise<CommitSearch> {
  const { gtids: executed, purged } = await readServer(where);
  const missing = subtractGtid(among, subtractGtid(executed, purged));
  for await (const stamp of readStamps(where, executed, subtractGtid(among, missing)))
    if (stamp.committedAt === committedAt) return { result: "found", stamp };
  return { result: missing.size === 0 ? "different" : "unavailable" };
}

/**
 * The last transaction of a GTID set, in the order of the server's binary log.
 * @returns undefined when the binary logs do not contain it
 */
export async function readLastCommit(where: Where, gtids: GtidSet): Promise<CommitStamp | undefined> {
  const { gtids: executed, purged } = await readServer(where);
  if (!containsGtid(executed, gtids) || containsGtid(purged, gtids)) return undefined;
  const earlier = await readLogs(where, (logs) => beforeLastLog(logs, gtids));
  let last: CommitStamp | undefined;
  for await (const stamp of readStamps(where, executed, lastOfEach(subtractGtid(gtids, earlier))))
    last = stamp;
  return last;
}

/**
 * The last transaction of a backup, from the server that was copied. A backup is valid without it, and is
 * most needed when that server has just failed, so this never rejects.
 */
export async function readBackupStamp(
  where: Where,
  gtids: GtidSet,
  begunAt: string,
): Promise<CommitStamp | undefined> {
  try {
    const stamp = await readLastCommit(where, gtids);
    // A server that has restarted since the backup began may be running on other data.
    return (await hasRunSince(where, begunAt)) ? stamp : undefined;
  } catch {
    return undefined;
  }
}

async function hasRunSince(where: Where, moment: string): Promise<boolean> {
  const elapsedSeconds = Math.floor((Date.now() - Date.parse(moment)) / 1_000);
  const session = await connect(where);
  try {
    const { Value: uptime } = await session.ask("SHOW GLOBAL STATUS LIKE 'Uptime'");
    return Number(uptime) >= elapsedSeconds;
  } finally {
    session.close();
  }
}

/** `wanted` must be in the server's binary logs. */
async function* readStamps(where: Where, executed: GtidSet, wanted: GtidSet): AsyncGenerator<CommitStamp> {
  let remaining = countGtid(wanted);
  if (remaining === 0) return;
  const dump = await Dump.begin(where, subtractGtid(executed, wanted));
  try {
    for await (const { gtid, committed } of transactionsOf(asBinaryLog(dump))) {
      // Anything else was committed after `executed` was read, so it follows everything that is wanted.
      if (!hasGtid(wanted, gtid))
        throw new Error(
          `${where.source.host} did not send ${formatCount(remaining, "requested transaction")} from its binary log`,
        );
      yield { gtid, committedAt: timeOf(committed) };
      remaining -= 1;
      if (remaining === 0) return;
    }
  } finally {
    dump.close();
  }
}

async function* asBinaryLog(dump: Dump): AsyncGenerator<Buffer> {
  yield MAGIC;
  yield* transactionsFrom(dump);
}
