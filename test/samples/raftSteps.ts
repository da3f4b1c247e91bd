/** Runs single steps of the Raft core at the samples' time (raft.ts). */
import {
  step,
  type HeartbeatMessage,
  type RaftEvent,
  type RaftMessage,
  type RaftState,
  type RaftStepResult,
} from "../../agent/raft/core";
import { RAFT_STEP_INPUT, sampleHeartbeat, summariseRaftActions } from "./raft";

export const applyEvent = (state: RaftState, event: RaftEvent): RaftStepResult =>
  step(state, event, RAFT_STEP_INPUT);

export const deliverMessage = (state: RaftState, message: RaftMessage): RaftStepResult =>
  applyEvent(state, { type: "message", message });

export const receiveHeartbeat = (state: RaftState, more: Partial<HeartbeatMessage> = {}): RaftStepResult =>
  deliverMessage(state, sampleHeartbeat(more));

/** Returns a short label for each of the step's actions. */
export const summariseStep = ([, actions]: RaftStepResult): string[] => summariseRaftActions(actions);
