/**
 * The interfaces through which a topology publishes its state. None of their methods blocks or makes
 * decisions.
 */
import type { LeadershipEpoch } from "./member";

export interface KubernetesEventText {
  readonly type: "Normal" | "Warning";
  /** One of the reasons in api/kinds/events.ts. */
  readonly reason: string;
  readonly message: string;
}

/** Publishes the Services' EndpointSlices, the role label and events. */
export interface TopologyPublisher {
  /**
   * Starts writing the primary's EndpointSlice. This member has opened as the leader of `epoch`, or is about
   * to.
   */
  publishPrimary(epoch: LeadershipEpoch): void;
  /**
   * Tries once to write the primary's EndpointSlice. This member is closed and about to succeed the leader of
   * `epoch`.
   */
  publishBeforeSwitchover(epoch: LeadershipEpoch): void;
  announce(event: KubernetesEventText): void;
  /** Returns how long clients would now wait for the node proxies to apply a change to the Services. */
  getProxyDelayMs(): number;
  /** Called when `ReplicationTopology.member` may have changed. It is cheap if nothing has. */
  onMemberChange(): void;
}

export interface TopologyMetricsRecorder {
  recordMessage(type: string, direction: "in" | "out"): void;
  recordAction(name: string, result: "ok" | "failed", seconds: number): void;
}

/** Moves clients away before planned work. agent/routing/drain/ implements and documents it. No method rejects. */
export interface TopologyClientDrain {
  readonly replica: { beforeStop(): Promise<void> };
  readonly switchover: {
    isRunning(): boolean;
    run(closing?: string): Promise<boolean>;
    beforeStop(closing?: string): Promise<string | undefined>;
  };
}
