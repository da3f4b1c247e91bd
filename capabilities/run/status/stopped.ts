/** The status of a cluster that is stopping, stopped or starting again. */
import { GOOD } from "../../../api/kinds/conditions";
import { isStopped, type Cluster } from "../../cluster/cluster";
import type { Members } from "../../cluster/members/members";
import { conditionIn, type Facts, type Finding } from "./facts";
import { progress } from "./progress";

/** Returns the Reconciling condition, or undefined unless `spec.stopped` is set. */
export function stopping({ cluster, observed }: Facts): Finding | undefined {
  if (!isStopped(cluster)) return undefined;
  const waitsFor = observed.stop?.waitsFor;
  if (waitsFor === undefined)
    return { type: "Reconciling", status: "False", reason: GOOD, message: "The cluster is stopped." };
  const message = `Stopping the cluster: waiting for ${waitsFor}.`.slice(0, 4_000);
  return { type: "Reconciling", status: "True", reason: "Updating", message };
}

/** The Available condition keeps the reason Stopped until a restarted cluster has a primary. */
export function isStarting(cluster: Cluster, members: Members): boolean {
  const before = conditionIn(cluster.status, "Available");
  return !isStopped(cluster) && members.leader === undefined && before?.reason === "Stopped";
}

export const starting = ({ all }: Members): string => `Starting the cluster. ${progress(all)}.`;
