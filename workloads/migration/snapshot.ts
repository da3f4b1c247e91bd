/** Starts a consistent snapshot on an external server and determines its GTID set. */
import { setTimeout as sleep } from "node:timers/promises";
import { EMPTY_GTID_SET, type GtidSet } from "../../api/mysql/gtid";
import { buildAnchorGtidSet } from "./positions";
import { getMysqlErrno, type ExternalServerSession } from "./server";
import { quoteObjectName, type QualifiedObjectName } from "./schema";

/** The source's writers wait at most this long, and then run undisturbed until the next attempt. */
const LOCK_TIMEOUT_SECONDS = 1;
const RETRY_DELAY_MS = 3_000;
const MAX_ATTEMPTS = 20;

/** Managed services do not allow the global read lock. */
const DENIED: ReadonlySet<number | undefined> = new Set([1045, 1227]);
/** A lock wait timeout or a deadlock. */
const BUSY: ReadonlySet<number | undefined> = new Set([1205, 1213]);

interface SnapshotOptions {
  readonly tables: readonly QualifiedObjectName[];
  readonly signal: AbortSignal;
  /** A one-time copy needs no GTID set. */
  readonly isOnce?: boolean | undefined;
}

/**
 * Keeps the snapshot but releases the session's metadata locks, which would otherwise block DDL on the tables
 * that it has read, and every statement behind that DDL, until the copy ends.
 */
export const RELEASE_METADATA_LOCKS = "ROLLBACK TO SAVEPOINT unlocked";

/**
 * `locking` blocks commits to the tables for a few round trips, while all `readers` start their snapshots and
 * the position is read. They therefore see the same rows, and those rows match the position.
 * @throws Error if the lock cannot be acquired or was lost, or if the sessions are on different servers
 */
export async function beginConsistentSnapshot(
  readers: readonly ExternalServerSession[],
  locking: ExternalServerSession,
  { tables, signal, isOnce }: SnapshotOptions,
): Promise<GtidSet> {
  const runInReaders = (sql: string) => Promise.all(readers.map((reader) => reader.queryRows(sql)));
  if (new Set(await Promise.all([locking, ...readers].map((session) => session.readIdentity()))).size > 1)
    throw new Error("the source address routes to more than one server. Use the address of a single server");
  await runInReaders("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  await locking.queryRows(`SET SESSION lock_wait_timeout=${LOCK_TIMEOUT_SECONDS}`);
  for (let tries = 1; !(await lock(locking, tables)); tries += 1) {
    if (tries === MAX_ATTEMPTS)
      throw new Error(
        `failed to acquire a brief read lock on the source in ${MAX_ATTEMPTS} attempts, because long-running statements or transactions blocked it`,
      );
    await sleep(RETRY_DELAY_MS, undefined, { signal });
  }
  try {
    await runInReaders("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY");
    await runInReaders("SAVEPOINT unlocked");
    if (isOnce === true) return EMPTY_GTID_SET;
    return (await locking.hasGtids())
      ? await locking.readCommittedGtids()
      : buildAnchorGtidSet(await locking.readBinlogEnd());
  } finally {
    // A session loses its lock only with its connection, so success proves that the lock was held throughout.
    await locking.queryRows("UNLOCK TABLES");
  }
}

async function lock(server: ExternalServerSession, tables: readonly QualifiedObjectName[]): Promise<boolean> {
  try {
    await server.queryRows("FLUSH TABLES WITH READ LOCK").catch(async (error: unknown) => {
      if (!DENIED.has(getMysqlErrno(error))) throw error;
      if (tables.length > 0)
        await server.queryRows(
          `LOCK TABLES ${tables.map((one) => `${quoteObjectName(one)} READ`).join(", ")}`,
        );
    });
    return true;
  } catch (error) {
    if (BUSY.has(getMysqlErrno(error))) return false;
    throw error;
  }
}
