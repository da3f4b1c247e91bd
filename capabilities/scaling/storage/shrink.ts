/**
 * Kubernetes cannot shrink a volume, so the instance gets a new one, as for a StorageClass change (move.ts).
 * That requires an explicit request. A volume can exceed the spec because a user or autoGrow expanded it, so
 * each claim records the size that the spec last requested. The volume is replaced only if the spec now
 * requests less and `porpoise.dev/allow: shrink` is set. Pure.
 */
import { formatQuantity } from "../../../api/kinds/quantity";
import { MAX_USAGE_AFTER_SHRINK } from "../../../api/plan/volumeChanges";
import type { ObservedVolume } from "./volume";

export interface VolumeShrinkInput {
  /** The size that the spec currently requests. */
  readonly sizeBytes: number;
  /** Whether `porpoise.dev/allow: shrink` is set. */
  readonly isAllowed: boolean;
  /** The space that a clone of the data needs, if known. */
  readonly dataBytes: number | undefined;
}

export interface VolumeShrinkPlan {
  readonly toBytes: number;
  /** Set if the volume cannot shrink yet. */
  readonly waitsFor?: string;
}

/** Returns undefined unless the volume should be replaced by a smaller one. */
export function planVolumeShrink(
  volume: ObservedVolume,
  rule: VolumeShrinkInput,
): VolumeShrinkPlan | undefined {
  const { sizeBytes, isAllowed, dataBytes } = rule;
  if (!isAllowed || !isLowered(volume, sizeBytes)) return undefined;
  if (dataBytes === undefined) return { toBytes: sizeBytes, waitsFor: "the primary to report its data size" };
  if (dataBytes <= MAX_USAGE_AFTER_SHRINK * sizeBytes) return { toBytes: sizeBytes };
  const data = formatQuantity(dataBytes);
  return {
    toBytes: sizeBytes,
    waitsFor: `the data (${data}) to fit within ${100 * MAX_USAGE_AFTER_SHRINK}% of the new size (${formatQuantity(sizeBytes)})`,
  };
}

const isLowered = ({ specBytes, capacityBytes }: ObservedVolume, sizeBytes: number): boolean =>
  specBytes !== undefined && specBytes > sizeBytes && capacityBytes > sizeBytes;

/**
 * Returns the size to record on the claim, or undefined to leave it unchanged. A shrinking volume keeps the
 * previous size until it is replaced.
 */
export function getSpecSizeToRecord(
  volume: ObservedVolume,
  rule: Pick<VolumeShrinkInput, "sizeBytes" | "isAllowed">,
): number | undefined {
  const { sizeBytes, isAllowed } = rule;
  if (volume.specBytes === sizeBytes || (isAllowed && isLowered(volume, sizeBytes))) return undefined;
  return sizeBytes;
}
