/** Starts a consistent snapshot on an external server and determines its GTID set. */
import { setTimeout as sleep } from "node:timers/promises";
import { EMPTY, type GtidSet } from "../../api/mysql/gtid";
import { numberedFrom } from "./positions";
import { errnoOf, type OutsideServer } from "./server";
import { sqlName, type Table } from "./structure";

/** The source's writers wait at most this long, and then run undisturbed until the next attempt. */
const LOCK_S = 1;
const PAUSE_MS = 3_000;
const TRIES = 20;

/** Managed services do not allow the global read lock. */
const DENIED: ReadonlySet<number | undefined> = new Set([1045, 1227]);
/** A lock wait timeout or a deadlock. */
const BUSY: ReadonlySet<number | undefined> = new Set([1205, 1213]);

interface Wanted {
  readonly tables: readonly Table[];
  readonly signal: AbortSignal;
  /** A one-time copy needs no GTID set. */
  readonly isOnce?: boolean | undefined;
}

/**
 * `locking` blocks commits for a few round trips while `reading` starts its snapshot. Both sessions must be
 * on the same server.
 * @throws Error if the lock cannot be acquired
 */
export async function beginSnapshot(
  reading: OutsideServer,
  locking: OutsideServer,
  { tables, signal, isOnce }: Wanted,
): Promise<GtidSet> {
  if ((await reading.identify()) !== (await locking.identify()))
    throw new Error("the source address routes to more than one server. Use the address of a single server");
  await reading.rows("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  await locking.rows(`SET SESSION lock_wait_timeout=${LOCK_S}`);
  for (let tries = 1; !(await lock(locking, tables)); tries += 1) {
    if (tries === TRIES)
      throw new Error(
        `failed to acquire a brief read lock on the source in ${TRIES} attempts, because long-running statements or transactions blocked it`,
      );
    await sleep(PAUSE_MS, undefined, { signal });
  }
  try {
    await reading.rows("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY");
    if (isOnce === true) return EMPTY;
    return (await locking.hasGtids()) ? await locking.committed() : numberedFrom(await locking.logEnd());
  } finally {
    await locking.rows("UNLOCK TABLES");
  }
}

async function lock(server: OutsideServer, tables: readonly Table[]): Promise<boolean> {
  try {
    await server.rows("FLUSH TABLES WITH READ LOCK").catch(async (error: unknown) => {
      if (!DENIED.has(errnoOf(error))) throw error;
      if (tables.length > 0)
        await server.rows(`LOCK TABLES ${tables.map((one) => `${sqlName(one)} READ`).join(", ")}`);
    });
    return true;
  } catch (error) {
    if (BUSY.has(errnoOf(error))) return false;
    throw error;
  }
}
