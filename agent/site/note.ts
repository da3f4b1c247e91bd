/** Transactions of the other site that are to count as executed here, and to change nothing. */
import { countGtid, firstGtids, parseGtidSet, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import { clean } from "../mysqld/server";
import type { Session } from "../mysqld/session";
import { emptyTransactions, READ_GTIDS } from "./sql";

/** In one round trip; each waits for its acknowledgement. */
const AT_ONCE = 100;
const LIMIT_MS = 10_000;

/** As many as fit in so long. @returns how many are left */
export async function noteEmpty(session: Session, wanted: GtidSet, forMs: number): Promise<number> {
  const until = performance.now() + forMs;
  for (;;) {
    const { executed } = await session.row(READ_GTIDS, LIMIT_MS);
    const left = subtractGtid(wanted, parseGtidSet(clean(executed)));
    if (left.size === 0 || performance.now() >= until) return countGtid(left);
    await session.batch(emptyTransactions(firstGtids(left, AT_ONCE)), LIMIT_MS).catch((error: Error) => {
      // Or whatever is written next in this session would get one of these GTIDs.
      session.abort(error);
      throw error;
    });
  }
}
