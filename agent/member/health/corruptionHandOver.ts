/** Moves the primary role away from a member with corrupt data, in any topology. */
import type { ReplicationTopology } from "../../topology/topology";

/** A switchover that did not help, because this member was elected again, is not repeated sooner. */
const MIN_INTERVAL_MS = 60_000;

export interface CorruptionHandOverDependencies {
  /** It never selects a corrupt member, so the role cannot be passed back and forth. */
  readonly topology: Pick<ReplicationTopology, "canCommit" | "selectSwitchoverTarget" | "startSwitchover">;
  /** `spec.failover.auto` */
  readonly isAutomatic: () => boolean;
  /** Monotonic ms. */
  readonly now: () => number;
}

/** Returns a function to call repeatedly while the member's data is corrupt. */
export function createCorruptionHandOver({
  topology,
  isAutomatic,
  now,
}: CorruptionHandOverDependencies): () => void {
  let startedAt = -Infinity;
  return () => {
    if (!isAutomatic() || now() - startedAt < MIN_INTERVAL_MS || !topology.canCommit()) return;
    const target = topology.selectSwitchoverTarget();
    if ("reason" in target) return;
    startedAt = now();
    topology.startSwitchover({ to: target.to, reason: "its data is corrupt" });
  };
}
