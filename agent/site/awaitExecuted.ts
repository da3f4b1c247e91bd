/** Waits for transactions of the other site. */
import { countGtid, parseGtidSet, subtractGtid } from "../../api/mysql/gtid";
import { clean } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { untilExecuted } from "../mysqld/sql";

const LIMIT_MS = 10_000;

/** @returns how many are missing when the time is up */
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
