/** Carries out each step. Every step ends with the sites running, so that the product can react to it. */
import { toObjectRef } from "../../../lib/kube/objects";
import { ApiServer } from "./apiServer";
import { formatTime } from "./formats";
import { DAY_MS, HOUR_MS, MINUTE_MS, type SiteName, type Transaction } from "./model";
import { planPluginRestore } from "./product";
import * as resources from "./resources";
import { executePlan, pick } from "./restoreRules";
import { passTime, runSites, startController } from "./sites";
import { INITIAL_ARCHIVE_KEEP_DAYS, INITIAL_SCHEDULE, type Step } from "./steps";
import type { ListingFault } from "./store";
import { formatTimestamp, listBackupResources, type Site, type StoreSimulation } from "./world";

const { findCluster, findSchedule } = resources;

/** The time that an ordinary step takes. */
const STEP_MS = 5 * MINUTE_MS;

export async function createProduction(simulation: StoreSimulation): Promise<void> {
  const site = await createSite(simulation, "production", {
    schedule: INITIAL_SCHEDULE,
    archiveKeepDays: INITIAL_ARCHIVE_KEEP_DAYS,
  });
  simulation.log(
    `create shop with archive.keep ${site.archiveKeepDays}d and the schedule ${JSON.stringify(site.schedule)}`,
  );
  await site.kube.create(resources.buildCluster(site.archiveKeepDays));
  await startHistory(simulation, site, simulation.createUid(), []);
}

async function createSite(
  simulation: StoreSimulation,
  name: SiteName,
  { schedule, archiveKeepDays }: Pick<Site, "schedule" | "archiveKeepDays">,
): Promise<Site> {
  const kube = new ApiServer(
    () => simulation.nowMs,
    () => simulation.createUid(),
  );
  const skewMs = { controller: 0, archiver: 0 };
  const controller = startController(simulation, { kube, skewMs });
  const site = { name, kube, skewMs, controller, schedule, archiveKeepDays, steadySinceMs: simulation.nowMs };
  const object = resources.buildSchedule(schedule);
  // A drill's schedule takes no backup merely because it is new.
  await kube.create({
    ...object,
    spec: { ...object.spec, immediate: name === "production" },
  } as typeof object);
  simulation.sites.set(name, site);
  return site;
}

/** Gives the site's cluster this ID and these rows. Its first transaction, a change of accounts, follows at once. */
async function startHistory(
  simulation: StoreSimulation,
  site: Site,
  clusterId: string,
  rows: readonly Transaction[],
): Promise<void> {
  const { model, nowMs } = simulation;
  if (site.history) site.history.endMs = nowMs;
  if (site.history?.clusterId !== clusterId) site.archiver = undefined;
  const name = `history ${model.histories.length + 1}`;
  site.history = {
    name,
    site: site.name,
    clusterId,
    transactions: [...rows],
    purgedCount: rows.length,
    startMs: nowMs,
  };
  model.histories.push(site.history);
  model.commit(site.history, nowMs);
  await site.controller.assignIdentity(clusterId);
  simulation.tally.newHistories += model.histories.length > 1 ? 1 : 0;
  simulation.log(`  ${name} starts in ${site.name} with ${rows.length} rows`);
  simulation.nowMs += 1_000;
  await runSites(simulation);
}

/** The fault lasts for one round of the archiver, in which its hourly maintenance is due. */
async function runWithListingFault(simulation: StoreSimulation, fault: ListingFault): Promise<void> {
  simulation.nowMs += HOUR_MS;
  simulation.store.fault = fault;
  await passTime(simulation, 1_000);
  simulation.store.fault = undefined;
  await passTime(simulation, HOUR_MS);
}

function listCurrentSegments({ model, store, production }: StoreSimulation) {
  return model.segments.filter(
    ({ history, manifestKey, dataKey }) =>
      history.site === "production" &&
      history.clusterId === production.history?.clusterId &&
      store.has(manifestKey ?? "") &&
      store.has(dataKey),
  );
}

const listOwnBackups = ({ model }: StoreSimulation) =>
  model.backups.filter(({ history, deletedBy }) => history.site === "production" && !deletedBy);

type Actions = {
  readonly [Name in Step["do"]]: (
    simulation: StoreSimulation,
    step: Extract<Step, { do: Name }>,
  ) => Promise<void>;
};

const ACTIONS: Actions = {
  async wait(simulation, { hours, commits }) {
    simulation.log(`wait ${hours} hours, with ${commits} commits before each round of the archiver`);
    await passTime(simulation, hours * HOUR_MS, commits);
  },

  async editSchedule(simulation, { change }) {
    const site = simulation.production;
    simulation.log(`change the schedule: ${JSON.stringify(change)}`);
    site.schedule = { ...site.schedule, ...change };
    site.steadySinceMs = simulation.nowMs;
    const { metadata, ...stored } = findSchedule(site.kube);
    const { spec } = resources.buildSchedule(site.schedule);
    site.kube.put({
      ...stored,
      metadata: { ...metadata, generation: metadata.generation! + 1 },
      spec,
    } as never);
    await passTime(simulation, STEP_MS);
  },

  async editArchive(simulation, { keepDays }) {
    const site = simulation.production;
    simulation.log(keepDays === undefined ? "disable archiving" : `set archive.keep to ${keepDays}d`);
    // The members have purged the binary logs of the time without archiving.
    if (site.archiveKeepDays === undefined) site.history!.purgedCount = site.history!.transactions.length;
    site.archiveKeepDays = keepDays;
    site.archiver = undefined;
    site.kube.put({ ...findCluster(site.kube)!, spec: resources.buildClusterSpec(keepDays) });
    await passTime(simulation, STEP_MS);
  },

  async backUp(simulation, { requester, template }) {
    const site = simulation.sites.get(requester === "guest" ? "production" : requester);
    if (!site) return;
    simulation.log(`${requester} creates a MySQLBackup: ${JSON.stringify(template)}`);
    const namespace = requester === "guest" ? resources.GUEST_NAMESPACE : resources.NAMESPACE;
    await site.kube.create(
      resources.buildBackup(`manual-${simulation.model.backups.length + 1}`, namespace, template),
    );
    await runSites(simulation);
  },

  /** A deletion that would have to wait is left out, so that every later deletion is an automatic one. */
  async deleteBackup(simulation, { position }) {
    const { kube } = simulation.production;
    const backup = pick(listOwnBackups(simulation), position);
    const all = listBackupResources(simulation.production);
    if (!backup || simulation.restore || all.some(({ status }) => status?.base?.path === backup.path)) return;
    simulation.log(`a user deletes ${backup.namespace}/${backup.name} with its data`);
    backup.deletedBy = "user";
    const resource = all.find(({ status }) => status?.path === backup.path)!;
    await kube.delete(toObjectRef(resource));
    await simulation.production.controller.finalise(resource, simulation.store.open("production"));
    await passTime(simulation, STEP_MS);
  },

  async restoreInPlace(simulation, { position }) {
    const usable = listOwnBackups(simulation).filter(
      ({ method, isGuest }) => method !== "partial dump" && !isGuest,
    );
    const backup = pick(usable, position);
    if (!backup || simulation.restore) return;
    simulation.log(`restore ${backup.name} in place`);
    await startHistory(simulation, simulation.production, simulation.createUid(), backup.transactions);
    await passTime(simulation, STEP_MS);
  },

  async startRestore(simulation, { kind, position }) {
    const { kube } = simulation.production;
    const { restorableFrom, restorableTo } = findCluster(kube)?.status?.backup ?? {};
    if (simulation.restore || restorableFrom === undefined || restorableTo === undefined) return;
    const fromMs = Date.parse(restorableFrom);
    const timeMs = Math.round(fromMs + position * (Date.parse(restorableTo) - fromMs));
    const to = kind === "restore test" ? { latest: true } : { time: formatTime(timeMs) };
    const restored = executePlan(
      simulation,
      await planPluginRestore(simulation.store.open("production"), kube, to),
    );
    if (typeof restored === "string") return;
    const description = `${kind} from ${restored.base.name} to ${to.latest ? "latest" : formatTimestamp(timeMs)}`;
    simulation.log(`start a slow ${description}`);
    const { name: backup, path } = restored.base;
    const objects = [
      resources.buildRestorePod(path, kind),
      ...resources.buildRestoreRequests(kind, { backup, to }),
    ];
    simulation.restore = { description, objectKeys: restored.objectKeys, objects };
    simulation.tally.slowRestores += 1;
    for (const object of objects) await kube.create(object);
    if (kind === "restore test")
      await kube.patchStatus(toObjectRef(findSchedule(kube)), {
        restoreTest: { current: { backup, startTime: formatTime(simulation.nowMs) } },
      });
    await passTime(simulation, STEP_MS);
  },

  async finishRestore(simulation) {
    if (!simulation.restore) return;
    simulation.log("the restore finishes, and its result is discarded");
    const { kube } = simulation.production;
    for (const object of simulation.restore.objects) await kube.delete(toObjectRef(object));
    await kube.patchStatus(toObjectRef(findSchedule(kube)), { restoreTest: null });
    simulation.restore = undefined;
    await passTime(simulation, STEP_MS);
  },

  /** Only the archiver notices a rollback, and only if it undoes an archived transaction. */
  async rollBack(simulation, step) {
    const site = simulation.production;
    if (site.archiveKeepDays === undefined) return;
    await passTime(simulation, STEP_MS);
    const { clusterId, transactions } = site.history!;
    const kept = transactions.slice(0, -step.transactions);
    simulation.log(`roll the volumes back by ${transactions.length - kept.length} transactions`);
    if (step.unnoticedHours > 0) simulation.log(`  the archiver is down for ${step.unnoticedHours} hours`);
    site.isArchiverDown = step.unnoticedHours > 0;
    await startHistory(simulation, site, clusterId, kept);
    await passTime(simulation, step.unnoticedHours * HOUR_MS);
    site.isArchiverDown = false;
    await passTime(simulation, STEP_MS);
  },

  async recreateCluster(simulation, { afterDays }) {
    const site = simulation.production;
    simulation.log(`delete the cluster with its volumes, and re-create it empty after ${afterDays} days`);
    site.kube.objects.delete(`MySQLCluster ${resources.CLUSTER_KEY}`);
    site.history!.endMs = simulation.nowMs;
    site.history = undefined;
    site.archiver = undefined;
    await passTime(simulation, afterDays * DAY_MS + MINUTE_MS);
    await site.kube.create(resources.buildCluster(site.archiveKeepDays));
    await startHistory(simulation, site, simulation.createUid(), []);
    await passTime(simulation, STEP_MS);
  },

  async startDrill(simulation) {
    const { production } = simulation;
    if (simulation.sites.has("drill")) return;
    simulation.log("copy the volumes, the MySQLCluster and the schedule to another Kubernetes cluster");
    const site = await createSite(simulation, "drill", production);
    const { status: _status, ...copied } = findCluster(production.kube)!;
    await site.kube.create(copied);
    await startHistory(simulation, site, production.history!.clusterId, production.history!.transactions);
    await passTime(simulation, STEP_MS);
  },

  async endDrill(simulation) {
    const history = simulation.sites.get("drill")?.history;
    if (!history) return;
    simulation.log("destroy the drill's Kubernetes cluster");
    history.endMs = simulation.nowMs;
    simulation.sites.delete("drill");
    await passTime(simulation, STEP_MS);
  },

  async restart(simulation, { target }) {
    const site = simulation.production;
    simulation.log(`restart the ${target}`);
    if (target === "archiver") site.archiver = undefined;
    else {
      site.controller = startController(simulation, site);
      // The first sweep can precede the cluster's first reconcile.
      await site.controller.sweep();
    }
    await passTime(simulation, STEP_MS);
  },

  async loseObject(simulation, { target, position }) {
    const segment = pick(listCurrentSegments(simulation), position);
    if (!segment) return;
    const key = target === "data" ? segment.dataKey : segment.manifestKey!;
    simulation.log(`the store loses ${key}`);
    simulation.store.objects.delete(key);
    simulation.lostKeys.set(key, simulation.nowMs);
    simulation.lastLossMs = simulation.nowMs;
    await passTime(simulation, STEP_MS);
  },

  async failListings(simulation) {
    simulation.log("the store fails every listing for one round");
    await runWithListingFault(simulation, { fails: true });
  },

  async omitFromListings(simulation, { target, position }) {
    const keys =
      target === "segment"
        ? listCurrentSegments(simulation).map(({ manifestKey }) => manifestKey)
        : listOwnBackups(simulation).map(({ path }) => `${path}/manifest.json`);
    const omits = pick(keys, position);
    if (omits === undefined) return;
    simulation.log(`the store's listings omit ${omits} for one round`);
    await runWithListingFault(simulation, { omits });
  },

  async hideSnapshots(simulation) {
    const { kube } = simulation.production;
    simulation.log("the API server lists no VolumeSnapshots for 15 minutes");
    kube.hiddenKind = "VolumeSnapshot";
    await passTime(simulation, 15 * MINUTE_MS);
    kube.hiddenKind = undefined;
  },

  /** The archiver moves to the node with the wrong clock, whereas the controller's clock jumps. */
  async skewClock(simulation, { component, days, hours }) {
    const site = simulation.production;
    simulation.log(
      `the ${component}'s clock is ${Math.abs(days)} days ${days > 0 ? "ahead" : "behind"} for ${hours} hours`,
    );
    site.skewMs[component] = days * DAY_MS;
    if (component === "archiver") site.archiver = undefined;
    await passTime(simulation, STEP_MS);
    await passTime(simulation, hours * HOUR_MS);
    simulation.log(`  the ${component}'s clock is right again`);
    site.skewMs[component] = 0;
    site.steadySinceMs = simulation.nowMs;
    await passTime(simulation, STEP_MS);
  },
};

export const runStep = (simulation: StoreSimulation, step: Step): Promise<void> =>
  (ACTIONS[step.do] as (simulation: StoreSimulation, step: Step) => Promise<void>)(simulation, step);
