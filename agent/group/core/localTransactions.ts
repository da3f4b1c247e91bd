/**
 * Decides about transactions that a member logged under its own server UUID. That happens only outside a
 * group, because a group gives its own GTID even to a FLUSH on a secondary.
 */
import {
  EMPTY_GTID_SET,
  filterGtidSet,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
  type GtidText,
} from "../../../api/mysql/gtid";
import type { GroupPeerReport } from "./types";

/**
 * Returns the member's transactions that a new group must have. No group has acknowledged a local one, unless
 * it was bootstrapped with it, and then every member with a later transaction has it too.
 */
export const omitLocalGtids = ({ has = "", serverUuid }: GroupPeerReport): GtidText =>
  formatGtidSet(filterGtidSet(parseGtidSet(has), (uuid) => uuid !== serverUuid));

export const omitHarmlessGtids = ({
  has = "",
  harmless = "",
}: Pick<GroupPeerReport, "has" | "harmless">): GtidText =>
  formatGtidSet(subtractGtidSet(parseGtidSet(has), parseGtidSet(harmless)));

/** MySQL admits a member only once the group has all of its GTIDs, so the leader commits these as empty. */
export function findGtidsToAdopt(leaderHas: GtidText, peers: readonly GroupPeerReport[]): GtidSet {
  const all = peers.map(({ harmless = "" }) => parseGtidSet(harmless)).reduce(unionGtidSets, EMPTY_GTID_SET);
  return subtractGtidSet(all, parseGtidSet(leaderHas));
}
