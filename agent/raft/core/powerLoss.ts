/**
 * Recovers a replica's own data after a power loss (protocol.md, Power loss). The member is marked as needing
 * a clone throughout. Only a successful comparison with a leader's history removes that mark, so every other
 * outcome ends in a clone.
 */
import { getElectedLeaderInfo, resumeClone } from "./cloning";
import { NO_UNACKNOWLEDGED_TAIL } from "./startWithTail";
import {
  announceEvent,
  chainSteps,
  persistState,
  startExclusiveMysqldAction,
  startMysqldAction,
  withoutActions,
} from "./state";
import type { DurableRaftState, HeartbeatMessage, RaftEvent, RaftState, RaftStepResult } from "./types";

/** A power loss never makes data recoverable that had already been given up. */
export function getFlagsAfterPowerLoss(durable: DurableRaftState): Partial<DurableRaftState> {
  const wasUsable = !durable.cloning && durable.errantGtids === "";
  return { abstain: true, cloning: true, ...(wasUsable && { recoverable: true }) };
}

export function recoverOrClone(state: RaftState, heard: HeartbeatMessage): RaftStepResult {
  if (state.durable.recoverable !== true) return resumeClone(state);
  // Until the leader has drained, part of its history is only in its relay log.
  if (!heard.receivable) return withoutActions(state);
  const action = startMysqldAction(state, { name: "recoverData", ...getElectedLeaderInfo(state, heard) });
  return startExclusiveMysqldAction(state, "recovering", action);
}

/** I1: the data is sound but may lack acknowledged commits, so the member abstains until it has a marker. */
export function onDataRecovered(state: RaftState): RaftStepResult {
  if (state.mysqld !== "recovering") return withoutActions(state);
  const running: RaftState = { ...state, mysqld: "running", failures: 0, acknowledging: false };
  // A quorum recovery may have given up the data in the meantime.
  if (state.durable.recoverable !== true) return withoutActions(running);
  return chainSteps(
    persistState(running, { ...NO_UNACKNOWLEDGED_TAIL, cloning: false, recoverable: undefined }),
    (current) => [current, announceEvent({ type: "RecoveredAfterPowerLoss" })],
  );
}

/** mysqld may be running, but it has no receiver. The clone that follows starts or adopts it. */
export function onDataUnrecoverable(
  state: RaftState,
  { reason }: Extract<RaftEvent, { type: "dataUnrecoverable" }>,
): RaftStepResult {
  if (state.mysqld !== "recovering") return withoutActions(state);
  return chainSteps(persistState({ ...state, mysqld: "down" }, { recoverable: undefined }), (current) => [
    current,
    announceEvent({ type: "PowerLossRecoveryFailed", reason }),
  ]);
}
