/** Describes an instance's volume from its claim and its agent's report. Pure. */
import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { PodTemplateGroup } from "../../../api/kinds/members";
import { parseQuantityNanos, parseQuantity } from "../../../api/kinds/quantity";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { TypedKubeObject } from "../../../lib/kube/objects";

export type VolumeClaim = TypedKubeObject<V1PersistentVolumeClaim>;

export interface ObservedVolume {
  /** The claim's name. */
  readonly name: string;
  readonly resourceVersion?: string;
  readonly instance: string;
  readonly group: PodTemplateGroup;
  /** The volume's name in `spec.storage.extra`. Absent for the data volume. */
  readonly extraVolumeName?: string;
  readonly storageClass?: string;
  /** `requestedBytes` is the claim's request, and `capacityBytes` is its capacity. */
  readonly requestedBytes: number;
  readonly capacityBytes: number;
  /** The driver's message if it has permanently rejected the expansion. */
  readonly expansionRejection?: string;
  /** The error of the last expansion attempt, which will be retried. */
  readonly expansionError?: string;
  /** The disk is expanded, but the node has not resized the file system yet. */
  readonly waitsForNode?: true;
  /** The file system's size when the last expansion was requested. */
  readonly grownFromBytes?: number;
  /** The size that the spec last requested, if recorded. */
  readonly specBytes?: number;
  /** The StorageClass that the volume is marked to move to. */
  readonly targetStorageClass?: string;
  /** The disk usage that the member reports. Unknown usage never triggers an action. */
  readonly disk?: MemberStatus["disk"];
}

export interface VolumeOwner {
  readonly instance: string;
  readonly group: PodTemplateGroup;
  readonly extraVolumeName?: string;
  readonly disk?: MemberStatus["disk"];
}

/** Returns undefined for a claim that is unbound or being deleted, because it cannot be resized. */
export function parseVolumeClaim(claim: VolumeClaim, owner: VolumeOwner): ObservedVolume | undefined {
  const { metadata, spec, status } = claim;
  const [requested, capacity] = [spec?.resources?.requests?.["storage"], status?.capacity?.["storage"]];
  if (metadata.deletionTimestamp !== undefined || requested === undefined || capacity === undefined)
    return undefined;
  return {
    name: metadata.name,
    ...owner,
    requestedBytes: parseQuantity(requested),
    capacityBytes: parseQuantity(capacity),
    ...(spec?.storageClassName !== undefined && { storageClass: spec.storageClassName }),
    ...parseClaimMetadata(metadata),
    ...parseExpansionState(claim),
  };
}

function parseClaimMetadata({
  resourceVersion,
  annotations,
}: VolumeClaim["metadata"]): Partial<ObservedVolume> {
  const grownFrom = Number(annotations?.[ANNOTATION.grownFrom] ?? Number.NaN);
  const targetStorageClass = annotations?.[ANNOTATION.movesTo];
  const specBytes = parseSizeAnnotation(annotations?.[ANNOTATION.specSize]);
  return {
    ...(specBytes !== undefined && { specBytes }),
    ...(resourceVersion !== undefined && { resourceVersion }),
    ...(targetStorageClass !== undefined && { targetStorageClass }),
    ...(Number.isFinite(grownFrom) && { grownFromBytes: grownFrom }),
  };
}

/** Returns undefined if the annotation is missing or invalid. */
export function parseSizeAnnotation(text: string | undefined): number | undefined {
  const isSize = text !== undefined && parseQuantityNanos(text) !== undefined;
  return isSize ? parseQuantity(text) : undefined;
}

/** Reads the conditions and states that Kubernetes records for an expansion. */
function parseExpansionState({
  status,
}: VolumeClaim): Pick<ObservedVolume, "expansionRejection" | "expansionError" | "waitsForNode"> {
  const isOn = (wanted: string) =>
    status?.conditions?.find((one) => one.type === wanted && one.status === "True");
  const error = isOn("ControllerResizeError") ?? isOn("NodeResizeError");
  const message = (error?.message ?? "").replace(/\s+/g, " ").slice(0, 200);
  const state = status?.allocatedResourceStatuses?.["storage"] ?? "";
  if (state.endsWith("Infeasible"))
    return { expansionRejection: message === "" ? "the size is not supported" : message };
  if (error) return { expansionError: message === "" ? "the last attempt failed" : message };
  return isOn("FileSystemResizePending") ? { waitsForNode: true } : {};
}

/**
 * A directory on the node's disk (local-path, hostPath) has no size of its own. Its file system is larger
 * than the request, and expanding the claim adds no space.
 */
export function isVolumeOnSharedDisk({ disk, capacityBytes, requestedBytes }: ObservedVolume): boolean {
  return disk !== undefined && disk.totalBytes > 1.2 * Math.max(capacityBytes, requestedBytes);
}

export const getUsedDiskBytes = ({ freeBytes, totalBytes }: NonNullable<ObservedVolume["disk"]>): number =>
  totalBytes - freeBytes;
