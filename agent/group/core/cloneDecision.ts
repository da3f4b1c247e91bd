/** Decides whether a joining member is cloned or catches up from the binary logs. */
import type { GroupMemberReport } from "../../../api/wire/group";
import { countGtids, parseGtidSet, type GtidText } from "../../../api/mysql/gtid";
import { containsAllGtids } from "./reports";
import type { MemberId } from "./types";

/** Above this number of transactions, replaying is no faster than cloning. */
const MAX_REPLAY_TRANSACTIONS = 10_000;

type GroupDonorGtids = Pick<GroupMemberReport, "has" | "purged">;

/** `has` is undefined if the joining member's data is incomplete. */
export function needsCloneToJoin(has: GtidText | undefined, donors: readonly GroupDonorGtids[]): boolean {
  if (has === undefined) return true;
  if (donors.every(({ purged = "" }) => !containsAllGtids(has, purged))) return true;
  return (
    has === "" && donors.some((one) => countGtids(parseGtidSet(one.has ?? "")) > MAX_REPLAY_TRANSACTIONS)
  );
}

/**
 * Returns a member to clone instead of letting MySQL choose, which could pick a corrupt one. Returns undefined
 * if no member is corrupt. If all are, the donor must still be known, because the clone inherits its mark.
 * A rebuild always names its donor: the member then clones outside the group, where its failure cannot cost
 * the majority, and MySQL cannot fall back to the binary logs.
 */
export function selectIntactDonor(
  members: readonly (Pick<GroupMemberReport, "from" | "primary"> & { readonly isCorrupt?: boolean })[],
  { isRebuilt = false } = {},
): MemberId | undefined {
  const intact = members.filter(({ isCorrupt }) => isCorrupt !== true);
  if (intact.length === members.length && !isRebuilt) return undefined;
  const donors = intact.length > 0 ? intact : members;
  return (donors.find(({ from, primary }) => from !== primary) ?? donors[0])?.from;
}
