/** Decides the next action for a started backup from the state of its Job. Pure. */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { Job } from "../jobs/jobs";
import type { SuccessfulJobResult } from "../jobs/progress";
import type { BackupJobState } from "../jobs/jobState";
import { describeDataSwapInterruption, type CurrentClusterIdentity } from "./dataSwap";
import type { BackupFailureReason } from "./status";

export interface BackupJobObservation {
  readonly backup: MySQLBackup;
  readonly cluster: DefaultedCluster;
  readonly job: Job;
  readonly seen: BackupJobState<SuccessfulJobResult>;
  readonly isLate: boolean;
  /**
   * Absent while the cluster is not being reconciled. The source is then not checked and the Job is not
   * recreated.
   */
  readonly instances?: readonly ObservedInstance[];
  readonly present?: CurrentClusterIdentity;
}

export type BackupJobAction =
  | { readonly do: "succeed"; readonly result: SuccessfulJobResult }
  | { readonly do: "give up"; readonly why: BackupFailureReason; readonly message: string }
  /** The Job has read nothing yet, so it is recreated from the current state. */
  | { readonly do: "restart" }
  | { readonly do: "continue" };

export function decideBackupJobAction(observation: BackupJobObservation): BackupJobAction {
  const { backup, seen, isLate, present } = observation;
  if (seen.is === "done") return { do: "succeed", result: seen.result };
  const interruption = describeDataSwapInterruption(backup, present);
  if (seen.is === "failed") return giveUp(isLate ? "TimedOut" : "Error", interruption ?? seen.why);
  if (isLate) return giveUp("TimedOut", `The backup exceeded its deadline${describeWait(seen)}.`);
  // The copy may still finish while the data swap is in progress.
  const lost = (present?.exchange?.closed ? undefined : interruption) ?? describeLostSource(observation);
  if (seen.is === "waiting")
    return lost !== undefined || isOutdated(observation) ? { do: "restart" } : { do: "continue" };
  return lost === undefined ? { do: "continue" } : giveUp("Error", lost);
}

const giveUp = (why: BackupFailureReason, message: string): BackupJobAction => ({
  do: "give up",
  why,
  message,
});

const describeWait = (seen: BackupJobObservation["seen"]): string =>
  seen.is === "waiting" ? ` while waiting for ${seen.why}` : "";

/** A backup needs its source pod until the data is fully copied. */
function describeLostSource({ instances, backup, job, seen }: BackupJobObservation): string | undefined {
  const step = seen.is === "running" ? (seen.progress?.phase ?? "starting") : "starting";
  // A snapshot is taken before its Job is created.
  const isTaken = backup.status?.snapshot !== undefined;
  if (!instances || isTaken || !["starting", "copying"].includes(step)) return undefined;
  const source = backup.status?.source ?? "";
  const pod = instances.find(({ name }) => name === source)?.pod?.uid;
  if (pod === job.metadata.annotations?.[ANNOTATION.source]) return undefined;
  return `The pod of source instance ${source} was deleted during the backup.`;
}

/**
 * Returns whether the pod is blocked and the cluster's spec has changed since the Job was created. The change
 * may be the fix.
 */
function isOutdated({ cluster, job, seen, instances }: BackupJobObservation): boolean {
  if (seen.is !== "waiting" || !seen.isHindered || !instances) return false;
  return job.metadata.annotations?.[ANNOTATION.generation] !== String(cluster.metadata.generation);
}
