/** Carries out each step. Every step ends with the sites running, so that the product can react to it. */
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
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
import { formatMoment, listBackupResources, type Site, type World } from "./world";

const { findCluster, findSchedule } = resources;

/** The time that an ordinary step takes. */
const STEP_MS = 5 * MINUTE_MS;

export async function createProduction(world: World): Promise<void> {
  const site = await createSite(world, "production", {
    schedule: INITIAL_SCHEDULE,
    archiveKeepDays: INITIAL_ARCHIVE_KEEP_DAYS,
  });
  world.log(
    `create shop with archive.keep ${site.archiveKeepDays}d and the schedule ${JSON.stringify(site.schedule)}`,
  );
  await site.kube.create(resources.buildCluster(site.archiveKeepDays));
  await startHistory(world, site, world.createUid(), []);
}

async function createSite(
  world: World,
  name: SiteName,
  { schedule, archiveKeepDays }: Pick<Site, "schedule" | "archiveKeepDays">,
): Promise<Site> {
  const kube = new ApiServer(
    () => world.nowMs,
    () => world.createUid(),
  );
  const skewMs = { controller: 0, archiver: 0 };
  const controller = startController(world, { kube, skewMs });
  const site = { name, kube, skewMs, controller, schedule, archiveKeepDays, steadySinceMs: world.nowMs };
  const object = resources.buildSchedule(schedule);
  // A drill's schedule takes no backup merely because it is new.
  await kube.create({
    ...object,
    spec: { ...object.spec, immediate: name === "production" },
  } as typeof object);
  world.sites.set(name, site);
  return site;
}

/** Gives the site's cluster this ID and these rows. Its first transaction, a change of accounts, follows at once. */
async function startHistory(
  world: World,
  site: Site,
  clusterId: string,
  rows: readonly Transaction[],
): Promise<void> {
  const { model, nowMs } = world;
  if (site.history) site.history.endMs = nowMs;
  if (site.history?.clusterId !== clusterId) site.archiver = undefined;
  const name = `history ${model.histories.length + 1}`;
  site.history = {
    name,
    site: site.name,
    clusterId,
    transactions: [...rows],
    purged: rows.length,
    startMs: nowMs,
  };
  model.histories.push(site.history);
  model.commit(site.history, nowMs);
  await site.controller.assignIdentity(clusterId);
  world.tally.newHistories += model.histories.length > 1 ? 1 : 0;
  world.log(`  ${name} starts in ${site.name} with ${rows.length} rows`);
  world.nowMs += 1_000;
  await runSites(world);
}

/** The fault lasts for one round of the archiver, in which its hourly maintenance is due. */
async function runWithListingFault(world: World, fault: ListingFault): Promise<void> {
  world.nowMs += HOUR_MS;
  world.store.fault = fault;
  await passTime(world, 1_000);
  world.store.fault = undefined;
  await passTime(world, HOUR_MS);
}

function listCurrentSegments({ model, store, production }: World) {
  return model.segments.filter(
    ({ history, manifestKey, dataKey }) =>
      history.site === "production" &&
      history.clusterId === production.history?.clusterId &&
      store.has(manifestKey ?? "") &&
      store.has(dataKey),
  );
}

const listOwnBackups = ({ model }: World) =>
  model.backups.filter(({ history, deletedBy }) => history.site === "production" && !deletedBy);

type Actions = {
  readonly [Name in Step["do"]]: (world: World, step: Extract<Step, { do: Name }>) => Promise<void>;
};

const ACTIONS: Actions = {
  async wait(world, { hours, commits }) {
    world.log(`wait ${hours} hours, with ${commits} commits before each round of the archiver`);
    await passTime(world, hours * HOUR_MS, commits);
  },

  async editSchedule(world, { change }) {
    const site = world.production;
    world.log(`change the schedule: ${JSON.stringify(change)}`);
    site.schedule = { ...site.schedule, ...change };
    site.steadySinceMs = world.nowMs;
    const { metadata, ...stored } = findSchedule(site.kube);
    const { spec } = resources.buildSchedule(site.schedule);
    site.kube.put({
      ...stored,
      metadata: { ...metadata, generation: metadata.generation! + 1 },
      spec,
    } as never);
    await passTime(world, STEP_MS);
  },

  async editArchive(world, { keepDays }) {
    const site = world.production;
    world.log(keepDays === undefined ? "disable archiving" : `set archive.keep to ${keepDays}d`);
    // The members have purged the binary logs of the time without archiving.
    if (site.archiveKeepDays === undefined) site.history!.purged = site.history!.transactions.length;
    site.archiveKeepDays = keepDays;
    site.archiver = undefined;
    site.kube.put({ ...findCluster(site.kube)!, spec: resources.buildClusterSpec(keepDays) } as MySQLCluster);
    await passTime(world, STEP_MS);
  },

  async backUp(world, { by, template }) {
    const site = world.sites.get(by === "guest" ? "production" : by);
    if (!site) return;
    world.log(`${by} creates a MySQLBackup: ${JSON.stringify(template)}`);
    const namespace = by === "guest" ? resources.GUEST_NAMESPACE : resources.NAMESPACE;
    await site.kube.create(
      resources.buildBackup(`manual-${world.model.backups.length + 1}`, namespace, template),
    );
    await runSites(world);
  },

  /** A deletion that would have to wait is left out, so that every later deletion is an automatic one. */
  async deleteBackup(world, { position }) {
    const { kube } = world.production;
    const backup = pick(listOwnBackups(world), position);
    const all = listBackupResources(world.production);
    if (!backup || world.restore || all.some(({ status }) => status?.base?.path === backup.path)) return;
    world.log(`a user deletes ${backup.namespace}/${backup.name} with its data`);
    backup.deletedBy = "user";
    const resource = all.find(({ status }) => status?.path === backup.path)!;
    await kube.delete(toObjectRef(resource));
    await world.production.controller.finalise(resource, world.store.open("production"));
    await passTime(world, STEP_MS);
  },

  async restoreInPlace(world, { position }) {
    const usable = listOwnBackups(world).filter(
      ({ method, isGuest }) => method !== "partial dump" && !isGuest,
    );
    const backup = pick(usable, position);
    if (!backup || world.restore) return;
    world.log(`restore ${backup.name} in place`);
    await startHistory(world, world.production, world.createUid(), backup.transactions);
    await passTime(world, STEP_MS);
  },

  async startRestore(world, { kind, position }) {
    const { kube } = world.production;
    const { restorableFrom, restorableTo } = findCluster(kube)?.status?.backup ?? {};
    if (world.restore || restorableFrom === undefined || restorableTo === undefined) return;
    const fromMs = Date.parse(restorableFrom);
    const timeMs = Math.round(fromMs + position * (Date.parse(restorableTo) - fromMs));
    const to = kind === "restore test" ? { latest: true } : { time: formatTime(timeMs) };
    const restored = executePlan(world, await planPluginRestore(world.store.open("production"), kube, to));
    if (typeof restored === "string") return;
    const description = `${kind} from ${restored.base.name} to ${to.latest ? "latest" : formatMoment(timeMs)}`;
    world.log(`start a slow ${description}`);
    const { name: backup, path } = restored.base;
    const objects = [
      resources.buildRestorePod(path),
      ...resources.buildRestoreRequests(kind, { backup, to }),
    ];
    world.restore = { description, keys: restored.keys, objects };
    world.tally.slowRestores += 1;
    for (const object of objects) await kube.create(object);
    if (kind === "restore test")
      await kube.patchStatus(toObjectRef(findSchedule(kube)), {
        restoreTest: { current: { backup, startTime: formatTime(world.nowMs) } },
      });
    await passTime(world, STEP_MS);
  },

  async finishRestore(world) {
    if (!world.restore) return;
    world.log("the restore finishes, and its result is discarded");
    const { kube } = world.production;
    for (const object of world.restore.objects) await kube.delete(toObjectRef(object));
    await kube.patchStatus(toObjectRef(findSchedule(kube)), { restoreTest: null });
    world.restore = undefined;
    await passTime(world, STEP_MS);
  },

  /** Only the archiver notices a rollback, and only if it undoes an archived transaction. */
  async rollBack(world, step) {
    const site = world.production;
    if (site.archiveKeepDays === undefined) return;
    await passTime(world, STEP_MS);
    const { clusterId, transactions } = site.history!;
    const kept = transactions.slice(0, -step.transactions);
    world.log(`roll the volumes back by ${transactions.length - kept.length} transactions`);
    if (step.unnoticedHours > 0) world.log(`  the archiver is down for ${step.unnoticedHours} hours`);
    site.isArchiverDown = step.unnoticedHours > 0;
    await startHistory(world, site, clusterId, kept);
    await passTime(world, step.unnoticedHours * HOUR_MS);
    site.isArchiverDown = false;
    await passTime(world, STEP_MS);
  },

  async recreateCluster(world, { afterDays }) {
    const site = world.production;
    world.log(`delete the cluster with its volumes, and re-create it empty after ${afterDays} days`);
    site.kube.objects.delete(`MySQLCluster ${resources.CLUSTER_KEY}`);
    site.history!.endMs = world.nowMs;
    site.history = undefined;
    site.archiver = undefined;
    await passTime(world, afterDays * DAY_MS + MINUTE_MS);
    await site.kube.create(resources.buildCluster(site.archiveKeepDays));
    await startHistory(world, site, world.createUid(), []);
    await passTime(world, STEP_MS);
  },

  async startDrill(world) {
    const { production } = world;
    if (world.sites.has("drill")) return;
    world.log("copy the volumes, the MySQLCluster and the schedule to another Kubernetes cluster");
    const site = await createSite(world, "drill", production);
    const { status: _status, ...copied } = findCluster(production.kube)!;
    await site.kube.create(copied);
    await startHistory(world, site, production.history!.clusterId, production.history!.transactions);
    await passTime(world, STEP_MS);
  },

  async endDrill(world) {
    const history = world.sites.get("drill")?.history;
    if (!history) return;
    world.log("destroy the drill's Kubernetes cluster");
    history.endMs = world.nowMs;
    world.sites.delete("drill");
    await passTime(world, STEP_MS);
  },

  async restart(world, { what }) {
    const site = world.production;
    world.log(`restart the ${what}`);
    if (what === "archiver") site.archiver = undefined;
    else {
      site.controller = startController(world, site);
      // The first sweep can precede the cluster's first reconcile.
      await site.controller.sweep();
    }
    await passTime(world, STEP_MS);
  },

  async loseObject(world, { what, position }) {
    const segment = pick(listCurrentSegments(world), position);
    if (!segment) return;
    const key = what === "data" ? segment.dataKey : segment.manifestKey!;
    world.log(`the store loses ${key}`);
    world.store.objects.delete(key);
    world.lostKeys.set(key, world.nowMs);
    world.lastLossMs = world.nowMs;
    await passTime(world, STEP_MS);
  },

  async failListings(world) {
    world.log("the store fails every listing for one round");
    await runWithListingFault(world, { fails: true });
  },

  async omitFromListings(world, { what, position }) {
    const keys =
      what === "segment"
        ? listCurrentSegments(world).map(({ manifestKey }) => manifestKey)
        : listOwnBackups(world).map(({ path }) => `${path}/manifest.json`);
    const omits = pick(keys, position);
    if (omits === undefined) return;
    world.log(`the store's listings omit ${omits} for one round`);
    await runWithListingFault(world, { omits });
  },

  async hideSnapshots(world) {
    const { kube } = world.production;
    world.log("the API server lists no VolumeSnapshots for 15 minutes");
    kube.hiddenKind = "VolumeSnapshot";
    await passTime(world, 15 * MINUTE_MS);
    kube.hiddenKind = undefined;
  },

  /** The archiver moves to the node with the wrong clock, whereas the controller's clock jumps. */
  async skewClock(world, { of, days, hours }) {
    const site = world.production;
    world.log(
      `the ${of}'s clock is ${Math.abs(days)} days ${days > 0 ? "ahead" : "behind"} for ${hours} hours`,
    );
    site.skewMs[of] = days * DAY_MS;
    if (of === "archiver") site.archiver = undefined;
    await passTime(world, STEP_MS);
    await passTime(world, hours * HOUR_MS);
    world.log(`  the ${of}'s clock is right again`);
    site.skewMs[of] = 0;
    site.steadySinceMs = world.nowMs;
    await passTime(world, STEP_MS);
  },
};

export const runStep = (world: World, step: Step): Promise<void> =>
  (ACTIONS[step.do] as (world: World, step: Step) => Promise<void>)(world, step);
