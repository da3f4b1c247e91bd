/** Starts a consistent snapshot on an external server and determines its GTID set. */
import { setTimeout as sleep } from "node:timers/promises";
import { EMPTY_GTID_SET, type GtidSet } from "../../api/mysql/gtid";
import { buildAnchorGtidSet } from "./positions";
import { getMysqlErrno, type ExternalServerSession } from "./server";
import { quoteQualifiedName, type ExternalTableDefinition } from "./schema";

/** The source's writers wait at most this long, and then run undisturbed until the next attempt. */
const LOCK_TIMEOUT_SECONDS = 1;
const RETRY_DELAY_MS = 3_000;
const MAX_ATTEMPTS = 20;

/** Managed services do not allow the global read lock. */
const DENIED: ReadonlySet<number | undefined> = new Set([1045, 1227]);
/** A lock wait timeout or a deadlock. */
const BUSY: ReadonlySet<number | undefined> = new Set([1205, 1213]);

interface SnapshotOptions {
  readonly tables: readonly ExternalTableDefinition[];
  readonly signal: AbortSignal;
  /** A one-time copy needs no GTID set. */
  readonly isOnce?: boolean | undefined;
}

/**
 * `locking` blocks commits for a few round trips while `reading` starts its snapshot. Both sessions must be
 * on the same server.
 * @throws Error if the lock cannot be acquired
 */
export async function beginConsistentSnapshot(
  reading: ExternalServerSession,
  locking: ExternalServerSession,
  { tables, signal, isOnce }: SnapshotOptions,
): Promise<GtidSet> {
  if ((await reading.identify()) !== (await locking.identify()))
    throw new Error("the source address routes to more than one server. Use the address of a single server");
  await reading.rows("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  await locking.rows(`SET SESSION lock_wait_timeout=${LOCK_TIMEOUT_SECONDS}`);
  for (let tries = 1; !(await lock(locking, tables)); tries += 1) {
    if (tries === MAX_ATTEMPTS)
      throw new Error(
        `failed to acquire a brief read lock on the source in ${MAX_ATTEMPTS} attempts, because long-running statements or transactions blocked it`,
      );
    await sleep(RETRY_DELAY_MS, undefined, { signal });
  }
  try {
    await reading.rows("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY");
    if (isOnce === true) return EMPTY_GTID_SET;
    return (await locking.hasGtids())
      ? await locking.readCommittedGtids()
      : buildAnchorGtidSet(await locking.readBinlogEnd());
  } finally {
    await locking.rows("UNLOCK TABLES");
  }
}

async function lock(
  server: ExternalServerSession,
  tables: readonly ExternalTableDefinition[],
): Promise<boolean> {
  try {
    await server.rows("FLUSH TABLES WITH READ LOCK").catch(async (error: unknown) => {
      if (!DENIED.has(getMysqlErrno(error))) throw error;
      if (tables.length > 0)
        await server.rows(`LOCK TABLES ${tables.map((one) => `${quoteQualifiedName(one)} READ`).join(", ")}`);
    });
    return true;
  } catch (error) {
    if (BUSY.has(getMysqlErrno(error))) return false;
    throw error;
  }
}
