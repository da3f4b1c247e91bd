/** Where a member publishes: Kubernetes, or a directory in process tests. */
import type { MemberRole } from "../../../api/wire/memberStatus";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import type { KubernetesEventText } from "../../topology/dependencies";
import type { EndpointSliceStore } from "./conditionalWrite";

export interface EndpointPublishTarget {
  /** How long kube-proxy may delay a Service change that closely follows another (`minSyncPeriod`). */
  readonly proxySyncMs: number;
  /** The agent replaces this at startup with a store that follows its results (http/recoveryCommit.ts). */
  slices: EndpointSliceStore;
  /** Returns the pod's address in the second IP family, if it has one. @throws if that is not known yet. */
  secondAddress(endpoint: PublishedEndpoint): Promise<string | undefined>;
  /** Returns false if the pod is missing. @throws if it cannot be read. */
  isPodReady(pod: string): Promise<boolean>;
  /**
   * Returns this pod's eviction grace period (storedPod.ts), or undefined if it cannot be read quickly. Never
   * throws.
   */
  drainGraceMs(): Promise<number | undefined>;
  /** Like `drainGraceMs`, but for any deletion of the pod. */
  deletionGraceMs(): Promise<number | undefined>;
  /** Sets this pod's role label; "unknown" removes it. @throws on failure. */
  setRole(role: MemberRole): Promise<void>;
  /** `id` (a-z and 0-9) identifies the event, so that a retry does not duplicate it. @throws on failure. */
  recordEvent(event: KubernetesEventText, id: string): Promise<void>;
  close(): void;
}
