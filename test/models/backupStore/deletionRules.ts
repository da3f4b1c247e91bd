/** Checks each automatic deletion against the model, and that a folder has one writer (rules 2 and 4). */
import { DAY_MS, HOUR_MS, isCompleteAndDurable, type Backup, type History, type Presence } from "./model";
import type { KeepPolicy } from "./steps";
import { formatTimestamp, listBackupResources, type Site, type StoreSimulation } from "./world";

/** The status of a backup has whole seconds, and is written just before its Job starts. */
const ROUNDING_MS = 2_000;

/** Examines the MySQLBackups that the controller has deleted or marked as failed since the last call. */
export function checkExpiredBackups(simulation: StoreSimulation, site: Site): void {
  const remaining = simulation.model.backups.filter(
    (one) => one.history.site === site.name && !one.deletedBy,
  );
  const expired: Backup[] = [];
  for (const { metadata, status } of listBackupResources(site)) {
    const backup = remaining.find(({ path }) => path === status?.path);
    if (backup && status?.phase === "Failed")
      simulation.recordViolation(
        "2: an intact snapshot stays usable",
        `${backup.name} was marked as failed.`,
      );
    if (backup && metadata.deletionTimestamp !== undefined) expired.push(backup);
  }
  for (const backup of expired) backup.deletedBy = "controller";
  for (const backup of expired) {
    simulation.tally.backupsExpired += 1;
    simulation.log(`  the controller deletes ${backup.name}`);
    const newer = remaining.filter(({ startMs }) => startMs > backup.startMs);
    const hasSuccessor = newer.some(
      (one) => one.history === backup.history && isCompleteAndDurable(one) && !one.deletedBy,
    );
    if (isCompleteAndDurable(backup) && !hasSuccessor)
      simulation.recordViolation(
        "2: the last backup of a history stays",
        `${backup.name} was the newest complete backup of ${backup.history.name}.`,
      );
    if (!hasExpired(backup, site.schedule.keep, newer, simulation.nowMs + ROUNDING_MS))
      simulation.recordViolation(
        "2: a backup stays until its policy expires it",
        `${backup.name} had not expired by the true time.`,
      );
  }
}

/** `weekly` is only checked to keep the newest backup. */
function hasExpired(backup: Backup, keep: KeepPolicy, newer: readonly Backup[], nowMs: number): boolean {
  if (nowMs - backup.endMs >= (backup.expiresMs ?? Infinity)) return true;
  if (!backup.isScheduled || Object.keys(keep).length === 0) return false;
  const { last = 1, forDays = 0 } = keep;
  return nowMs - backup.startMs >= forDays * DAY_MS && newer.filter((one) => one.isScheduled).length >= last;
}

/** Examines the changes to the store since the last call. `actor` is what made them. */
export function checkStoreChanges(simulation: StoreSimulation, actor: string): void {
  const { store, writerByFolder } = simulation;
  const changes = store.changes.splice(0);
  for (const { site, key, isDeletion } of changes) {
    const [folder = ""] = key.split("/");
    if (!writerByFolder.has(folder)) writerByFolder.set(folder, site);
    if (writerByFolder.get(folder) !== site)
      simulation.recordViolation(
        "4: a folder has one writer",
        `In ${site}, ${actor} ${isDeletion ? "deleted" : "wrote"} ${key}.`,
      );
  }
  const byUser = simulation.model.backups.filter(({ deletedBy }) => deletedBy === "user");
  const deleted = changes
    .filter(({ key, isDeletion }) => isDeletion && !byUser.some(({ path }) => key.startsWith(`${path}/`)))
    .map(({ key }) => key);
  if (deleted.length === 0) return;
  const numbers = new Set(deleted.flatMap((key) => /\/log\/0*(\d+)/.exec(key)?.[1] ?? []));
  simulation.tally.segmentsPruned += numbers.size;
  if (numbers.size > 0) simulation.log(`  the archiver prunes segments ${[...numbers].join(", ")}`);
  const needed = simulation.restore?.objectKeys.find((key) => deleted.includes(key));
  if (needed !== undefined)
    simulation.recordViolation(
      "2: a running restore keeps its objects",
      `The ${simulation.restore?.description} needs ${needed}, which ${actor} deleted.`,
    );
  const wasPresent: Presence = (key) => store.has(key) || deleted.includes(key);
  for (const site of simulation.sites.values()) checkRestorableTimes(simulation, site, wasPresent, actor);
}

function checkRestorableTimes(
  simulation: StoreSimulation,
  site: Site,
  wasPresent: Presence,
  actor: string,
): void {
  const { model, store, nowMs } = simulation;
  const { history: current, archiveKeepDays } = site;
  if (!current || archiveKeepDays === undefined) return;
  // A hole may go unnoticed for an hour. Until then, only what would be deleted without it may be deleted.
  const isJustLost: Presence = (key) => nowMs - (simulation.lostKeys.get(key) ?? -Infinity) <= HOUR_MS;
  const findLostTime = (
    history: History,
    times: readonly number[],
    isEligible?: (one: Backup) => boolean,
  ) => {
    const restorable = (isPresent: Presence) =>
      model.findRestorableTimes(history, (key) => isPresent(key) || isJustLost(key), isEligible);
    const [wasRestorable, isRestorable] = [restorable(wasPresent), restorable(store.has)];
    return times.find((timeMs) => wasRestorable(timeMs) && !isRestorable(timeMs));
  };
  const sinceMs = nowMs - archiveKeepDays * DAY_MS;
  const timelines = model.histories.filter(
    (one) => one.site === site.name && one.clusterId === current.clusterId,
  );
  for (const history of timelines) {
    const times = [sinceMs, ...history.transactions.map(({ committedMs }) => committedMs), nowMs].filter(
      (timeMs) => timeMs >= sinceMs && timeMs < (history.endMs ?? Infinity),
    );
    const archived = times.filter((timeMs) => wasArchiving(simulation, site, history, timeMs));
    const lostMs = findLostTime(history, archived);
    if (lostMs !== undefined)
      simulation.recordViolation(
        "2: the times within archive.keep stay restorable",
        `${formatTimestamp(lostMs)} of ${history.name} was restorable until ${actor} deleted objects.`,
      );
  }
  if (!site.isArchiverDown && findLostTime(current, [nowMs], isCompleteAndDurable) !== undefined)
    simulation.recordViolation(
      "2: the current data stays restorable without snapshots and guests",
      `No durable backup of ${current.name} reaches the present since ${actor} deleted objects.`,
    );
}

/** A backup alone does not show that nothing was committed between its end and a later time. */
function wasArchiving({ model }: StoreSimulation, site: Site, history: History, timeMs: number): boolean {
  const next = history.transactions.find(({ committedMs }) => committedMs > timeMs);
  if (next === undefined) return history !== site.history || !site.isArchiverDown;
  return model.segments.some(({ transactions }) => transactions.includes(next));
}
