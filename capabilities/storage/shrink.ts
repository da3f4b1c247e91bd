/**
 * Kubernetes cannot shrink a volume, so the instance gets a new one, as for a StorageClass change (move.ts).
 * That requires an explicit request. A volume can exceed the spec because a user or autoGrow expanded it, so
 * each claim records the size that the spec last requested. The volume is replaced only if the spec now
 * requests less and `porpoise.dev/allow: shrink` is set. Pure.
 */
import { formatQuantity } from "../../api/kinds/quantity";
import { SHRUNK_FILL } from "../../api/plan/growth";
import type { Volume } from "./volume";

export interface ShrinkRule {
  /** The size that the spec currently requests. */
  readonly sizeBytes: number;
  /** Whether `porpoise.dev/allow: shrink` is set. */
  readonly isAllowed: boolean;
  /** The space that a clone of the data needs, if known. */
  readonly dataBytes: number | undefined;
}

export interface Shrink {
  readonly toBytes: number;
  /** Set if the volume cannot shrink yet. */
  readonly waitsFor?: string;
}

/** Returns undefined unless the volume should be replaced by a smaller one. */
export function shrinkOf(volume: Volume, rule: ShrinkRule): Shrink | undefined {
  const { sizeBytes, isAllowed, dataBytes } = rule;
  if (!isAllowed || !isLowered(volume, sizeBytes)) return undefined;
  if (dataBytes === undefined) return { toBytes: sizeBytes, waitsFor: "the primary to report its data size" };
  if (dataBytes <= SHRUNK_FILL * sizeBytes) return { toBytes: sizeBytes };
  const data = formatQuantity(dataBytes);
  return {
    toBytes: sizeBytes,
    waitsFor: `the data (${data}) to fit within ${100 * SHRUNK_FILL}% of the new size (${formatQuantity(sizeBytes)})`,
  };
}

const isLowered = ({ specBytes, hasBytes }: Volume, sizeBytes: number): boolean =>
  specBytes !== undefined && specBytes > sizeBytes && hasBytes > sizeBytes;

/**
 * Returns the size to record on the claim, or undefined to leave it unchanged. A shrinking volume keeps the
 * previous size until it is replaced.
 */
export function noteFor(
  volume: Volume,
  rule: Pick<ShrinkRule, "sizeBytes" | "isAllowed">,
): number | undefined {
  const { sizeBytes, isAllowed } = rule;
  if (volume.specBytes === sizeBytes || (isAllowed && isLowered(volume, sizeBytes))) return undefined;
  return sizeBytes;
}
