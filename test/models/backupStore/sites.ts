/** Runs the sites without any help from a user: commits, archiving, schedules, backup Jobs and deletions. */
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { buildBackupObjects } from "./formats";
import { DAY_MS, MINUTE_MS, type Backup, type BackupMethod, type History } from "./model";
import { Archiver, Controller, getFolder } from "./product";
import { buildVolumeSnapshot, findCluster, findSchedule, GUEST_NAMESPACE } from "./resources";
import { checkExpiredBackups, checkStoreChanges } from "./deletionRules";
import { listBackupResources, type Site, type World } from "./world";

/** The archiver's rounds are this far apart at most. Simulating every one of them would take too long. */
const MAX_STRIDE_MS = 4 * DAY_MS;
const BACKUP_DURATION_MS = MINUTE_MS;

export const startController = (world: World, { kube, skewMs }: Pick<Site, "kube" | "skewMs">): Controller =>
  new Controller(
    kube,
    () => new Date(world.nowMs + skewMs.controller),
    () => new Date(world.nowMs),
  );

/** Lets time pass, and stops whenever a schedule is due. `commits` is the number before each stop. */
export async function passTime(world: World, durationMs: number, commits = 1): Promise<void> {
  const endMs = world.nowMs + durationMs;
  while (world.nowMs < endMs) {
    const fromMs = world.nowMs;
    const due = [...world.sites.values()]
      .map(({ kube, skewMs }) => Date.parse(findSchedule(kube).status?.nextRun ?? "") - skewMs.controller)
      .filter((timeMs) => timeMs > fromMs);
    world.nowMs = Math.min(endMs, fromMs + MAX_STRIDE_MS, ...due);
    for (const { history } of world.sites.values())
      for (let count = 1; history && count <= commits; count += 1)
        world.model.commit(history, Math.floor(fromMs + ((world.nowMs - fromMs) * count) / (commits + 1)));
    await runSites(world);
  }
}

/** Runs every site once, and again after a backup. The controller acts before the archiver has seen that. */
export async function runSites(world: World): Promise<void> {
  const sites = [...world.sites.values()];
  for (const site of sites) await runArchiver(world, site);
  for (const site of sites) await runController(world, site);
  const pending = sites.flatMap((site) =>
    listBackupResources(site)
      .filter(({ status }) => status?.phase === undefined)
      .map((backup) => ({ site, backup })),
  );
  for (const { site, backup } of pending) await runBackupJob(world, site, backup);
  for (const site of new Set(pending.map((one) => one.site))) {
    await runController(world, site);
    await runArchiver(world, site);
  }
  world.nowMs += 1_000;
}

async function runArchiver(world: World, site: Site): Promise<void> {
  const { history, archiveKeepDays, kube } = site;
  if (history && archiveKeepDays !== undefined && !site.isArchiverDown) {
    site.archiver ??= new Archiver({
      store: world.store.open(site.name),
      folder: getFolder(findCluster(kube)!),
      keepMs: archiveKeepDays * DAY_MS,
      nowMs: () => world.nowMs,
      podNowMs: () => world.nowMs + site.skewMs.archiver,
      answerPruneRequest: (request) => site.controller.answerPruneRequest(request),
      recordSegment: (segment) => world.model.recordSegment(segment),
    });
    await site.archiver.runRound(history);
    checkStoreChanges(world, "the archiver");
  }
  site.controller.reconcile(site.archiver?.state);
}

async function runController(world: World, site: Site): Promise<void> {
  await site.controller.sweep();
  checkExpiredBackups(world, site);
  // The Job that deletes a backup fails with the store, and is retried.
  if (world.store.fault && "fails" in world.store.fault) return;
  for (const backup of listBackupResources(site))
    if (backup.metadata.deletionTimestamp !== undefined)
      await site.controller.finalise(backup, world.store.open(site.name));
  checkStoreChanges(world, "retention");
}

function getMethod({ spec, status }: MySQLBackup): BackupMethod {
  if (spec.method === "dump") return spec.databases ? "partial dump" : "dump";
  if (spec.method === "snapshot") return "snapshot";
  return status?.base ? "differential" : "full";
}

async function runBackupJob(world: World, site: Site, requested: MySQLBackup): Promise<void> {
  const { history, kube, controller } = site;
  const { name, namespace } = requested.metadata;
  if (site.schedule.suspend && requested.metadata.labels?.[LABEL.schedule] !== undefined)
    world.violate("3: a suspended schedule takes no backup", `It created ${name}.`);
  if (!history) return void kube.objects.delete(`MySQLBackup ${namespace}/${name}`);
  world.nowMs += 1_000;
  const started = controller.startBackup(requested, findCluster(kube)!);
  const backup = storeBackup(world, history, started);
  world.nowMs = backup.endMs + 1_000;
  if (backup.method === "snapshot") await kube.create(buildVolumeSnapshot(name));
  controller.finishBackup(started, backup);
  world.model.backups.push(backup);
  world.tally.backupsTaken += 1;
  world.log(`  ${namespace}/${name} (${backup.method}) backs up ${history.name}`);
  checkStoreChanges(world, "a backup Job");
}

function storeBackup(world: World, history: History, started: MySQLBackup): Backup {
  const { metadata, spec, status } = started;
  const backup = {
    name: metadata.name,
    namespace: metadata.namespace,
    path: status?.path ?? "",
    method: getMethod(started),
    isGuest: metadata.namespace === GUEST_NAMESPACE,
    isScheduled: metadata.labels?.[LABEL.schedule] !== undefined,
    expiresMs: spec.expires === undefined ? undefined : Number.parseInt(spec.expires) * DAY_MS,
    history,
    transactions: [...history.transactions],
    startMs: world.nowMs,
    endMs: world.nowMs + BACKUP_DURATION_MS,
  };
  const objects = buildBackupObjects(backup, status?.base?.path);
  for (const [key, body] of objects) world.store.write(history.site, key, body);
  const base = world.model.backups.find(({ path }) => path === status?.base?.path);
  return { ...backup, keys: [...objects.keys(), ...(base?.keys ?? [])] };
}
