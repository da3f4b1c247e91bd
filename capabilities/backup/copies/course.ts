/** Decides the next action for a started backup from the state of its Job. Pure. */
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { Cluster } from "../../cluster/cluster";
import type { ObservedInstance } from "../../cluster/instance";
import type { Job } from "../jobs/jobs";
import type { GoodResult } from "../jobs/progress";
import type { SeenJob } from "../jobs/seen";
import { cutOff, type Present } from "./exchanged";
import type { FailedWhy } from "./record";

export interface Sight {
  readonly backup: MySQLBackup;
  readonly cluster: Cluster;
  readonly job: Job;
  readonly seen: SeenJob<GoodResult>;
  readonly isLate: boolean;
  /**
   * Absent while the cluster is not being reconciled. The source is then not checked and the Job is not
   * recreated.
   */
  readonly instances?: readonly ObservedInstance[];
  readonly present?: Present;
}

export type Course =
  | { readonly do: "succeed"; readonly result: GoodResult }
  | { readonly do: "give up"; readonly why: FailedWhy; readonly message: string }
  /** The Job has read nothing yet, so it is recreated from the current state. */
  | { readonly do: "begin anew" }
  | { readonly do: "go on" };

export function courseOf(sight: Sight): Course {
  const { backup, seen, isLate, present } = sight;
  if (seen.is === "done") return { do: "succeed", result: seen.result };
  const cut = cutOff(backup, present);
  if (seen.is === "failed") return giveUp(isLate ? "TimedOut" : "Error", cut ?? seen.why);
  if (isLate) return giveUp("TimedOut", `The backup exceeded its deadline${waitedFor(seen)}.`);
  // The copy may still finish while the data swap is in progress.
  const lost = (present?.exchange?.closed ? undefined : cut) ?? lostSource(sight);
  if (seen.is === "waiting")
    return lost !== undefined || isOutdated(sight) ? { do: "begin anew" } : { do: "go on" };
  return lost === undefined ? { do: "go on" } : giveUp("Error", lost);
}

const giveUp = (why: FailedWhy, message: string): Course => ({ do: "give up", why, message });

const waitedFor = (seen: Sight["seen"]): string =>
  seen.is === "waiting" ? ` while waiting for ${seen.why}` : "";

/** A backup needs its source pod until the data is fully copied. */
function lostSource({ instances, backup, job, seen }: Sight): string | undefined {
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
function isOutdated({ cluster, job, seen, instances }: Sight): boolean {
  if (seen.is !== "waiting" || !seen.isHindered || !instances) return false;
  return job.metadata.annotations?.[ANNOTATION.generation] !== String(cluster.metadata.generation);
}
