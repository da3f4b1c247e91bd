/** The plan of one incident: its load, its faults and their timing. */
import type { ClusterFaultName } from "./faults";
import type { BackgroundLoadName } from "./loads";

/** The target's role at the time of the fault. */
export type FaultTargetRole = "leader" | "follower";

/** The event that an incident's second fault waits for. After a timeout, the fault is injected anyway. */
export type SecondFaultTrigger = "at once" | "election" | "drain" | "rewind" | "clone";

export interface PlannedFault {
  readonly fault: ClusterFaultName;
  readonly targetRole: FaultTargetRole;
  /** The delay after the trigger. */
  readonly delayMs: number;
  /** The time until the fault is undone. */
  readonly durationMs: number;
  /** The fault lasts until a newer term has a primary. The incident fails if no failover happens. */
  readonly forcesFailover?: boolean;
  /** Seeds the choice of member within the role, and the fault's own random choices. */
  readonly seed: number;
}

export interface SecondFault extends PlannedFault {
  readonly trigger: SecondFaultTrigger;
}

export interface FaultIncidentPlan {
  readonly number: number;
  /** Seeds the clients' random choices. */
  readonly seed: number;
  readonly load: BackgroundLoadName;
  readonly first: PlannedFault;
  readonly second?: SecondFault;
}
