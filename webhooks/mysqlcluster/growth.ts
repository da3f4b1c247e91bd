/** Describes volume expansion and replacement in the change plan. */
import type { GrowStep } from "../../api/plan/growth";
import { VOTERS } from "../../api/kinds/members";
import { plan, type Problem } from "../../api/kinds/problem";
import { formatQuantity } from "../../api/kinds/quantity";
import type { NextVolume, Step } from "../../api/plan/plan";
import { formatCount } from "../../lib/formatCount";
import { copyText } from "../common/copy";
import type { CopyInput } from "./copy";

/** Returns one line for each set of volumes with the same size. */
export const growthLines = (steps: readonly Step[]): Problem[] =>
  steps.flatMap((step) => (step.do === "grow" ? [growthLine(step)] : []));

function nextVolumes({ storageClass, toBytes }: NextVolume): string {
  const size = toBytes === undefined ? "" : ` of ${formatQuantity(toBytes)}`;
  return storageClass === undefined ? `smaller volumes${size}` : `StorageClass ${storageClass}${size}`;
}

/**
 * Returns one line for each set of instances that get the same kind of volume, with a clone estimate. The
 * primary is rebuilt last, after a switchover.
 */
export function exchangeLines(steps: readonly Step[], { after, status }: CopyInput): Problem[] {
  return steps.flatMap((step) => {
    if (step.do !== "exchange") return [];
    const path = ["spec", "storage", step.storageClass === undefined ? "size" : "storageClass"];
    const copies = step.steps.filter((one) => one.do === "exchange").length;
    const line = `rebuild: ${formatCount(copies, "instance")}, one at a time, on ${nextVolumes(step)}`;
    const known = { copies, size: after.storage.size, config: after.config, ...(status && { status }) };
    const text = copyText({ ...known, donor: copies > 1 ? "replica" : "primary" });
    return [plan(path, line), ...(text === undefined ? [] : [plan(path, `clone: ${text}`)])];
  });
}

function growthLine({ members, group, volume, fromBytes, toBytes }: GrowStep): Problem {
  const size = `${formatQuantity(fromBytes)} -> ${formatQuantity(toBytes)}`;
  if (volume !== undefined)
    return plan(
      ["spec", "storage", "extra"],
      `expand: volume ${volume} of ${members.join(", ")} ${size}, online`,
    );
  const path = group === VOTERS ? ["spec", "storage", "size"] : ["spec", "readReplicas"];
  return plan(path, `expand: ${formatCount(members.length, "volume")} ${size}, online`);
}
