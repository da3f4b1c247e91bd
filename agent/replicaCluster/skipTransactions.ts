/** Marks the other cluster's GTIDs as executed by committing empty transactions. */
import {
  countGtids,
  listFirstGtids,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../../api/mysql/gtid";
import { stripGtidWhitespace } from "../mysqld/server";
import type { MysqlSession } from "../mysqld/connections/session";
import { buildEmptyTransactionsSql, SELECT_GTID_SETS_SQL } from "./sql";

/** Transactions per round trip. Each one waits for its acknowledgement. */
const BATCH_SIZE = 100;
const QUERY_TIMEOUT_MS = 10_000;

/** Works for up to `forMs`, and returns the number of GTIDs that remain. */
export async function injectEmptyTransactions(
  session: MysqlSession,
  gtids: GtidSet,
  forMs: number,
): Promise<number> {
  const until = performance.now() + forMs;
  for (;;) {
    const { executed } = await session.row(SELECT_GTID_SETS_SQL, QUERY_TIMEOUT_MS);
    const left = subtractGtidSet(gtids, parseGtidSet(stripGtidWhitespace(executed)));
    if (left.size === 0 || performance.now() >= until) return countGtids(left);
    await session
      .batch(buildEmptyTransactionsSql(listFirstGtids(left, BATCH_SIZE)), QUERY_TIMEOUT_MS)
      .catch((error: Error) => {
        // Otherwise the session's next write would get one of these GTIDs.
        session.abort(error);
        throw error;
      });
  }
}
