/** Reports the progress of a new cluster. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { bad, goesOn, good, said, type Progress } from "./progress";

/** Reasons of the Stalled condition that waiting does not resolve. */
const FAILED: readonly string[] = ["Refused", "RestoreFailed", "InitFailed", "NameTaken", "ForeignVolumes"];

export function clusterProgress({ metadata, status = {} }: MySQLCluster): Progress {
  const { phase = "Pending", ready = "all", conditions = [] } = status;
  const stalled = conditions.find((one) => one.type === "Stalled" && one.status === "True");
  if (stalled && FAILED.includes(stalled.reason)) return bad(stalled.message);
  if (phase === "Ready")
    return good(`Cluster ${metadata.name} is accepting writes (${ready} instances ready)`);
  return goesOn(phase, stalled?.message ?? said(status, "Ready"));
}
