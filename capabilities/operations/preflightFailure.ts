/** Lets an operation that changed the spec notice that the rolling restart refuses to apply the change. */
import { findClusterCondition } from "../core/run/status/facts";
import type { OperationSituation } from "./decision";

/** Returns the failure, without a full stop, if it concerns the current spec and has lasted `minAgeMs`. */
export function findPreflightFailure({ cluster, now }: OperationSituation, minAgeMs = 0): string | undefined {
  const { status, metadata } = cluster;
  const stalled = findClusterCondition(status, "Stalled");
  if (stalled?.reason !== "PreflightFailed" || stalled.observedGeneration !== metadata.generation)
    return undefined;
  if (now.getTime() - Date.parse(stalled.lastTransitionTime) < minAgeMs) return undefined;
  return stalled.message?.replace(/\.$/, "");
}
