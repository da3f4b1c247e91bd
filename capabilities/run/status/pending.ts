/** Builds `status.pending`: one line for each incomplete change, with what it is waiting for. */
import { formatQuantity } from "../../../api/kinds/quantity";
import type { Observed } from "../observed";
import { moves } from "./scaling";

/** The limits in the CRD schema. */
const LINES_MAX = 64;
const LENGTH_MAX = 512;

const ofVolumes = ({ volumes = [] }: Partial<Observed>): string[] =>
  volumes.flatMap(({ instance, wantedBytes, movesTo, waitsFor }) => {
    if (waitsFor === undefined) return [];
    const what = movesTo === undefined ? `grows to ${formatQuantity(wantedBytes)}` : `moves to ${movesTo}`;
    return [`volume of ${instance} ${what}: waits for ${waitsFor}`];
  });

/** Returns undefined if nothing is pending. */
export function pendingOf({ observed, members }: Parameters<typeof moves>[0]): string[] | undefined {
  const { outdated = [], waitsFor = "its turn" } = observed.rollout ?? {};
  const { resizes = [] } = observed;
  const [stop, byClock] = [observed.stop?.waitsFor, observed.hours?.waitsFor];
  const lines = [
    ...(stop === undefined ? [] : [`stop: waits for ${stop}`]),
    ...(byClock === undefined ? [] : [`stops by its hours: waits for ${byClock}`]),
    ...moves({ observed, members }),
    ...ofVolumes(observed),
    ...(observed.monitoring?.waitsFor === undefined
      ? []
      : [`monitoring: waits for ${observed.monitoring.waitsFor}`]),
    ...(observed.preference?.waitsFor === undefined
      ? []
      : [`${observed.preference.to} is to lead again: waits for ${observed.preference.waitsFor}`]),
    ...resizes.map(({ name, waitsFor }) => `${name} gets its CPU and memory in place: waits for ${waitsFor}`),
    // Whatever blocks the next restart blocks all of them.
    ...outdated.map(({ name, why }) => `${name} restarts (${why}): waits for ${waitsFor}`),
  ];
  return lines.length === 0 ? undefined : lines.slice(0, LINES_MAX).map((line) => line.slice(0, LENGTH_MAX));
}
