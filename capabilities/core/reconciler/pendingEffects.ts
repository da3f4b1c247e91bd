/**
 * Detects actions of this controller whose effects are not visible yet. Until they are, the observed state is
 * stale and no member may be disrupted.
 */
import type { ReconcileContext } from "./context";
import { describeDisruptionWait } from "./disruption";
import type { ObservedInstance } from "../cluster/instance";

/**
 * The time for a member to become ready with a new agent bundle, after which the bundle can be sent again.
 */
const AGENT_UPDATE_TIMEOUT_MS = 60_000;

export interface AgentUpdateAttempts {
  /** The hex digest of the controller's agent bundle, if it has one. */
  readonly sha256?: string;
  /** When the bundle was last sent to each pod UID, in Unix ms. */
  readonly sentAtByPod: ReadonlyMap<string, number>;
  /** Unix ms. */
  readonly now: number;
}

/** Returns a `waitsFor` phrase, or undefined if nothing is pending. */
export function describePendingDisruption({
  disruption,
  observed,
  bundle,
  bundleSentAtByPod,
  now,
}: Pick<ReconcileContext, "disruption" | "observed" | "bundle" | "bundleSentAtByPod" | "now">):
  | string
  | undefined {
  const earlier = describeDisruptionWait(disruption);
  if (earlier !== undefined) return earlier;
  const { operation, instances = [] } = observed;
  if (operation?.isSwitchingOver === true)
    return `MySQLOperation ${operation.name} to complete its switchover`;
  if (operation?.pendingDisruption !== undefined) return operation.pendingDisruption;
  return describePendingAgentUpdate(instances, {
    sha256: bundle?.sha256,
    sentAtByPod: bundleSentAtByPod,
    now: now.getTime(),
  });
}

/**
 * Returns a `waitsFor` phrase if a member was sent the bundle and is not ready with it yet. Its agent is
 * briefly unresponsive or about to exit, and the leader may not have noticed.
 */
export function describePendingAgentUpdate(
  instances: readonly ObservedInstance[],
  { sha256, sentAtByPod, now }: AgentUpdateAttempts,
): string | undefined {
  const tried = instances.find(({ pod, member }) => {
    const at = sentAtByPod.get(pod?.uid ?? "");
    if (at === undefined || now - at >= AGENT_UPDATE_TIMEOUT_MS || pod?.terminating !== false) return false;
    if (member?.bundle?.refused !== undefined) return false; // The previous agent keeps running.
    return member?.ready !== true || member.bundle?.sha256 !== sha256;
  });
  return tried && `${tried.name} to start its updated agent`;
}
