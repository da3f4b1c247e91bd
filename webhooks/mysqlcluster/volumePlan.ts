import type { VolumeExpansionStep } from "../../api/plan/volumeChanges";
import { INSTANCES_GROUP } from "../../api/kinds/members";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import { formatQuantity } from "../../api/kinds/quantity";
import type { ReplacementVolume, ChangePlanStep } from "../../api/plan/plan";
import { formatCount } from "../../utils/formatCount";
import { formatCloneEstimate } from "../common/cloneEstimate";
import type { ClusterSpecAndStatus } from "./cloneEstimate";

/** Returns one line for each set of volumes with the same size. */
export function describeVolumeExpansions(steps: readonly ChangePlanStep[]): ValidationProblem[] {
  const lines = steps.flatMap((step) => (step.action === "grow" ? [describeExpansion(step)] : []));
  if (lines.length === 0) return [];
  return [
    ...lines,
    createPlanEntry(["spec", "storage"], "irreversible: an expanded volume cannot shrink in place"),
  ];
}

function describeNewVolumes({ storageClass, toBytes }: ReplacementVolume): string {
  const size = toBytes === undefined ? "" : ` of ${formatQuantity(toBytes)}`;
  return storageClass === undefined ? `smaller volumes${size}` : `StorageClass ${storageClass}${size}`;
}

/**
 * Returns one line for each set of instances that get the same kind of volume, with a clone estimate. The
 * primary is rebuilt last, after a switchover.
 */
export function describeVolumeReplacements(
  steps: readonly ChangePlanStep[],
  { after, status }: ClusterSpecAndStatus,
): ValidationProblem[] {
  return steps.flatMap((step) => {
    if (step.action !== "replaceVolume") return [];
    const path = ["spec", "storage", step.storageClass === undefined ? "size" : "storageClass"];
    const cloneCount = step.steps.filter((one) => one.action === "replaceVolume").length;
    const line = `rebuild: ${formatCount(cloneCount, "instance")}, one at a time, on ${describeNewVolumes(step)}`;
    const known = {
      cloneCount,
      volumeSize: after.storage.size,
      config: after.config,
      ...(status && { status }),
    };
    const text = formatCloneEstimate({ ...known, donor: cloneCount > 1 ? "replica" : "primary" });
    return [
      createPlanEntry(path, line),
      ...(text === undefined ? [] : [createPlanEntry(path, `clone: ${text}`)]),
    ];
  });
}

function describeExpansion({
  members,
  group,
  volume,
  fromBytes,
  toBytes,
}: VolumeExpansionStep): ValidationProblem {
  const size = `${formatQuantity(fromBytes)} -> ${formatQuantity(toBytes)}`;
  if (volume !== undefined)
    return createPlanEntry(
      ["spec", "storage", "extra"],
      `expand: volume ${volume} of ${members.join(", ")} ${size}, online`,
    );
  const path = group === INSTANCES_GROUP ? ["spec", "storage", "size"] : ["spec", "readReplicas"];
  return createPlanEntry(path, `expand: ${formatCount(members.length, "volume")} ${size}, online`);
}
