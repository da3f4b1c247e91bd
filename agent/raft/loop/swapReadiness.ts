/** Determines whether a member's data directory can be swapped for an in-place restore. */
import { isDetachedFromLeader } from "../core/dataSwap";
import type { RaftState } from "../core/types";
import type { DataSwapReadiness } from "../../topology/topology";

export const getDataSwapReadiness = (state: RaftState): DataSwapReadiness => ({
  blockedReason: findSwapBlocker(state),
  wasLastLeader: state.durable.lastWonTerm === state.durable.term,
});

/** A primary that has stepped down counts until its fence has finished. */
const mayStillAcceptWrites = ({ role, writable, fencing }: RaftState): boolean =>
  role.role === "leader" || writable || fencing;

export const isClosed = (state: RaftState): boolean =>
  state.intent?.stopped === true &&
  !mayStillAcceptWrites(state) &&
  (state.intent.isSwapPending !== true || isDetachedFromLeader(state));

function findSwapBlocker(state: RaftState): string | undefined {
  const { durable, intent, dataless, shuttingDown } = state;
  if (dataless) return "is a witness and has no data";
  if (shuttingDown) return "is shutting down";
  // Unless the cluster is stopped, another member could be elected with the data that is being replaced.
  // There is no other member in a cluster that was just formed on this volume and fails to open.
  const isAlone = durable.config?.voters.length === 1;
  if (intent?.stopped !== true && !isAlone)
    return "has not been notified yet that the cluster is closed to clients";
  return mayStillAcceptWrites(state) ? "has not closed to clients yet" : undefined;
}
