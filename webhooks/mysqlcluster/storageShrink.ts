/**
 * Validates shrinking volumes. Kubernetes cannot shrink a volume, so each instance gets a new one and clones
 * the data onto it. Users opt in with `porpoise.dev/allow: shrink`.
 */
import { INSTANCES_GROUP, listDeclaredVoters, type PodTemplateGroup } from "../../api/kinds/members";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { formatQuantity, parseQuantity } from "../../api/kinds/quantity";
import { hasWaiver } from "../../api/kinds/waivers";
import { MAX_USAGE_AFTER_SHRINK } from "../../api/plan/volumeChanges";
import { countToleratedFailures } from "../../api/plan/quorum";
import type { ClusterAdmissionChange } from "./rule";

/** A file system this many times larger than its PVC is assumed to be the node's disk, which others share. */
const SHARED_DISK_RATIO = 1.2;

export interface VolumeShrinkRequest {
  readonly path: FieldPath;
  /** The change, for example "200Gi -> 100Gi". */
  readonly changeText: string;
  readonly group: PodTemplateGroup;
  readonly requestedBytes: number;
  /** The size of the smallest actual volume, if it differs from the previous spec. */
  readonly minActualBytes?: number;
}

export function validateVolumeShrink(
  { next, previous }: ClusterAdmissionChange,
  { path, changeText, group, requestedBytes, minActualBytes }: VolumeShrinkRequest,
): ValidationProblem[] {
  const size =
    minActualBytes === undefined ? "" : ` (their actual size is ${formatQuantity(minActualBytes)})`;
  if (!hasWaiver(next, "shrink")) {
    const remedy =
      "Revert the change, or set annotation porpoise.dev/allow: shrink to rebuild the instances.";
    return [rejectField(path, `volumes cannot shrink${size}`, { got: changeText, remedy })];
  }
  if (group === INSTANCES_GROUP && countToleratedFailures(listDeclaredVoters(next).length) === 0) {
    const remedy = "Set spec.instances: 3 first, or create a new cluster.";
    return [
      rejectField(
        path,
        "requires rebuilding instances, but the cluster cannot tolerate an instance being down",
        { got: changeText, remedy },
      ),
    ];
  }
  const data = getUsedBytes((previous ?? next).status);
  if (data === undefined || data <= MAX_USAGE_AFTER_SHRINK * requestedBytes) return [];
  const remedy = `Set ${formatQuantity(Math.ceil(data / MAX_USAGE_AFTER_SHRINK / 2 ** 30) * 2 ** 30)} or more.`;
  return [rejectField(path, `is too small for ${formatQuantity(data)} of data`, { got: changeText, remedy })];
}

/** Returns the used space on the primary's volume, or undefined if it is unknown or the disk is shared. */
function getUsedBytes(status: ClusterAdmissionChange["next"]["status"]): number | undefined {
  const disk = status?.members?.find(({ name }) => name === status.primary)?.disk;
  const volume = status?.volumes?.find(({ instance }) => instance === status.primary);
  if (disk?.free === undefined || disk.total === undefined || volume === undefined) return undefined;
  const total = parseQuantity(disk.total);
  return total > SHARED_DISK_RATIO * parseQuantity(volume.has) ? undefined : total - parseQuantity(disk.free);
}
