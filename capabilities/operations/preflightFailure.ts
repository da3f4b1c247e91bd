/** Lets an operation that changed the spec notice that the rolling restart refuses to apply the change. */
import type { ReconcileContext } from "../core/reconciler/context";
import { checkReplacement } from "../core/restarts/preflight/check";
import { findClusterCondition } from "../core/reconciler/statusFacts";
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

/** Returns the failure only if mysqld rejected the options in the trial pod, which a single instance runs. */
export async function readOptionRejection(
  context: ReconcileContext,
  situation: OperationSituation,
): Promise<string | undefined> {
  if (context.cluster.spec.instances > 1 || findPreflightFailure(situation) === undefined) return undefined;
  const instance = context.members.all.find(({ kind }) => kind === "voter");
  const hold = instance && (await checkReplacement(context, instance));
  return hold?.field === "config" ? hold.problem : undefined;
}
