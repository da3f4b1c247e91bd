/** Builds the status, conditions and events that report volume changes. Pure. */
import type { ClusterEvent } from "../../api/kinds/events";
import { names } from "../../api/kinds/names";
import { canonicalQuantity, formatQuantity, parseQuantity } from "../../api/kinds/quantity";
import type { Change } from "../run/reconciler";
import type { VolumeState } from "../run/observed";
import { conditionIn, good, type Facts, type Finding, type Status } from "../run/status/facts";
import { rfc3339 } from "../../kube/time";

type Shown = NonNullable<Status["volumes"]>[number];

/** Online expansion takes seconds to minutes. One that takes longer needs attention. */
const PATIENCE_MS = 600_000;

/** Builds status.volumes. Keeps the previous value if the volumes were not observed. */
export function volumesShown(facts: Facts): readonly Shown[] | undefined {
  const { observed, cluster } = facts;
  return observed.volumes?.map((state) => shownOf(state, facts)) ?? cluster.status?.volumes;
}

function shownOf(state: VolumeState, facts: Facts): Shown {
  const { name, instance, wantedBytes, hasBytes, storageClass, waitsFor } = state;
  const size = {
    wanted: canonicalQuantity(wantedBytes),
    has: canonicalQuantity(hasBytes),
    ...(storageClass !== undefined && { storageClass }),
  };
  if (waitsFor === undefined) return { name, instance, ...size };
  return { name, instance, ...size, waitsFor: waitsFor.slice(0, 512), since: rfc3339(sinceOf(state, facts)) };
}

/** Returns when the volume started waiting for its current desired size. */
function sinceOf({ name, wantedBytes }: VolumeState, { cluster, now }: Facts): Date {
  const before = cluster.status?.volumes?.find((one) => one.name === name);
  const isSame = before?.wanted === canonicalQuantity(wantedBytes);
  return isSame && before?.since !== undefined ? new Date(before.since) : now;
}

export const isReplaced = ({ movesTo, shrinks }: VolumeState): boolean =>
  movesTo !== undefined || shrinks === true;

/** Returns whether the volume will not reach its desired size without user action. */
export function isOverdue(state: VolumeState, facts: Facts): boolean {
  // A replacement takes as long as all the clones do, and reports its own waits.
  if (state.waitsFor === undefined || isReplaced(state)) return false;
  return state.isStuck === true || facts.now.getTime() - sinceOf(state, facts).getTime() >= PATIENCE_MS;
}

/** Describes a volume's pending change and what it is waiting for. */
export function sentenceOf(state: VolumeState): string {
  const { instance, extra, hasBytes, wantedBytes, movesTo, waitsFor = "" } = state;
  const which = extra === undefined ? "the data volume" : `volume ${extra}`;
  const sizes = `from ${formatQuantity(hasBytes)} to ${formatQuantity(wantedBytes)}`;
  const next = movesTo === undefined ? "a smaller volume" : `a volume of StorageClass ${movesTo}`;
  const what = isReplaced(state)
    ? `Moving ${instance} to ${next}`
    : `Expanding ${which} of ${instance} ${sizes}`;
  return `${what}: waiting for ${waitsFor}.`;
}

/** Builds the Reconciling condition while volumes are being expanded or replaced. */
export function growing({ observed, initialised }: Facts): readonly Finding[] {
  const { volumes = [], exchanged = [] } = observed;
  const open = volumes.filter(({ waitsFor }) => waitsFor !== undefined);
  if (!initialised || open.length + exchanged.length === 0) return [];
  const all = volumes.length + exchanged.length;
  const head = `Volumes up to date: ${volumes.length - open.length} of ${all}.`;
  const message = [head, ...open.map(sentenceOf)].join(" ").slice(0, 4_000);
  return [{ ...good("Reconciling", message), reason: "Growing" }];
}

export function growthEvents({ before, after }: Change): ClusterEvent[] {
  return [...fillingEvents({ before, after }), ...grownEvents(before?.volumes, after.volumes)];
}

/** Emits an event when a volume starts filling up, and another when that gets worse. */
function fillingEvents({ before, after }: Pick<Change, "before" | "after">): ClusterEvent[] {
  const [was, is] = [conditionIn(before, "StorageHealthy"), conditionIn(after, "StorageHealthy")];
  if (is?.status !== "False" || is.reason === "Deleted") return [];
  return is.reason === was?.reason || was?.reason === "Full"
    ? []
    : [{ reason: "DiskFilling", message: is.message }];
}

/** Compares capacities, so that a manual expansion is reported too. */
function grownEvents(before: readonly Shown[] = [], after: readonly Shown[] = []): ClusterEvent[] {
  return after.flatMap(({ name, instance, has }): ClusterEvent[] => {
    const which = name === names.dataVolume(instance) ? `The volume of ${instance}` : `Volume ${name}`;
    const former = before.find((one) => one.name === name)?.has;
    if (former === undefined || parseQuantity(former) >= parseQuantity(has)) return [];
    return [{ reason: "VolumeGrown", message: `${which} was expanded from ${former} to ${has}.` }];
  });
}
