/** The condition and event for volumes that were deleted while in use (deletedVolumes.ts). */
import type { ClusterEvent } from "../../api/kinds/events";
import { names } from "../../api/kinds/names";
import { toleratedLosses } from "../../api/plan/quorum";
import type { Change } from "../run/reconciler";
import { bad, type Facts, type Finding } from "../run/status/facts";

/** Names the volumes in StorageHealthy, and states whether the user must act. */
export function volumesDeleted({ observed, members, cluster }: Facts): readonly Finding[] {
  const deleted = (observed.instances ?? []).filter(({ volumeDeleted }) => volumeDeleted === true);
  const [first] = deleted;
  if (!first) return [];
  const which = deleted.map(({ name }) => names.dataVolume(name)).join(", ");
  const problem =
    deleted.length === 1
      ? `Volume ${which} was deleted while in use and will be lost when its pod stops.`
      : `Volumes ${which} were deleted while in use and will be lost when their pods stop.`;
  const c = cluster.metadata.name;
  // Counts the voters in the spec, because the live count drops briefly during a replacement.
  const voters = members.all.filter(({ kind }) => kind !== "learner").length;
  const isMended = deleted.every(({ kind }) => kind === "learner") || toleratedLosses(voters) > 0;
  const next = isMended
    ? "Each affected instance will be rebuilt in turn on a new volume. Do not stop the cluster or its pods until then."
    : `Do not delete any pod or stop the cluster, because ${c} would lose quorum. Add instances now, so that the data can be cloned to new volumes: kubectl scale mysql ${c} --replicas=3`;
  return [bad("StorageHealthy", "Deleted", `${problem} ${next}`)];
}

/**
 * Emits an event only for a newly deleted volume. Volumes that the controller deleted in order to change the
 * StorageClass are not reported.
 */
export function deletedEvents({ before, after, observed }: Change): ClusterEvent[] {
  const namesIn = (status: Change["before"]): readonly string[] =>
    (status?.members ?? []).flatMap((one) => (one.volumeDeleted === true ? [one.name] : []));
  const known = [...namesIn(before), ...(observed.exchanged ?? [])];
  const condition = after.conditions?.find(({ type }) => type === "StorageHealthy");
  const isNew = namesIn(after).some((name) => !known.includes(name));
  return isNew && condition ? [{ reason: "VolumeDeleted", message: condition.message }] : [];
}
