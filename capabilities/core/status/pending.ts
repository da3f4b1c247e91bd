/** Builds `status.pending`: one line for each incomplete change, with what it is waiting for. */
import { formatQuantity } from "../../../api/kinds/quantity";
import type { ObservedClusterState } from "../reconciler/observed";
import { listMembershipChanges } from "./scaling";

/** The limits in the CRD schema. */
const MAX_LINES = 64;
const MAX_LINE_LENGTH = 512;

const describeVolumeChanges = ({ volumes = [] }: Partial<ObservedClusterState>): string[] =>
  volumes.flatMap(({ instance, desiredBytes, targetStorageClass, waitsFor }) => {
    if (waitsFor === undefined) return [];
    const change =
      targetStorageClass === undefined
        ? `Expanding the volume of ${instance} to ${formatQuantity(desiredBytes)}`
        : `Moving the volume of ${instance} to ${targetStorageClass}`;
    return [`${change}: waiting for ${waitsFor}`];
  });

const describeWait = (change: string, waitsFor: string | undefined): string[] =>
  waitsFor === undefined ? [] : [`${change}: waiting for ${waitsFor}`];

/** Returns undefined if nothing is pending. */
export function listPendingChanges({
  observed,
  members,
}: Parameters<typeof listMembershipChanges>[0]): string[] | undefined {
  const { outdated = [], waitsFor = "its turn" } = observed.rollout ?? {};
  const { resizes = [], replacements = [], monitoring, preferredPrimary } = observed;
  const lines = [
    ...describeWait("Stopping the cluster", observed.stop?.waitsFor),
    ...describeWait("Stopping the cluster on schedule", observed.scheduledStop?.waitsFor),
    ...replacements.map(({ name, message }) => `Replacement of ${name}: ${message}`),
    ...listMembershipChanges({ observed, members }),
    ...describeVolumeChanges(observed),
    ...describeWait("Setting up monitoring", monitoring?.waitsFor),
    ...(preferredPrimary
      ? describeWait(
          `Switching over to preferred primary ${preferredPrimary.target}`,
          preferredPrimary.waitsFor,
        )
      : []),
    ...resizes.map(({ name, waitsFor }) => `Resizing ${name} in place: waiting for ${waitsFor}`),
    // Whatever blocks the next restart blocks all of them.
    ...outdated.map(({ name, reason }) => `Restarting ${name} (${reason}): waiting for ${waitsFor}`),
  ];
  return lines.length === 0
    ? undefined
    : lines.slice(0, MAX_LINES).map((line) => line.slice(0, MAX_LINE_LENGTH));
}
