/** The condition and event for volumes that were deleted while in use (deletedVolumes.ts). */
import type { ClusterEvent } from "../../../api/kinds/events";
import { resourceNames } from "../../../api/kinds/names";
import { countToleratedFailures } from "../../../api/plan/quorum";
import type { ClusterStatusChange } from "../../core/reconciler/reconciler";
import {
  falseCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

/** Names the volumes in StorageHealthy, and states whether the user must act. */
export function buildDeletedVolumeConditions({
  observed,
  members,
  cluster,
}: ClusterStatusContext): readonly ConditionFinding[] {
  const deleted = (observed.instances ?? []).filter(({ volumeDeleted }) => volumeDeleted === true);
  const [first] = deleted;
  if (!first) return [];
  const volumeNames = deleted.map(({ name }) => resourceNames.dataVolume(name)).join(", ");
  const problem =
    deleted.length === 1
      ? `Volume ${volumeNames} was deleted while in use and will be lost when its pod stops.`
      : `Volumes ${volumeNames} were deleted while in use and will be lost when their pods stop.`;
  const { name: clusterName, namespace } = cluster.metadata;
  // Counts the voters in the spec, because the live count drops briefly during a replacement.
  const voters = members.all.filter(({ kind }) => kind !== "learner").length;
  const canRebuild = deleted.every(({ kind }) => kind === "learner") || countToleratedFailures(voters) > 0;
  const remedy = canRebuild
    ? "Each affected instance will be rebuilt in turn on a new volume. Do not stop the cluster or its pods until then."
    : `Do not delete any pod or stop the cluster, because ${clusterName} would lose quorum. Add instances now, so that the data can be cloned to new volumes: kubectl scale mysql ${clusterName} -n ${namespace} --replicas=3`;
  return [falseCondition("StorageHealthy", "Deleted", `${problem} ${remedy}`)];
}

/**
 * Emits an event only for a newly deleted volume. Volumes that the controller deleted in order to change the
 * StorageClass are not reported.
 */
export function buildDeletedVolumeEvents({ before, after, observed }: ClusterStatusChange): ClusterEvent[] {
  const namesIn = (status: ClusterStatusChange["before"]): readonly string[] =>
    (status?.members ?? []).flatMap((one) => (one.volumeDeleted === true ? [one.name] : []));
  const known = [...namesIn(before), ...(observed.replacedVolumes ?? [])];
  const condition = after.conditions?.find(({ type }) => type === "StorageHealthy");
  const isNew = namesIn(after).some((name) => !known.includes(name));
  return isNew && condition ? [{ reason: "VolumeDeleted", message: condition.message }] : [];
}
