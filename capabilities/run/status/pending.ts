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
    const change =
      movesTo === undefined
        ? `Expanding the volume of ${instance} to ${formatQuantity(wantedBytes)}`
        : `Moving the volume of ${instance} to ${movesTo}`;
    return [`${change}: waiting for ${waitsFor}`];
  });

/** Returns undefined if nothing is pending. */
export function pendingOf({ observed, members }: Parameters<typeof moves>[0]): string[] | undefined {
  const { outdated = [], waitsFor = "its turn" } = observed.rollout ?? {};
  const { resizes = [] } = observed;
  const [stop, byClock] = [observed.stop?.waitsFor, observed.hours?.waitsFor];
  const lines = [
    ...(stop === undefined ? [] : [`Stopping the cluster: waiting for ${stop}`]),
    ...(byClock === undefined ? [] : [`Stopping the cluster on schedule: waiting for ${byClock}`]),
    ...moves({ observed, members }),
    ...ofVolumes(observed),
    ...(observed.monitoring?.waitsFor === undefined
      ? []
      : [`Setting up monitoring: waiting for ${observed.monitoring.waitsFor}`]),
    ...(observed.preference?.waitsFor === undefined
      ? []
      : [
          `Switching over to preferred primary ${observed.preference.to}: waiting for ${observed.preference.waitsFor}`,
        ]),
    ...resizes.map(({ name, waitsFor }) => `Resizing ${name} in place: waiting for ${waitsFor}`),
    // Whatever blocks the next restart blocks all of them.
    ...outdated.map(({ name, why }) => `Restarting ${name} (${why}): waiting for ${waitsFor}`),
  ];
  return lines.length === 0 ? undefined : lines.slice(0, LINES_MAX).map((line) => line.slice(0, LENGTH_MAX));
}
