/**
 * The interfaces through which a topology publishes its state. None of their methods blocks or makes
 * decisions.
 */
import type { Epoch } from "./member";

export interface EventText {
  readonly type: "Normal" | "Warning";
  /** One of the reasons in api/kinds/events.ts. */
  readonly reason: string;
  readonly message: string;
}

/** Publishes the Services' EndpointSlices, the role label and events. */
export interface Publications {
  /**
   * Starts writing the primary's EndpointSlice. This member has opened as the leader of `epoch`, or is about
   * to.
   */
  publishPrimary(epoch: Epoch): void;
  /**
   * Tries once to write the primary's EndpointSlice. This member is closed and about to succeed the leader of
   * `epoch`.
   */
  publishAhead(epoch: Epoch): void;
  announce(event: EventText): void;
  /** Returns how long clients would now wait for the node proxies to apply a change to the Services. */
  busyMs(): number;
  /** Called when `ReplicationTopology.member` may have changed. It is cheap if nothing has. */
  follow(): void;
}

export interface Traffic {
  message(type: string, direction: "in" | "out"): void;
  /** Records a finished mysqld action. */
  verb(name: string, result: "ok" | "failed", seconds: number): void;
}
