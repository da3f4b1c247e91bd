/** GTID set arithmetic for the mysqld actions. */
import {
  containsGtidSet,
  filterGtidSet,
  formatGtidSet,
  listFirstGtids,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidText,
} from "../../../api/mysql/gtid";
import type { ReplicaGtidSets } from "../../mysqld/options";

/** The received set: retrieved ∪ executed. */
export function computeReceivedGtids({ retrieved, executed }: ReplicaGtidSets): GtidText {
  return formatGtidSet(unionGtidSets(parseGtidSet(retrieved), parseGtidSet(executed)));
}

export function hasUnappliedTransactions({ retrieved, executed }: ReplicaGtidSets): boolean {
  return !containsGtidSet(parseGtidSet(executed), parseGtidSet(retrieved));
}

export const selectFirstOfEachSource = (gtids: GtidText): GtidText =>
  [...parseGtidSet(gtids)].flatMap((source) => listFirstGtids(new Map([source]), 1)).join(",");

/**
 * In `gtid_owned`, each number is followed by "#" and a thread id, and then by the next UUID without a comma.
 */
export function parseOwnedGtids(owned: string): GtidText {
  const separated = owned.replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, ",$&");
  return formatGtidSet(parseGtidSet(separated.replace(/#\d+/g, "")));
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
export function findErrantGtids(
  received: GtidText,
  { electedSet, leaderUuid, clusterId, markers, term }: ElectedLeader,
): GtidText {
  const beyond = subtractGtidSet(parseGtidSet(received), parseGtidSet(electedSet));
  const foreign = filterGtidSet(beyond, (uuid) => uuid !== leaderUuid.toLowerCase());
  return formatGtidSet(subtractGtidSet(foreign, parseGtidSet(`${clusterId}:${term},${markers}`)));
}
