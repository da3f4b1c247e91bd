/** Waits until transactions from the other cluster have been applied. */
import { countGtids, parseGtidSet, subtractGtidSet } from "../../api/mysql/gtid";
import { endClonesBlockingApplier } from "../mysqld/storage/blockingClones";
import { stripGtidWhitespace, type MysqldServer } from "../mysqld/server";
import { buildWaitForGtidsQuery } from "../mysqld/sql";

const QUERY_TIMEOUT_MS = 10_000;

/** Returns the number of transactions that are still missing after `forMs`. */
export async function waitForExecutedGtids(
  server: MysqldServer,
  { gtids, forMs }: { readonly gtids: string; readonly forMs: number },
): Promise<number> {
  const session = server.session("siteWait");
  const until = performance.now() + forMs;
  for (;;) {
    const [, [row] = []] = await session.batch(
      [buildWaitForGtidsQuery(gtids, 0.2), "SELECT @@global.gtid_executed executed"],
      QUERY_TIMEOUT_MS,
    );
    const missing = countGtids(
      subtractGtidSet(parseGtidSet(gtids), parseGtidSet(stripGtidWhitespace(row?.["executed"]))),
    );
    if (missing === 0 || performance.now() >= until) return missing;
    await endClonesBlockingApplier((sql) => session.query(sql, QUERY_TIMEOUT_MS), server.options);
  }
}
