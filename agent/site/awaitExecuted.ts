/** Waits until transactions from the other cluster have been applied. */
import { countGtid, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import { clean } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { untilExecuted } from "../mysqld/sql";

const LIMIT_MS = 10_000;

/** Returns the number of transactions that are still missing after `forMs`. */
export async function awaitExecuted(
  session: Session,
  { gtids, forMs }: { readonly gtids: string; readonly forMs: number },
): Promise<number> {
  const until = performance.now() + forMs;
  for (;;) {
    const [, [row] = []] = await session.batch(
      [untilExecuted(gtids, 0.2), "SELECT @@global.gtid_executed executed"],
      LIMIT_MS,
    );
    const missing = countGtid(subtractGtid(parseGtidSet(gtids), parseGtidSet(clean(row?.["executed"]))));
    if (missing === 0 || performance.now() >= until) return missing;
  }
}
