/**
 * Finds out why Kubernetes does not create a member's pod: a quota, a LimitRange, a policy or a webhook. Only
 * the StatefulSet controller sees that error, and it reports it only in events.
 */
import type { ReconcileContext } from "../../core/reconciler/context";
import { listKubeEvents, type StoredKubeEvent } from "../../../lib/kube/events";
import type { StatefulSet } from "../../../lib/kube/objects";
import { describePodCreationRejection, type PersistentApiRejection } from "../../../lib/kube/errors";

/** The StatefulSet controller may not have processed a younger StatefulSet yet. */
const MIN_STATEFULSET_AGE_MS = 2_000;

/** `sets` are the StatefulSets whose pods are missing. The result is keyed by their names. */
export async function readPodRejections(
  { kube, namespace, now }: Pick<ReconcileContext, "kube" | "namespace" | "now">,
  sets: readonly StatefulSet[],
): Promise<ReadonlyMap<string, PersistentApiRejection>> {
  const old = sets.filter(({ metadata }) => {
    return now.getTime() - Date.parse(metadata.creationTimestamp ?? "") >= MIN_STATEFULSET_AGE_MS;
  });
  if (old.length === 0) return new Map();
  const fields = { "involvedObject.kind": "StatefulSet" };
  const events = await listKubeEvents(kube, namespace, fields);
  return new Map(
    old.flatMap(({ metadata: { name, uid } }) => {
      const refusal = findLatestPodRejection(
        events.filter(({ involvedObject }) => involvedObject?.uid === uid),
      );
      return refusal ? [[name, refusal] as const] : [];
    }),
  );
}

/** Returns the error of the latest attempt, or undefined if that attempt created the pod. */
export function findLatestPodRejection(
  events: readonly StoredKubeEvent[],
): PersistentApiRejection | undefined {
  const findLatestTime = (is: (one: StoredKubeEvent) => boolean) =>
    Math.max(0, ...events.filter(is).map(getEventTimeMs));
  // Kubernetes uses the same reason when it creates the pod's volume claim.
  const createdAt = findLatestTime(
    ({ reason, message }) => reason === "SuccessfulCreate" && /^create Pod/.test(message ?? ""),
  );
  const [last] = events
    .filter((one) => one.reason === "FailedCreate" && getEventTimeMs(one) > createdAt)
    .sort((a, b) => getEventTimeMs(b) - getEventTimeMs(a));
  return last?.message === undefined
    ? undefined
    : describePodCreationRejection(last.message.replace(/^.*? failed error: /s, ""));
}

const getEventTimeMs = ({ lastTimestamp, metadata }: StoredKubeEvent): number =>
  Date.parse(lastTimestamp ?? metadata.creationTimestamp ?? "") || 0;
