/**
 * Resolves contention for a store volume that only one node can mount. A Job may have to run on the node with
 * a member's data, whereas the archiver can run anywhere. The archiver therefore stops until the Job is
 * scheduled, and then follows it. Pure.
 */
import { LABEL } from "../../../api/kinds/labels";
import type { Pod } from "../../../lib/kube/objects";
import { findScheduledCondition, isSchedulingBlocked } from "../jobs/podBlockers";

/** A Job that is still pending after this long is blocked by something else, so archiving resumes. */
const MAX_YIELD_MS = 300_000;

/**
 * The archiver's store volume, identified by the label of the pods that mount it, and the archiver's node.
 */
export interface ArchiverPlacement {
  readonly claim: string | undefined;
  readonly node?: string | undefined;
  readonly now: Date;
}

/** Returns a pod that needs the store's volume on another node, or undefined if the archiver can stay. */
export function findPodBlockedByArchiver(
  pods: readonly Pod[],
  placement: ArchiverPlacement,
): Pod | undefined {
  return pods.find((pod) => isBlockedByArchiver(pod, placement));
}

function isBlockedByArchiver(pod: Pod, { claim, node, now }: ArchiverPlacement): boolean {
  const { metadata, status } = pod;
  const mountsClaim = claim !== undefined && metadata.labels?.[LABEL.claim] === claim;
  if (!mountsClaim || status?.phase !== "Pending" || !needsAnotherNode(pod, node)) return false;
  const since = findScheduledCondition(pod)?.lastTransitionTime ?? metadata.creationTimestamp;
  return now.getTime() - Date.parse(String(since ?? "")) < MAX_YIELD_MS;
}

/**
 * Returns whether the pod is unschedulable, or is waiting on another node for the volume that is attached to
 * `node`.
 */
const needsAnotherNode = (pod: Pod, node: string | undefined): boolean =>
  isSchedulingBlocked(pod) ||
  (node !== undefined && pod.spec?.nodeName !== undefined && pod.spec.nodeName !== node);

/** Returns, for example, "Job back-00000001". */
export const describePodOwner = ({ metadata: { labels = {}, name } }: Pod): string => {
  const job = labels["batch.kubernetes.io/job-name"];
  return job === undefined ? `pod ${name}` : `Job ${job}`;
};
