/**
 * Restores individual databases while the cluster keeps serving. A Job loads them alongside the current ones,
 * and the two sets are then swapped. The pre-restore databases remain until the restore is concluded. No
 * member swaps its data directory.
 */
import type { DatabasesConfig } from "../../../api/wire/backups";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { restoreId } from "../../../api/wire/setAside";
import type { ObservedInstance } from "../../cluster/instance";
import { BACKUP_PATHS, COPYING, DEADLINE_SECONDS, engineJob, keySecret, type JobInput } from "../jobs/jobs";
import { ensureJob } from "../jobs/launch";
import { ensureFullStop } from "../jobs/progress";
import { findScratchClass, scratchVolume } from "../jobs/scratch";
import { recordEvent, writeRecord } from "../../records/store";
import type { Context } from "../../run/context";
import { exchangeStep, removeStepJob, seeStep } from "./exchangeJob";
import { close, formerOf, keepWaiting, noteWay, release } from "./follow";
import type { RestoreStore } from "./kind";
import { ensureLogin, loginSecret, removeLogin } from "./login";
import { originOf } from "./origin";
import {
  endPreparation,
  ownerFor,
  prepare,
  restoreConfigOf,
  snapshotOfSource,
  type Beginning,
} from "./prepare";
import { awaitingDatabases, begunDatabases, givenUp, prepared, retrying } from "./record";
import { LOST_MS } from "./swap";

interface Work {
  readonly context: Context;
  readonly store: RestoreStore;
}

export const isOfDatabases = ({ spec }: MySQLRestore): boolean => spec.databases !== undefined;

/** Returns "database shop" or "databases shop, orders". */
const listOf = ({ spec: { databases = [] } }: MySQLRestore): string =>
  `${databases.length === 1 ? "database" : "databases"} ${databases.join(", ")}`;

/** Call this once the restore is validated and its backup is found. */
export async function beginDatabases({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  const written = await writeRecord(store, restore, begunDatabases(restore, context.now));
  const message = `Restoring ${listOf(restore)}${await originOf(context, restore)} alongside the current data. The cluster stays available.`;
  await recordEvent(store, written, "Started", message);
}

/** Advances a started restore by one step. */
export async function carryOnDatabases(work: Work, restore: MySQLRestore): Promise<void> {
  const { phase, restoredTo, swap } = restore.status ?? {};
  if (phase === "AwaitingConclusion") return concludeDatabases(work, restore);
  if (swap?.failure !== undefined) return giveUp(work, restore, swap.failure);
  return restoredTo === undefined ? goOnLoading(work, restore) : takeIntoUse(work, restore);
}

async function goOnLoading({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  const { now } = context;
  const login = await ensureLogin(context, restore);
  if (login !== undefined) return keepWaiting(store, restore, login);
  const way = await prepare(context, restore, beginLoading);
  if (way.is === "waiting") return keepWaiting(store, restore, way.waitsFor);
  if (way.is === "running") return noteWay(store, restore, way);
  await writeRecord(
    store,
    restore,
    way.is === "failed"
      ? givenUp(restore, way.why, now)
      : prepared({ ...restore.status, phase: "Preparing" }, way.restoredTo),
  );
  await endPreparation(context, restore);
}

async function beginLoading(
  context: Context,
  restore: MySQLRestore,
  { source, at }: Beginning,
): Promise<void> {
  const { cluster, settings, kube, observed } = context;
  const { instances = [] } = observed;
  const room = leastRoom(instances);
  const config: DatabasesConfig = {
    ...restoreConfigOf(context, restore, source),
    data: BACKUP_PATHS.scratch,
    login: BACKUP_PATHS.login,
    id: restoreId(restore.metadata.uid ?? ""),
    databases: restore.spec.databases ?? [],
    ...(room && { room }),
  };
  const input: JobInput = {
    ...at,
    owner: ownerFor(restore, cluster),
    command: "databases",
    config,
    store: source.place,
    deadlineSeconds: DEADLINE_SECONDS,
  };
  const [largest] = [...instances].sort((a, b) => usedBytes(b) - usedBytes(a));
  const job = engineJob(input, {
    cluster,
    settings,
    resources: COPYING,
    data: scratchVolume(cluster, largest, await findScratchClass(kube, cluster)),
    dataPath: BACKUP_PATHS.scratch,
    secrets: [...keySecret(cluster), ...loginSecret(restore), ...(await snapshotOfSource(context, source))],
  });
  await ensureJob(kube, job, input);
}

const usedBytes = ({ member }: ObservedInstance): number =>
  (member?.disk?.totalBytes ?? 0) - (member?.disk?.freeBytes ?? 0);

/** The loaded databases replicate to every member, so the least free space is the limit. */
function leastRoom(instances: readonly ObservedInstance[]): DatabasesConfig["room"] {
  const all = instances.flatMap(({ name, member }) =>
    member?.disk === undefined || member.role === "witness"
      ? []
      : [{ instance: name, freeBytes: member.disk.freeBytes }],
  );
  return all.sort((a, b) => a.freeBytes - b.freeBytes)[0];
}

async function takeIntoUse(work: Work, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const way = await exchangeStep(context, restore, "take");
  if (way.is === "under way") return keepWaiting(store, restore, way.waitsFor);
  if (way.is === "failed")
    return void (await writeRecord(store, restore, retrying(restore, way.why, context.now)));
  await taken(work, restore, way.refused);
}

/** Returns the updated restore. */
async function taken(
  { context, store }: Work,
  restore: MySQLRestore,
  refused: readonly string[],
): Promise<MySQLRestore> {
  const { restoredTo = "" } = restore.status ?? {};
  const origin = await originOf(context, restore);
  const about = { databases: listOf(restore), former: formerOf(restore).join(", "), refused, origin };
  // The account goes first, because nothing returns to this step once the phase has changed.
  await removeLogin(context, restore);
  const written = await writeRecord(store, restore, awaitingDatabases(restore, about, context.now));
  const message = `Restored ${about.databases}${origin} as of ${restoredTo}. The pre-restore data is kept until spec.conclude is set.`;
  await recordEvent(store, written, "Succeeded", message);
  await removeStepJob(context, restore, "take");
  return written;
}

async function concludeDatabases({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  const { conclude } = restore.spec;
  if (conclude === undefined) return;
  const way = await exchangeStep(context, restore, conclude);
  if (way.is === "under way") return keepWaiting(store, restore, way.waitsFor);
  if (way.is === "failed")
    return void (await writeRecord(store, restore, retrying(restore, way.why, context.now)));
  await removeLogin(context, restore);
  const refused = way.refused.length === 0 ? "" : ` MySQL could not recreate: ${way.refused.join("; ")}.`;
  const message =
    conclude === "accept"
      ? `Accepted the restore of ${listOf(restore)} and deleted the pre-restore data.`
      : `Reverted ${listOf(restore)} to the pre-restore data.${refused}`;
  await close(store, restore, { phase: conclude === "accept" ? "Accepted" : "Reverted", message });
  await removeStepJob(context, restore, conclude);
}

/** Cleans up before failing, because a killed Job may have left partly loaded databases. */
async function giveUp({ context, store }: Work, restore: MySQLRestore, failure: string): Promise<void> {
  const way = await exchangeStep(context, restore, "giveUp");
  if (way.is !== "done" && !isOverdue(context, restore.status?.swap?.closedTime))
    return keepWaiting(
      store,
      restore,
      way.is === "failed" ? `a retry after this error: ${way.why}` : way.waitsFor,
    );
  await removeLogin(context, restore);
  const left = way.is === "done" ? "" : ` ${leftovers(restore)}`;
  const message = `Failed to restore ${listOf(restore)}: ${ensureFullStop(failure)} The current data is unchanged.${left}`;
  await close(store, restore, { phase: "Failed", message });
  if (way.is === "done") await removeStepJob(context, restore, "giveUp");
}

const leftovers = ({ metadata }: MySQLRestore): string =>
  `Databases named porpoise_restored_${restoreId(metadata.uid ?? "")}_… may remain. Drop them manually.`;

/** Limits the wait for an unavailable cluster. */
const isOverdue = ({ now }: Context, since: string | undefined): boolean =>
  now.getTime() - Date.parse(since ?? "") > LOST_MS;

/**
 * Cleans up after a deleted restore. Databases in use stay in use, and those that were never swapped in are
 * dropped.
 */
export async function tidyUpDatabases(work: Work, restore: MySQLRestore): Promise<void> {
  const { context, store } = work;
  const { phase, startTime } = restore.status ?? {};
  if (phase === "AwaitingConclusion" || startTime === undefined) return letGo(work, restore);
  await endPreparation(context, restore);
  const taking = await seeStep(context, restore, "take");
  if (taking?.is === "done") return letGo(work, await taken(work, restore, taking.refused));
  const isOver = isOverdue(context, restore.metadata.deletionTimestamp);
  if (taking?.is === "under way" && !isOver) return;
  const way = await exchangeStep(context, restore, "giveUp");
  if (way.is !== "done" && !isOver) return;
  if (way.is === "done") await removeStepJob(context, restore, "giveUp");
  else await recordEvent(store, restore, "Failed", leftovers(restore));
  await letGo(work, restore);
}

async function letGo({ context, store }: Work, restore: MySQLRestore): Promise<void> {
  await removeLogin(context, restore);
  await release(store, restore);
}
