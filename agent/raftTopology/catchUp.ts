/**
 * `spec.failover.catchUpDelay`: writers are slowed for a voter that is behind. To apply a transaction costs
 * about as much as to write it, so beside a primary at full load it would hardly gain. Pure.
 */
import { instanceOfMember } from "../../api/kinds/names";
import { isAlive } from "../raft/eligibleMembers";
import { otherVoters } from "../raft/state";
import type { State } from "../raft/types";

/** Half of the lag with which a member that has come back is ready. */
const BEHIND_MS = 500;

export interface CatchUp {
  /** That each commit waits. */
  readonly delayMs: number;
  readonly instances: readonly string[];
}

/** Undefined: commits wait for nobody's sake. Not for a voter whose applier stands still: it would not help. */
export function catchUpOf(state: State, now: number, delayMs: number | undefined): CatchUp | undefined {
  const { role, durable } = state;
  if (delayMs === undefined || role.role !== "leader" || role.phase !== "open") return undefined;
  const instances = otherVoters(state)
    .filter((id) => role.peers[id]?.receiving === durable.term && isAlive(state, id, now))
    .filter((id) => role.peers[id]?.health?.serving === true && role.peers[id].health.lagMs > BEHIND_MS)
    .map(instanceOfMember);
  return instances.length === 0 ? undefined : { delayMs, instances };
}
