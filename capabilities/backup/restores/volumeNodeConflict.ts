/**
 * Detects, from the scheduler's message, that the store's volume and the data volumes are bound to different
 * nodes, so that no pod can ever mount both. Pure.
 */
import type { ResolvedBackupStore } from "../jobs/stores";
import type { ReconcileContext } from "../../core/run/context";

/**
 * Scheduling failures that waiting cannot fix. Others may be transient, such as insufficient memory, or pod
 * affinity while the member's pod restarts.
 */
const PERMANENT_FAILURE = /PersistentVolume's node affinity|control-plane|node affinity\/selector/;

/** Returns a failure message, or undefined if the pod may still be scheduled. */
export function describeVolumeNodeConflict(
  why: string,
  { oneNode: claim }: Pick<ResolvedBackupStore, "oneNode">,
  { observed }: Pick<ReconcileContext, "observed">,
): string | undefined {
  const [, reasons] = /nodes are available: (.*?)\.(?: |$)/.exec(why) ?? [];
  if (claim === undefined || reasons === undefined || !reasons.includes("PersistentVolume's node affinity"))
    return undefined;
  // "1 Insufficient memory, 2 node(s) didn't match PersistentVolume's node affinity"
  if (!reasons.split(/, (?=\d+ )/).every((one) => PERMANENT_FAILURE.test(one))) return undefined;
  const nodes = (observed.instances ?? []).flatMap(({ name, pod }) =>
    pod?.node === undefined ? [] : [`${name} on ${pod.node}`],
  );
  const where = nodes.length === 0 ? "" : ` (${nodes.join(", ")})`;
  return (
    `The store's volume ${claim} is on a different node from the members' data volumes${where}, so no pod can mount both. ` +
    "Copy the backup to a store that every node can reach, or restore it into a new cluster."
  );
}
