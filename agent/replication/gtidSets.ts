/** GTID set arithmetic for the mysqld actions. */
import {
  containsGtid,
  filterGtid,
  formatGtidSet,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidText,
} from "../../api/mysql/gtid";
import type { Sets } from "../mysqld/options";

/** The received set: retrieved ∪ executed. */
export function receivedOf({ retrieved, executed }: Sets): GtidText {
  return formatGtidSet(unionGtid(parseGtidSet(retrieved), parseGtidSet(executed)));
}

export function leftToApply({ retrieved, executed }: Sets): boolean {
  return !containsGtid(parseGtidSet(executed), parseGtidSet(retrieved));
}

/**
 * In `gtid_owned`, each number is followed by "#" and a thread id, and then by the next UUID without a comma.
 */
export function ownedIn(owned: string): GtidText {
  const apart = owned.replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, ",$&");
  return formatGtidSet(parseGtidSet(apart.replace(/#\d+/g, "")));
}

export interface ElectedLeader {
  readonly electedSet: GtidText;
  readonly leaderUuid: string;
  readonly clusterId: string;
  /** The GTIDs of the markers that the leader may write in its term. */
  readonly markers: GtidText;
  readonly term: number;
}

/**
 * Returns the received GTIDs that the leader does not have: those outside its elected set, its own writes,
 * its barrier and its markers (protocol.md, Re-pointing). The leader's UUID is safe to trust because every
 * rewind generates a new one.
 */
export function errantOf(
  received: GtidText,
  { electedSet, leaderUuid, clusterId, markers, term }: ElectedLeader,
): GtidText {
  const beyond = subtractGtid(parseGtidSet(received), parseGtidSet(electedSet));
  const foreign = filterGtid(beyond, (uuid) => uuid !== leaderUuid.toLowerCase());
  return formatGtidSet(subtractGtid(foreign, parseGtidSet(`${clusterId}:${term},${markers}`)));
}
