/**
 * Before a data swap, every member detaches from its last leader. That mysqld may return at the same address with
 * other data, which a receiver or a clone would copy into the live data although the swap is not committed.
 */
import { startMysqldAction, withoutActions } from "./state";
import type { RaftState, RaftStepResult } from "./types";

/** Runs when the leader has gone silent, because until then its last commits may need acknowledgements. */
export function detachFromLeader(state: RaftState): RaftStepResult {
  const { role } = state;
  if (role.role === "leader" || state.fencing || isDetachedFromLeader(state)) return withoutActions(state);
  const isRunning = state.mysqld === "running";
  const stop = isRunning ? [startMysqldAction(state, { name: "stopReceiver" })] : [];
  if (role.role !== "follower") return [state, stop];
  if (isRunning && role.followStatus === "requested") return withoutActions(state);
  return [
    { ...state, role: { ...role, followStatus: "no", isConnected: undefined, lastHeartbeat: undefined } },
    stop,
  ];
}

export function isDetachedFromLeader(state: RaftState): boolean {
  const { role } = state;
  if (state.dataless) return true;
  if (role.role === "follower" && role.lastHeartbeat !== undefined) return false;
  // A mysqld that a restarted agent is still adopting counts as acknowledging.
  return state.mysqld === "running" ? state.isReceiverStopped === true : !state.acknowledging;
}
