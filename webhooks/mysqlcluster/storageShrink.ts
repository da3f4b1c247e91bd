/**
 * Validates shrinking volumes. Kubernetes cannot shrink a volume, so each instance gets a new one and clones
 * the data onto it. Users opt in with `porpoise.dev/allow: shrink`.
 */
import { VOTERS, votersOf, type GroupName } from "../../api/kinds/members";
import { refuse, type Path, type Problem } from "../../api/kinds/problem";
import { formatQuantity, parseQuantity } from "../../api/kinds/quantity";
import { isAllowed } from "../../api/kinds/waivers";
import { SHRUNK_FILL } from "../../api/plan/growth";
import { toleratedLosses } from "../../api/plan/quorum";
import type { Change } from "./rule";

/** A file system this many times larger than its PVC is assumed to be the node's disk, which others share. */
const FOLDER = 1.2;

export interface Shrinking {
  readonly path: Path;
  /** The change, for example "200Gi -> 100Gi". */
  readonly got: string;
  readonly group: GroupName;
  /** The requested size. */
  readonly bytes: number;
  /** The size of the smallest actual volume, if it differs from the previous spec. */
  readonly least?: number;
}

export function shrinkProblems(
  { next, previous }: Change,
  { path, got, group, bytes, least }: Shrinking,
): Problem[] {
  const size = least === undefined ? "" : ` (their actual size is ${formatQuantity(least)})`;
  if (!isAllowed(next, "shrink")) {
    const remedy =
      "Revert the change, or set annotation porpoise.dev/allow: shrink to rebuild the instances.";
    return [refuse(path, `volumes cannot shrink${size}`, { got, remedy })];
  }
  if (group === VOTERS && toleratedLosses(votersOf(next).length) === 0) {
    const remedy = "Set spec.instances: 3 first, or create a new cluster.";
    return [
      refuse(path, "requires rebuilding instances, but the cluster cannot tolerate an instance being down", {
        got,
        remedy,
      }),
    ];
  }
  const data = dataBytes((previous ?? next).status);
  if (data === undefined || data <= SHRUNK_FILL * bytes) return [];
  const remedy = `Set ${formatQuantity(Math.ceil(data / SHRUNK_FILL / 2 ** 30) * 2 ** 30)} or more.`;
  return [refuse(path, `is too small for ${formatQuantity(data)} of data`, { got, remedy })];
}

/** Returns the used space on the primary's volume, or undefined if it is unknown or the disk is shared. */
function dataBytes(status: Change["next"]["status"]): number | undefined {
  const disk = status?.members?.find(({ name }) => name === status.primary)?.disk;
  const volume = status?.volumes?.find(({ instance }) => instance === status.primary);
  if (disk?.free === undefined || disk.total === undefined || volume === undefined) return undefined;
  const total = parseQuantity(disk.total);
  return total > FOLDER * parseQuantity(volume.has) ? undefined : total - parseQuantity(disk.free);
}
