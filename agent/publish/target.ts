/** Where a member publishes: Kubernetes, or a directory in process tests. */
import type { MemberRole } from "../../api/wire/memberStatus";
import type { PublishedEndpoint } from "../../api/wire/publish";
import type { EventText } from "../topology/surroundings";
import type { SlicePort } from "./conditionalWrite";

export interface PublishTarget {
  /**
   * For how long, in ms, a change of a Service may wait for the nodes' proxies after the one before:
   * kube-proxy's `minSyncPeriod`.
   */
  readonly syncMs: number;
  /** For how long, in ms, clients may still reach the previous leader after a Service has changed. */
  readonly lateMs: number;
  readonly slices: SlicePort;
  /** Its pod's address of the other family; undefined = it has none. @throws while that is not known */
  secondAddress(endpoint: PublishedEndpoint): Promise<string | undefined>;
  /** Of the own pod (storedPod.ts); undefined = not known at once. Never throws. */
  drainGraceMs(): Promise<number | undefined>;
  /** Labels the own pod; "unknown" takes the label away. @throws when it could not. */
  setRole(role: MemberRole): Promise<void>;
  /**
   * `id`, of a-z and 0-9, belongs to this event: recorded again under it, it stays one event. @throws when it
   * could not.
   */
  recordEvent(note: EventText, id: string): Promise<void>;
  close(): void;
}
