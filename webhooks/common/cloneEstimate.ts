import { getCloneBandwidthMibPerS, type CloneDonorRole } from "../../api/mysql/clone";
import { formatApproximateDuration } from "../../api/kinds/duration";
import type { MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import { formatQuantity, parseQuantity } from "../../api/kinds/quantity";

const MIB = 1024 ** 2;

export interface CloneEstimateInput {
  readonly cloneCount: number;
  /** The volume size, as a Kubernetes quantity. */
  readonly volumeSize: number | string;
  readonly status?: MySQLClusterStatus;
  /** The clone donor, which is a replica if one is ready. */
  readonly donor: CloneDonorRole;
  /** `spec.config`, which may set a different bandwidth limit. */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
}

/** Returns an upper bound for the size of the data, or undefined if the primary's disk usage is unknown. */
export function estimateDataBytes(
  volumeSize: number | string,
  status?: MySQLClusterStatus,
): number | undefined {
  const disk = status?.members?.find(({ name }) => name === status.primary)?.disk;
  if (disk?.free === undefined || disk.total === undefined) return undefined;
  const used = parseQuantity(disk.total) - parseQuantity(disk.free);
  // A local volume reports the usage of the whole underlying file system.
  return Math.max(MIB, Math.min(used, parseQuantity(volumeSize)));
}

/**
 * Returns text such as "up to 6Gi each, about 2 min each at 64 MiB/s", or undefined if nothing is cloned or
 * the primary's disk usage is unknown.
 */
export function formatCloneEstimate({
  cloneCount,
  volumeSize,
  status,
  donor,
  config,
}: CloneEstimateInput): string | undefined {
  const bytes = cloneCount === 0 ? undefined : estimateDataBytes(volumeSize, status);
  if (bytes === undefined) return undefined;
  const each = cloneCount === 1 ? "" : " each";
  const speed = getCloneBandwidthMibPerS(donor, config);
  const time =
    speed > 0
      ? `about ${formatApproximateDuration(bytes / MIB / speed)}${each} at ${speed} MiB/s`
      : "as fast as disks and network allow";
  return `up to ${formatQuantity(bytes)}${each}, ${time}`;
}
