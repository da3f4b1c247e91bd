/** Decides the next action for a started backup from the state of its Job. Pure. */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { isStopRequested, type DefaultedCluster } from "../../core/cluster/cluster";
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
  readonly jobState: BackupJobState<SuccessfulJobResult>;
  readonly isPastDeadline: boolean;
  /**
   * Absent while the cluster is not being reconciled. The source is then not checked and the Job is not
   * recreated.
   */
  readonly instances?: readonly ObservedInstance[];
  readonly currentIdentity?: CurrentClusterIdentity;
}

export type BackupJobAction =
  | { readonly kind: "succeed"; readonly result: SuccessfulJobResult }
  | { readonly kind: "fail"; readonly reason: BackupFailureReason; readonly message: string }
  /** The Job has read nothing yet, so it is recreated from the current state. */
  | { readonly kind: "restart" }
  | { readonly kind: "continue" };

export function decideBackupJobAction(observation: BackupJobObservation): BackupJobAction {
  const { backup, jobState, isPastDeadline, currentIdentity } = observation;
  if (jobState.kind === "done") return { kind: "succeed", result: jobState.result };
  const interruption = describeDataSwapInterruption(backup, currentIdentity);
  if (jobState.kind === "failed")
    return giveUp(isPastDeadline ? "TimedOut" : "Error", interruption ?? jobState.cause);
  if (isPastDeadline) return giveUp("TimedOut", `The backup exceeded its deadline${describeWait(jobState)}.`);
  const lost =
    (mayFinishDuringSwap(observation) ? undefined : interruption) ?? describeLostSource(observation);
  if (jobState.kind === "waiting")
    return lost !== undefined || isOutdated(observation) ? { kind: "restart" } : { kind: "continue" };
  return lost === undefined ? { kind: "continue" } : giveUp("Error", lost);
}

/** Until the commit, every member except the restoring one still has the cluster's data. */
function mayFinishDuringSwap({ backup, currentIdentity }: BackupJobObservation): boolean {
  const { isSwapping = false, clusterId, preRestoreDataOn } = currentIdentity?.inPlaceRestore ?? {};
  return isSwapping && clusterId !== currentIdentity?.clusterId && backup.status?.source !== preRestoreDataOn;
}

const giveUp = (reason: BackupFailureReason, message: string): BackupJobAction => ({
  kind: "fail",
  reason,
  message,
});

const describeWait = (jobState: BackupJobObservation["jobState"]): string =>
  jobState.kind === "waiting" ? ` while waiting for ${jobState.cause}` : "";

/** A backup needs its source pod until the data is fully copied. A snapshot is taken before its Job is created. */
export function needsSource({
  backup: { status },
  jobState,
}: Pick<BackupJobObservation, "backup" | "jobState">): boolean {
  const step = jobState.kind === "running" ? jobState.progress?.phase : status?.progress?.step;
  return status?.snapshot === undefined && ["starting", "copying"].includes(step ?? "starting");
}

/** Whether other work on the cluster may have caused the failure, so that another attempt is likely to succeed. */
export function wasBackupInterrupted(observation: BackupJobObservation): boolean {
  const { backup, cluster, instances, currentIdentity } = observation;
  if (describeDataSwapInterruption(backup, currentIdentity)) return true;
  if (!needsSource(observation)) return false;
  if (isStopRequested(cluster) || describeLostSource(observation)) return true;
  const source = instances?.find(({ name }) => name === backup.status?.source);
  return source !== undefined && (source.pod?.terminating === true || source.member?.mysqld !== "running");
}

function describeLostSource(observation: BackupJobObservation): string | undefined {
  const { instances, backup, job } = observation;
  if (!instances || !needsSource(observation)) return undefined;
  const source = backup.status?.source ?? "";
  const pod = instances.find(({ name }) => name === source)?.pod?.uid;
  if (pod === job.metadata.annotations?.[ANNOTATION.source]) return undefined;
  return `The pod of source instance ${source} was deleted during the backup.`;
}

/**
 * Returns whether the pod is blocked and the cluster's spec has changed since the Job was created. The change
 * may be the fix.
 */
function isOutdated({ cluster, job, jobState, instances }: BackupJobObservation): boolean {
  if (jobState.kind !== "waiting" || !jobState.isBlocked || !instances) return false;
  return job.metadata.annotations?.[ANNOTATION.generation] !== String(cluster.metadata.generation);
}
