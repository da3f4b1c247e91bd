/**
 * Monitors a backup's Job until it finishes, and cleans up afterwards. The backup fails as soon as the Job's
 * pod or the source pod is gone, and the next backup chooses its source again.
 */
import type { StoreJobConfig } from "../../../api/wire/backups";
import { clusterLabels } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { clusterNamespaceOf } from "../../../api/kinds/object";
import type { Cluster } from "../../cluster/cluster";
import type { ObservedInstance } from "../../cluster/instance";
import type { Settings } from "../../cluster/settings";
import { recordEvent, writeRecord } from "../../records/store";
import { deadlineMs, jobOf, ownerFor } from "./begin";
import { CLEANING_SECONDS, storeJob, type Job, type JobInput } from "../jobs/jobs";
import type { BackupBook } from "./book";
import { courseOf } from "./course";
import type { Present } from "./exchanged";
import type { BackupStore } from "./kind";
import { ensureCompanions, ensureJob, grantProgress, NotLent, readJob, removeJob } from "../jobs/launch";
import { isNews } from "../jobs/hindrance";
import { lookAtJob, type Look } from "../jobs/look";
import { configOf, findPlace } from "../jobs/places";
import type { GoodResult } from "../jobs/progress";
import { failed, running, succeeded, toRetry, waiting, type FailedWhy } from "./record";
import { storeIn } from "../jobs/source";
import { removeSnapshot } from "./snapshot";
import { errorText } from "../../../api/kinds/errorText";

export interface Follower {
  readonly store: BackupStore;
  readonly book: BackupBook;
  readonly cluster: Cluster;
  readonly settings: Settings;
  /** Absent while the cluster is not being reconciled. The source is then not checked. */
  readonly instances?: readonly ObservedInstance[];
  /** Absent whenever `instances` is. */
  readonly present?: Present;
}

/** `waitsFor` is set when something blocks the Job's pod from starting. */
export type BackupProgress =
  | { readonly is: "under way"; readonly waitsFor?: string }
  | { readonly is: "unbegun" | "ended" };

/** Checks a started backup once and acts on its state. */
export async function follow(follower: Follower, backup: MySQLBackup): Promise<BackupProgress> {
  const { store, cluster, instances, present } = follower;
  const { kube, now } = store;
  const { namespace, name: c } = cluster.metadata;
  const at = { ...jobOf(backup, namespace), labels: clusterLabels(c, "backup") };
  const job = await readJob(kube, at);
  if (!job && backup.status?.phase === "Pending") {
    const isOver = backup.status.snapshot !== undefined && isOverdue(backup, cluster, now);
    return isOver
      ? giveUp(
          follower,
          backup,
          "TimedOut",
          `The backup exceeded its deadline. Last status: ${messageOf(backup.status)}`,
        )
      : UNBEGUN;
  }
  if (!job) return giveUp(follower, backup, "Error", `Backup Job ${at.name} was deleted before it finished.`);
  const { seen, pods } = await lookAtJob<GoodResult>(kube, job, { at, now });
  const isLate = isOverdue(backup, cluster, now);
  const known = { ...(instances && { instances }), ...(present && { present }) };
  const course = courseOf({ backup, cluster, job, seen, isLate, ...known });
  switch (course.do) {
    case "succeed":
      return close(follower, backup, succeeded(backup, course.result, now));
    case "give up":
      return giveUp(follower, backup, course.why, course.message);
    case "begin anew":
      await removeJob(kube, at);
      return { is: "unbegun" };
    case "go on":
      return noteWay(follower, { backup, job, seen, pods });
  }
}

const UNBEGUN = { is: "unbegun" } as const;

const isOverdue = (backup: MySQLBackup, cluster: Cluster, now: Date): boolean =>
  now.getTime() - Date.parse(backup.status?.startTime ?? "") >= deadlineMs(backup, cluster);

interface Seen extends Look<GoodResult> {
  readonly backup: MySQLBackup;
  readonly job: Job;
}

async function noteWay(
  { store, cluster }: Follower,
  { backup, job, seen, pods }: Seen,
): Promise<BackupProgress> {
  const { kube, now } = store;
  const place = await findPlace(kube, storeIn(backup), cluster.metadata.namespace);
  const input = {
    ...jobOf(backup, cluster.metadata.namespace),
    store: "waitsFor" in place ? { place: {} } : place,
  };
  const progress = seen.is === "running" ? seen.progress : undefined;
  if (!progress) await grantProgress(kube, job, { input, pods });
  if (seen.is !== "waiting") {
    await writeRecord(store, backup, running(backup, progress, now));
    return { is: "under way" };
  }
  await noteWait(store, backup, seen);
  await ensureCompanions(kube, job, input).catch((error: unknown) => {
    if (!(error instanceof NotLent)) throw error; // The missing Secret is reported through the pod's events.
  });
  return { is: "under way", ...(seen.isHindered && { waitsFor: seen.why }) };
}

/** Records the wait in the status, and emits an event when the blocker has changed. */
async function noteWait(
  store: BackupStore,
  backup: MySQLBackup,
  { why, isHindered }: Extract<Seen["seen"], { is: "waiting" }>,
): Promise<void> {
  const status = waiting(backup, why, store.now);
  const message = messageOf(status);
  await writeRecord(store, backup, status);
  if (isHindered && isNews(message, messageOf(backup.status)))
    await recordEvent(store, backup, "Refused", message);
}

/** Deletes the Job first, so that an abandoned attempt cannot succeed, and then its partial data. */
async function giveUp(
  follower: Follower,
  backup: MySQLBackup,
  why: FailedWhy,
  message: string,
): Promise<BackupProgress> {
  const { store, cluster } = follower;
  await removeJob(store.kube, jobOf(backup, cluster.metadata.namespace));
  await removeRest(follower, backup);
  if (backup.status?.snapshot !== undefined)
    await removeSnapshot(store.kube, backup, cluster.metadata.namespace);
  const { retries = 0 } = cluster.spec.backup?.job ?? {};
  if (why === "Error" && (backup.status?.failures ?? 0) < retries) {
    const status = toRetry(backup, message, store.now);
    await writeRecord(store, backup, status);
    await recordEvent(store, backup, "Failed", messageOf(status));
    return { is: "ended" };
  }
  return close(follower, backup, failed(backup, { why, message }, store.now));
}

/** Each attempt has its own partial data, so each needs its own cleanup Job. */
const numberOf = ({ status: { failures = 0 } = {} }: MySQLBackup): string =>
  failures === 0 ? "" : String(failures + 1);

/**
 * Deletes uploaded parts, which are useless without a manifest. If the store is unreachable, they remain for
 * a later cleanup.
 */
async function removeRest({ store, cluster, settings }: Follower, backup: MySQLBackup): Promise<void> {
  const { kube, log } = store;
  const { namespace, name: c } = cluster.metadata;
  const path = backup.status?.path;
  const place = await findPlace(kube, storeIn(backup), namespace);
  if (path === undefined || "waitsFor" in place) return;
  const config: StoreJobConfig = { store: configOf(place.place), path };
  const input: JobInput = {
    name: `${jobOf(backup, namespace).name}-rest${numberOf(backup)}`,
    namespace,
    labels: clusterLabels(c, "cleaning"),
    owner: ownerFor(backup, cluster),
    command: "delete",
    config,
    store: place,
    deadlineSeconds: CLEANING_SECONDS,
  };
  await ensureJob(kube, storeJob(input, settings), input).catch((error: unknown) =>
    log?.warn(
      { backup: backup.metadata.name, error: errorText(error) },
      "failed to create the cleanup Job; the partial backup remains in the store",
    ),
  );
}

const messageOf = ({ conditions = [] }: NonNullable<MySQLBackup["status"]> = {}): string =>
  conditions.find(({ type }) => type === "Complete")?.message ?? "";

async function close(
  { store, book, cluster }: Follower,
  backup: MySQLBackup,
  status: NonNullable<MySQLBackup["status"]>,
): Promise<BackupProgress> {
  const written = await writeRecord(store, backup, status);
  book.note(written);
  const isGood = status.phase === "Succeeded";
  await recordEvent(store, backup, isGood ? "Succeeded" : "Failed", messageOf(status));
  await removeJob(store.kube, jobOf(backup, cluster.metadata.namespace));
  return { is: "ended" };
}

/** Fails a backup without cleaning up the store, for example because it never started. */
export async function refuse(
  { store, book }: Pick<Follower, "store" | "book">,
  backup: MySQLBackup,
  why: FailedWhy,
  message: string,
): Promise<void> {
  if (backup.status?.snapshot !== undefined)
    await removeSnapshot(store.kube, backup, clusterNamespaceOf(backup));
  const written = await writeRecord(store, backup, failed(backup, { why, message }, store.now));
  book.note(written);
  await recordEvent(store, backup, "Failed", message);
}
