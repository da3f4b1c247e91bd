/**
 * Computes a volume's desired size and whether to request it now. A size set by a user or by autoGrow counts
 * as much as the spec's, so no volume is made smaller here. Only a request that the storage has rejected can
 * be lowered, down to the current capacity. Pure.
 */
import { formatQuantity, parseQuantity } from "../../../api/kinds/quantity";
import type { DefaultedMySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { isVolumeOnSharedDisk, getUsedDiskBytes, type ObservedVolume } from "./volume";

const MI = 1024 ** 2;
const GI = 1024 ** 3;

export interface VolumeSizePolicy {
  readonly sizeBytes: number;
  /** Absent if autoGrow is disabled. */
  readonly autoGrow?: { readonly at: number; readonly by: string; readonly maxBytes: number };
}

export function parseVolumeSizePolicy({
  size,
  autoGrow,
}: DefaultedMySQLClusterSpec["storage"]): VolumeSizePolicy {
  const sizeBytes = parseQuantity(size);
  if (autoGrow === undefined || autoGrow.enabled === false) return { sizeBytes };
  const { at = "80%", by = "20%", max } = autoGrow;
  return { sizeBytes, autoGrow: { at: Number.parseInt(at, 10) / 100, by, maxBytes: parseQuantity(max) } };
}

export interface VolumeSizePlan {
  readonly volume: ObservedVolume;
  readonly desiredBytes: number;
  /** The volume is full or nearly full, so it takes priority. */
  readonly isUrgent: boolean;
  /** The claim should request `desiredBytes` now. */
  readonly isDue: boolean;
  /** What the volume is waiting for. Absent if it has its desired size. */
  readonly waitsFor?: string;
  /** The wait needs user action. */
  readonly isStuck?: true;
  /** The command that lifts the limit of a ResourceQuota or StorageClass. */
  readonly unblockCommand?: string;
  /** The volume will be replaced by one of this StorageClass. */
  readonly targetStorageClass?: string;
  /** The spec requests another class. Unlike `targetStorageClass`, this is known before the move is recorded. */
  readonly changesClass?: boolean;
  readonly shrinks?: true;
  /** The volume needs more space but has reached autoGrow.max. */
  readonly isAtMax?: true;
}

/** `dataBytes` is the space needed by a clone that the volume has yet to receive. */
export function planVolumeSize(
  volume: ObservedVolume,
  rule: VolumeSizePolicy,
  dataBytes = 0,
): VolumeSizePlan {
  const { requestedBytes, capacityBytes, expansionRejection } = volume;
  const isGrowing = expansionRejection === undefined && requestedBytes > capacityBytes;
  // Expansions run one at a time, because the free space is unknown until one finishes.
  const neededBytes = isGrowing ? undefined : computeAutoGrowSize(volume, rule.autoGrow, dataBytes);
  const bounded = neededBytes === undefined ? 0 : Math.min(neededBytes, rule.autoGrow?.maxBytes ?? 0);
  const requested = Math.max(rule.sizeBytes, bounded, capacityBytes);
  const desiredBytes = expansionRejection === undefined ? Math.max(requested, requestedBytes) : requested;
  const plan = {
    volume,
    desiredBytes,
    isUrgent: bounded > capacityBytes,
    ...(neededBytes !== undefined && bounded <= capacityBytes && { isAtMax: true as const }),
  };
  if (isGrowing) return { ...plan, isDue: false, ...describeExpansionWait(volume) };
  if (desiredBytes === capacityBytes) return { ...plan, isDue: false };
  // The same size would be rejected again.
  if (desiredBytes === requestedBytes)
    return { ...plan, isDue: false, isStuck: true, waitsFor: describeRejection(volume) };
  return { ...plan, isDue: true };
}

const describeRejection = ({ requestedBytes, expansionRejection = "" }: ObservedVolume): string =>
  `a size that the storage driver accepts. It rejected ${formatQuantity(requestedBytes)}: ${expansionRejection}`;

function describeExpansionWait({
  expansionError,
  waitsForNode,
}: ObservedVolume): Pick<VolumeSizePlan, "waitsFor" | "isStuck"> {
  if (expansionError !== undefined)
    return { waitsFor: `the storage driver to retry the expansion: ${expansionError}`, isStuck: true };
  return {
    waitsFor: waitsForNode ? "the node to expand the file system" : "the storage driver to expand the volume",
  };
}

/**
 * Returns the size that restores enough free space, or undefined if there is enough or the usage is unknown.
 */
function computeAutoGrowSize(
  volume: ObservedVolume,
  auto: VolumeSizePolicy["autoGrow"],
  dataBytes: number,
): number | undefined {
  const { disk, capacityBytes, grownFromBytes = 0 } = volume;
  // A measurement from before the last expansion would trigger another one.
  if (!auto || !disk || isVolumeOnSharedDisk(volume) || disk.totalBytes <= grownFromBytes) return undefined;
  const used = Math.max(getUsedDiskBytes(disk), dataBytes);
  if (used < auto.at * disk.totalBytes) return undefined;
  // One step must be enough however full the volume is, because some providers allow only one expansion every
  // few hours.
  const enough = (used / auto.at / disk.totalBytes) * capacityBytes;
  return roundUpSize(Math.max(capacityBytes + computeIncrement(auto.by, capacityBytes), enough));
}

const computeIncrement = (by: string, hasBytes: number): number =>
  by.endsWith("%") ? (hasBytes * Number.parseInt(by, 10)) / 100 : parseQuantity(by);

/** Rounds up to a size that is readable and that most providers can allocate. */
function roundUpSize(bytes: number): number {
  const unit = bytes >= 10 * GI ? GI : MI;
  return Math.ceil(bytes / unit) * unit;
}
