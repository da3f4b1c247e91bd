/** Implements the Raft topology's methods over a test's own state, without the event loop. */
import type { Event, State } from "../../agent/raft/types";
import { closureOf } from "../../agent/raftTopology/closure";
import { memberOf } from "../../agent/raftTopology/member";
import { readersOf } from "../../agent/raftTopology/readers";
import { remainsOf } from "../../agent/raftTopology/remains";
import { successorOf } from "../../agent/raftTopology/successor";
import type { Topology } from "../../agent/topology/topology";

type Answers = Pick<
  Topology,
  "member" | "readers" | "successor" | "transfer" | "closure" | "close" | "recovery"
>;

export interface TopologySample {
  /** Returns the monotonic time in milliseconds. */
  readonly now: () => number;
  /** Receives the events that would be posted to the Raft core. */
  readonly post?: (event: Event) => void;
}

export const topologyOf = (state: () => State, { now, post = () => undefined }: TopologySample): Answers => ({
  member: () => memberOf(state()),
  readers: () => readersOf(state(), now()),
  successor: (to) => successorOf(state(), to, now()),
  transfer: (order) => post({ type: "transfer", ...order }),
  closure: () => closureOf(state()),
  close: () => post({ type: "shutdown" }),
  recovery: {
    remains: () => remainsOf(state(), now()),
    begin: () => post({ type: "recoveryPlanned" }),
    continueAs: (clusterId) => post({ type: "recover", clusterId }),
  },
});
