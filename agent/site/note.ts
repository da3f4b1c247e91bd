/** Marks the other cluster's GTIDs as executed by committing empty transactions. */
import { countGtid, firstGtids, parseGtidSet, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import { clean } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { emptyTransactions, READ_GTIDS } from "./sql";

/** Transactions per round trip. Each one waits for its acknowledgement. */
const AT_ONCE = 100;
const LIMIT_MS = 10_000;

/** Works for up to `forMs`, and returns the number of GTIDs that remain. */
export async function noteEmpty(session: Session, wanted: GtidSet, forMs: number): Promise<number> {
  const until = performance.now() + forMs;
  for (;;) {
    const { executed } = await session.row(READ_GTIDS, LIMIT_MS);
    const left = subtractGtid(wanted, parseGtidSet(clean(executed)));
    if (left.size === 0 || performance.now() >= until) return countGtid(left);
    await session.batch(emptyTransactions(firstGtids(left, AT_ONCE)), LIMIT_MS).catch((error: Error) => {
      // Otherwise the session's next write would get one of these GTIDs.
      session.abort(error);
      throw error;
    });
  }
}
