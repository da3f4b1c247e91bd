/** Implements the Raft topology's methods over a test's own state, without the event loop. */
import type { RaftEvent, RaftState } from "../../agent/raft/core/types";
import { getDataSwapReadiness } from "../../agent/raft/loop/swapReadiness";
import { summariseRaftMember } from "../../agent/raft/loop/member";
import { listRaftReaders } from "../../agent/raft/loop/readers";
import { buildSurvivorState } from "../../agent/raft/loop/survivorState";
import { selectRaftSwitchoverTarget } from "../../agent/raft/loop/switchoverTarget";
import type { ReplicationTopology } from "../../agent/topology/topology";

type TopologyMethods = Pick<
  ReplicationTopology,
  | "member"
  | "readers"
  | "selectSwitchoverTarget"
  | "startSwitchover"
  | "getSwapReadiness"
  | "close"
  | "recovery"
>;

export interface FakeRaftTopologyOptions {
  /** Returns the monotonic time in milliseconds. */
  readonly now: () => number;
  /** Receives the events that would be posted to the Raft core. */
  readonly post?: (event: RaftEvent) => void;
}

export const createFakeRaftTopology = (
  state: () => RaftState,
  { now, post = () => undefined }: FakeRaftTopologyOptions,
): TopologyMethods => ({
  member: () => summariseRaftMember(state()),
  readers: () => listRaftReaders(state(), now()),
  selectSwitchoverTarget: (to) => selectRaftSwitchoverTarget(state(), to, now()),
  startSwitchover: (order) => post({ type: "transfer", ...order }),
  getSwapReadiness: () => getDataSwapReadiness(state()),
  close: () => post({ type: "shutdown" }),
  recovery: {
    getSurvivorState: () => buildSurvivorState(state(), now()),
    startDeferredMysqld: () => post({ type: "recoveryPlanned" }),
    becomeSoleMember: (clusterId) => post({ type: "recover", clusterId }),
  },
});
