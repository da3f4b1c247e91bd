/** What a topology needs of the agent around it to make itself known. Nothing here waits or decides. */
import type { Epoch } from "./member";

/** A Kubernetes event. */
export interface EventText {
  readonly type: "Normal" | "Warning";
  /** A reason of api/kinds/events.ts. */
  readonly reason: string;
  readonly message: string;
}

/** The Services' slices, the role label, events. */
export interface Publications {
  /** This member opened as a leader of `epoch`, or is about to: start writing the primary's slice. */
  publishPrimary(epoch: Epoch): void;
  /** This member is closed, and about to succeed the leader of `epoch`: one try at the primary's slice. */
  publishAhead(epoch: Epoch): void;
  announce(event: EventText): void;
  /** For how long, in ms, clients would now wait until the nodes' proxies apply a change of the Services. */
  busyMs(): number;
  /** `Topology.member` may have changed. Cheap when it has not. */
  follow(): void;
}

/** What the metrics count. */
export interface Traffic {
  message(type: string, direction: "in" | "out"): void;
  /** An order to mysqld has ended. */
  verb(name: string, result: "ok" | "failed", seconds: number): void;
}
