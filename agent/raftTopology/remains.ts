/** Describes what a member could continue with as the sole survivor (protocol.md, Quorum loss). */
import { instanceOfMember } from "../../api/kinds/names";
import { isVoter, logSummaryOf, recoveryRefusal, waitsForLeader } from "../raft";
import type { State } from "../raft/types";
import type { Remains } from "../topology/topology";

/** `now` is monotonic time in milliseconds. */
export function remainsOf(state: State, now: number): Remains {
  const { durable } = state;
  const { lastTerm, received } = logSummaryOf(durable, state.received);
  return {
    obstacle: obstacleOf(state, now),
    waitsForOthers: waitsForLeader(state) && isVoter(state),
    received,
    lastEpoch: lastTerm,
    receivedEpoch: durable.receivedTerm,
  };
}

function obstacleOf(state: State, now: number): string | undefined {
  const { config, memberId } = state.durable;
  const refusal = recoveryRefusal(state, now);
  if (refusal !== undefined || config?.voters.includes(memberId)) return refusal;
  return `${instanceOfMember(memberId)} is not a voter and may be missing transactions; choose a voting instance for the recovery`;
}
