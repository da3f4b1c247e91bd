/** Decides whether a joining member is cloned or catches up from the binary logs. */
import { countGtids, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import { containsAllGtids } from "./reports";

/** Above this number of transactions, replaying is no faster than cloning. */
const MAX_REPLAY_TRANSACTIONS = 10_000;

export interface GroupDonorGtids {
  readonly has?: GtidText;
  /** The GTIDs that have been purged from the member's binary logs, if known. */
  readonly purged?: GtidText;
}

/** `has` is undefined if the joining member's data is incomplete. */
export function needsCloneToJoin(has: GtidText | undefined, donors: readonly GroupDonorGtids[]): boolean {
  if (has === undefined) return true;
  if (donors.every(({ purged = "" }) => !containsAllGtids(has, purged))) return true;
  return (
    has === "" && donors.some((one) => countGtids(parseGtidSet(one.has ?? "")) > MAX_REPLAY_TRANSACTIONS)
  );
}
