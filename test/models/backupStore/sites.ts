/** Runs the sites without any help from a user: commits, archiving, schedules, backup Jobs and deletions. */
import { LABEL } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { buildBackupObjects } from "./formats";
import { DAY_MS, MINUTE_MS, type Backup, type BackupMethod, type History } from "./model";
import { Archiver, Controller, getFolder } from "./product";
import { buildVolumeSnapshot, findCluster, findSchedule, GUEST_NAMESPACE } from "./resources";
import { checkExpiredBackups, checkStoreChanges } from "./deletionRules";
import { listBackupResources, type Site, type StoreSimulation } from "./world";

/** The archiver's rounds are this far apart at most. Simulating every one of them would take too long. */
const MAX_STRIDE_MS = 4 * DAY_MS;
const BACKUP_DURATION_MS = MINUTE_MS;

export const startController = (
  simulation: StoreSimulation,
  { kube, skewMs }: Pick<Site, "kube" | "skewMs">,
): Controller =>
  new Controller(
    kube,
    () => new Date(simulation.nowMs + skewMs.controller),
    () => new Date(simulation.nowMs),
  );

/** Lets time pass, and stops whenever a schedule is due. `commits` is the number before each stop. */
export async function passTime(simulation: StoreSimulation, durationMs: number, commits = 1): Promise<void> {
  const endMs = simulation.nowMs + durationMs;
  while (simulation.nowMs < endMs) {
    const fromMs = simulation.nowMs;
    const due = [...simulation.sites.values()]
      .map(({ kube, skewMs }) => Date.parse(findSchedule(kube).status?.nextRun ?? "") - skewMs.controller)
      .filter((timeMs) => timeMs > fromMs);
    simulation.nowMs = Math.min(endMs, fromMs + MAX_STRIDE_MS, ...due);
    for (const { history } of simulation.sites.values())
      for (let count = 1; history && count <= commits; count += 1)
        simulation.model.commit(
          history,
          Math.floor(fromMs + ((simulation.nowMs - fromMs) * count) / (commits + 1)),
        );
    await runSites(simulation);
  }
}

/** Runs every site once, and again after a backup. The controller acts before the archiver has seen that. */
export async function runSites(simulation: StoreSimulation): Promise<void> {
  const sites = [...simulation.sites.values()];
  for (const site of sites) await runArchiver(simulation, site);
  for (const site of sites) await runController(simulation, site);
  const pending = sites.flatMap((site) =>
    listBackupResources(site)
      .filter(({ status }) => status?.phase === undefined)
      .map((backup) => ({ site, backup })),
  );
  for (const { site, backup } of pending) await runBackupJob(simulation, site, backup);
  for (const site of new Set(pending.map((one) => one.site))) {
    await runController(simulation, site);
    await runArchiver(simulation, site);
  }
  simulation.nowMs += 1_000;
}

async function runArchiver(simulation: StoreSimulation, site: Site): Promise<void> {
  const { history, archiveKeepDays, kube } = site;
  if (history && archiveKeepDays !== undefined && !site.isArchiverDown) {
    site.archiver ??= new Archiver({
      store: simulation.store.open(site.name),
      folder: getFolder(findCluster(kube)!),
      keepMs: archiveKeepDays * DAY_MS,
      nowMs: () => simulation.nowMs,
      podNowMs: () => simulation.nowMs + site.skewMs.archiver,
      answerPruneRequest: (request) => site.controller.answerPruneRequest(request),
      recordSegment: (segment) => simulation.model.recordSegment(segment),
    });
    await site.archiver.runRound(history);
    checkStoreChanges(simulation, "the archiver");
  }
  site.controller.reconcile(site.archiver?.state);
}

async function runController(simulation: StoreSimulation, site: Site): Promise<void> {
  await site.controller.sweep();
  checkExpiredBackups(simulation, site);
  // The Job that deletes a backup fails with the store, and is retried.
  if (simulation.store.fault && "fails" in simulation.store.fault) return;
  for (const backup of listBackupResources(site))
    if (backup.metadata.deletionTimestamp !== undefined)
      await site.controller.finalise(backup, simulation.store.open(site.name));
  checkStoreChanges(simulation, "retention");
}

function getMethod({ spec, status }: MySQLBackup): BackupMethod {
  if (spec.method === "dump") return spec.databases ? "partial dump" : "dump";
  if (spec.method === "snapshot") return "snapshot";
  return status?.base ? "differential" : "full";
}

async function runBackupJob(simulation: StoreSimulation, site: Site, requested: MySQLBackup): Promise<void> {
  const { history, kube, controller } = site;
  const { name, namespace } = requested.metadata;
  if (site.schedule.suspend && requested.metadata.labels?.[LABEL.schedule] !== undefined)
    simulation.recordViolation("3: a suspended schedule takes no backup", `It created ${name}.`);
  if (!history) return void kube.objects.delete(`MySQLBackup ${namespace}/${name}`);
  simulation.nowMs += 1_000;
  const started = controller.startBackup(requested, findCluster(kube)!);
  const backup = storeBackup(simulation, history, started);
  simulation.nowMs = backup.endMs + 1_000;
  if (backup.method === "snapshot") await kube.create(buildVolumeSnapshot(name));
  controller.finishBackup(started, backup);
  simulation.model.backups.push(backup);
  simulation.tally.backupsTaken += 1;
  simulation.log(`  ${namespace}/${name} (${backup.method}) backs up ${history.name}`);
  checkStoreChanges(simulation, "a backup Job");
}

function storeBackup(simulation: StoreSimulation, history: History, started: MySQLBackup): Backup {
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
    startMs: simulation.nowMs,
    endMs: simulation.nowMs + BACKUP_DURATION_MS,
  };
  const objects = buildBackupObjects(backup, status?.base?.path);
  for (const [key, body] of objects) simulation.store.write(history.site, key, body);
  const base = simulation.model.backups.find(({ path }) => path === status?.base?.path);
  return { ...backup, objectKeys: [...objects.keys(), ...(base?.objectKeys ?? [])] };
}
