/** Arithmetic of GTID sets the verbs need. Pure. */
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

/** Whether the relay log holds something that is not executed yet. */
export function leftToApply({ retrieved, executed }: Sets): boolean {
  return !containsGtid(parseGtidSet(executed), parseGtidSet(retrieved));
}

/** Of `gtid_owned`: each number is followed by that of its session, and that by the next UUID without a comma. */
export function ownedIn(owned: string): GtidText {
  const apart = owned.replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, ",$&");
  return formatGtidSet(parseGtidSet(apart.replace(/#\d+/g, "")));
}

export interface ElectedLeader {
  readonly electedSet: GtidText;
  readonly leaderUuid: string;
  readonly clusterId: string;
  /** GTIDs of the markers it may write in its term. */
  readonly markers: GtidText;
  readonly term: number;
}

/**
 * What a follower received that its leader lacks: not in the set it was elected with, not written by it
 * since, not its barrier, not its markers (protocol.md, Re-pointing). "" = nothing. A leader's UUID is never
 * used twice: every cut gives a new one.
 */
export function errantOf(
  received: GtidText,
  { electedSet, leaderUuid, clusterId, markers, term }: ElectedLeader,
): GtidText {
  const beyond = subtractGtid(parseGtidSet(received), parseGtidSet(electedSet));
  const foreign = filterGtid(beyond, (uuid) => uuid !== leaderUuid.toLowerCase());
  return formatGtidSet(subtractGtid(foreign, parseGtidSet(`${clusterId}:${term},${markers}`)));
}
