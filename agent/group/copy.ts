/** Decides whether a joining member is cloned or catches up from the binary logs. */
import { countGtid, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import { contains } from "./accounts";

/** Above this number of transactions, replaying is no faster than cloning. */
const REPLAY_MAX = 10_000;

export interface Inside {
  readonly has?: GtidText;
  /** The GTIDs that have been purged from the member's binary logs, if known. */
  readonly purged?: GtidText;
}

/** `has` is undefined if the joining member's data is incomplete. */
export function takesCopy(has: GtidText | undefined, inside: readonly Inside[]): boolean {
  if (has === undefined) return true;
  if (inside.every(({ purged = "" }) => !contains(has, purged))) return true;
  return has === "" && inside.some((one) => countGtid(parseGtidSet(one.has ?? "")) > REPLAY_MAX);
}
