/** Builds the status, conditions and events that report volume changes. Pure. */
import type { ClusterEvent } from "../../../api/kinds/events";
import { resourceNames } from "../../../api/kinds/names";
import { canonicaliseQuantity, formatQuantity, parseQuantity } from "../../../api/kinds/quantity";
import type { ClusterStatusChange } from "../../core/reconciler/reconciler";
import type { VolumeState } from "../../core/reconciler/observed";
import {
  findClusterCondition,
  stalledCondition,
  trueCondition,
  type ClusterStatusContext,
  type ConditionFinding,
  type ClusterStatus,
} from "../../core/reconciler/statusFacts";
import { formatRfc3339 } from "../../../lib/kube/time";

type VolumeStatus = NonNullable<ClusterStatus["volumes"]>[number];

/** Online expansion takes seconds to minutes. One that takes longer needs attention. */
const EXPANSION_TIMEOUT_MS = 600_000;

/** Builds status.volumes. Keeps the previous value if the volumes were not observed. */
export function buildVolumeStatuses(facts: ClusterStatusContext): readonly VolumeStatus[] | undefined {
  const { observed, cluster } = facts;
  return observed.volumes?.map((state) => buildVolumeStatus(state, facts)) ?? cluster.status?.volumes;
}

function buildVolumeStatus(state: VolumeState, facts: ClusterStatusContext): VolumeStatus {
  const { name, instance, desiredBytes, capacityBytes, storageClass, waitsFor } = state;
  const size = {
    wanted: canonicaliseQuantity(desiredBytes),
    has: canonicaliseQuantity(capacityBytes),
    ...(storageClass !== undefined && { storageClass }),
  };
  if (waitsFor === undefined) return { name, instance, ...size };
  const since = formatRfc3339(getWaitStart(state, facts));
  return { name, instance, ...size, waitsFor: waitsFor.slice(0, 512), since };
}

/** Returns when the volume started waiting for its current desired size. */
function getWaitStart({ name, desiredBytes }: VolumeState, { cluster, now }: ClusterStatusContext): Date {
  const before = cluster.status?.volumes?.find((one) => one.name === name);
  const isSame = before?.wanted === canonicaliseQuantity(desiredBytes);
  return isSame && before?.since !== undefined ? new Date(before.since) : now;
}

export const needsVolumeReplacement = ({ targetStorageClass, shrinks }: VolumeState): boolean =>
  targetStorageClass !== undefined || shrinks === true;

/** Returns whether the volume will not reach its desired size without user action. */
export function isVolumeExpansionStuck(state: VolumeState, facts: ClusterStatusContext): boolean {
  // A replacement takes as long as all the clones do, and reports its own waits.
  if (state.waitsFor === undefined || needsVolumeReplacement(state)) return false;
  const waitedMs = facts.now.getTime() - getWaitStart(state, facts).getTime();
  return state.isStuck === true || waitedMs >= EXPANSION_TIMEOUT_MS;
}

export function describePendingVolumeChange(state: VolumeState): string {
  const { instance, extraVolumeName, capacityBytes, desiredBytes, targetStorageClass, waitsFor = "" } = state;
  const which = extraVolumeName === undefined ? "the data volume" : `volume ${extraVolumeName}`;
  const sizes = `from ${formatQuantity(capacityBytes)} to ${formatQuantity(desiredBytes)}`;
  const next =
    targetStorageClass === undefined ? "a smaller volume" : `a volume of StorageClass ${targetStorageClass}`;
  const what = needsVolumeReplacement(state)
    ? `Moving ${instance} to ${next}`
    : `Expanding ${which} of ${instance} ${sizes}`;
  return `${what}: waiting for ${waitsFor}.`;
}

/** Builds the Reconciling condition while volumes are being expanded or replaced. */
export function buildVolumeChangeConditions({
  observed,
  initialised,
}: ClusterStatusContext): readonly ConditionFinding[] {
  const { volumes = [], replacedVolumes = [] } = observed;
  const open = volumes.filter(({ waitsFor }) => waitsFor !== undefined);
  if (!initialised || (replacedVolumes.length === 0 && open.every(({ awaitsWindow }) => awaitsWindow)))
    return [];
  const all = volumes.length + replacedVolumes.length;
  const head = `Volumes up to date: ${volumes.length - open.length} of ${all}.`;
  const message = [head, ...open.map(describePendingVolumeChange)].join(" ").slice(0, 4_000);
  return [{ ...trueCondition("Reconciling", message), reason: "Growing" }];
}

/** Builds the Stalled condition while a volume is kept because its replacement would fail. */
export function buildHeldReplacementConditions({
  observed: { volumes = [] },
}: ClusterStatusContext): readonly ConditionFinding[] {
  return volumes.flatMap(({ problem }) =>
    problem === undefined ? [] : [stalledCondition("VolumeUnavailable", problem)],
  );
}

export const buildStorageEvents = (change: ClusterStatusChange): ClusterEvent[] => [
  ...buildStorageHealthEvents(change),
  ...buildExpansionEvents(change.before?.volumes, change.after.volumes),
];

/** Emits an event when data is corrupt, when a volume starts filling up, and when that gets worse. */
function buildStorageHealthEvents({ before, after }: ClusterStatusChange): ClusterEvent[] {
  const previous = findClusterCondition(before, "StorageHealthy");
  const current = findClusterCondition(after, "StorageHealthy");
  if (current?.status !== "False" || current.reason === "Deleted") return [];
  if (current.reason === "Corrupt")
    return previous?.reason === "Corrupt" ? [] : [{ reason: "DataCorrupt", message: current.message }];
  return current.reason === previous?.reason || previous?.reason === "Full"
    ? []
    : [{ reason: "DiskFilling", message: current.message }];
}

/** Compares capacities, so that a manual expansion is reported too. */
function buildExpansionEvents(
  before: readonly VolumeStatus[] = [],
  after: readonly VolumeStatus[] = [],
): ClusterEvent[] {
  return after.flatMap(({ name, instance, has }): ClusterEvent[] => {
    const which =
      name === resourceNames.dataVolume(instance) ? `The volume of ${instance}` : `Volume ${name}`;
    const former = before.find((one) => one.name === name)?.has;
    if (former === undefined || parseQuantity(former) >= parseQuantity(has)) return [];
    return [{ reason: "VolumeGrown", message: `${which} was expanded from ${former} to ${has}.` }];
  });
}
