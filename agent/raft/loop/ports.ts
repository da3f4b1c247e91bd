/**
 * Interfaces for the runner's dependencies other than mysqld. The rest of the agent implements them, and
 * tests use fakes.
 */
import { createCpuStarvationDetector } from "../../runtime/cpuStarvation";
import type { HandshakeResult } from "../../peers/handshake";
import { readRunQueueMs } from "../../runtime/stalls";
import type {
  DurableRaftState,
  RaftEvent,
  RaftStepInput,
  MemberId,
  RaftMessage,
  RaftState,
  RaftStepResult,
  RaftTerm,
  RaftAnnouncement,
} from "../core/types";
import type { TopologyPublisher } from "../../topology/dependencies";

/** The functions of agent/raft/core. They are injected so that the runner can be tested with a scripted core. */
export interface RaftCorePort {
  step(state: RaftState, event: RaftEvent, input: RaftStepInput): RaftStepResult;
  getNextTimerDeadline(state: RaftState): number | undefined;
}

export interface StateStorePort {
  /** Resolves once the state has been flushed to disk (I3, I4). */
  save(durable: DurableRaftState): Promise<void>;
}

export interface PeerMessagingPort {
  /** Sends a one-way message on a best-effort basis. Never blocks or throws. */
  send(to: MemberId, message: RaftMessage): void;
  /** Like `send`, for a member whose ID is not known yet. */
  sendByName(instance: string, message: RaftMessage): void;
  /** Tries a TCP handshake with the member's agent port. Never rejects. */
  probe(member: MemberId, timeoutMs: number): Promise<HandshakeResult>;
}

export interface RaftPublisherPort extends Omit<TopologyPublisher, "announce"> {
  /** Reports an event to users, in addition to the log line that the runner writes. */
  announce(event: RaftAnnouncement): void;
}

/**
 * The gate that proxies and probes check. It closes as soon as the core requests it, and opens only when a
 * leadership is published.
 */
export interface PrimaryGatePort {
  open(term: RaftTerm): void;
  close(): void;
}

export interface ClockPort {
  /** Returns monotonic time in milliseconds. */
  now(): number;
  /** Returns a random number in [0, 1). */
  random(): number;
  /** Checks whether the process has recently waited a long time for a CPU. */
  isCpuStarved?(now: number): boolean;
  /** Calls `callback` after `ms`. Returns a function that cancels the timer. */
  runAfter(ms: number, callback: () => void): () => void;
}

export const systemClock: ClockPort = {
  now: () => performance.now(),
  random: () => Math.random(),
  isCpuStarved: createCpuStarvationDetector(readRunQueueMs),
  runAfter(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};
