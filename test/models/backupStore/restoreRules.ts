/** Plans restores with the product, and compares their rows and the status with the model (rules 3 and 4). */
import { countTransactionsBefore, formatTime } from "./formats";
import {
  haveSameRows,
  HOUR_MS,
  listTransactionsAt,
  replay,
  type Backup,
  type History,
  type Transaction,
} from "./model";
import { getHistoryPath, planPluginRestore, planRestore, type RestorePlan } from "./product";
import { findCluster } from "./resources";
import { formatTimestamp, type Site, type StoreSimulation } from "./world";

/** How long a hole may go unreported, and how long the rate limit may delay the backup of a new history. */
const GRACE_MS = HOUR_MS;

export interface RestoredData {
  readonly base: Backup;
  readonly transactions: readonly Transaction[];
  /** The objects that the restore reads. */
  readonly objectKeys: readonly string[];
}

/** Returns the rows that the plan restores, or the reason why it was refused. */
export function executePlan({ model, tally }: StoreSimulation, plan: RestorePlan): RestoredData | string {
  if ("refusal" in plan) {
    tally.restoresRefused += 1;
    return plan.refusal;
  }
  tally.restoresPlanned += 1;
  const base = model.backups.find(({ path }) => path === plan.basePath)!;
  const segments = plan.dataKeys.map((key) => model.segments.find(({ dataKey }) => dataKey === key)!);
  const lastCount = plan.endOffset === undefined ? undefined : countTransactionsBefore(plan.endOffset);
  const logged = segments.flatMap((one) =>
    one.transactions.slice(0, one === segments.at(-1) ? lastCount : undefined),
  );
  return {
    base,
    transactions: replay(base.transactions, logged),
    objectKeys: [...base.objectKeys, ...plan.dataKeys],
  };
}

/** `position` selects the times that are planned with the product. The model checks all times. */
export async function checkRestores(simulation: StoreSimulation, position: number): Promise<void> {
  for (const site of simulation.sites.values()) {
    if (!site.history) continue;
    checkNewHistory(simulation, site, site.history);
    if (site.archiveKeepDays === undefined) continue;
    await checkTarget(simulation, site, "latest");
    if (simulation.nowMs - simulation.lastLossMs <= GRACE_MS) continue;
    checkHole(simulation, site, site.history);
    await checkWindow(simulation, site, position);
  }
  await checkEarlierTime(simulation, position);
  await checkRestoreById(simulation, position);
  await checkRestoreByFolder(simulation);
}

const isChoosable = ({ isGuest, deletedBy }: Backup): boolean => !isGuest && !deletedBy;

/** Checks `kubectl porpoise restore --to`, and returns why it was refused. */
async function checkTarget(
  simulation: StoreSimulation,
  site: Site,
  target: number | "latest",
): Promise<string | undefined> {
  const { model, store } = simulation;
  const timeMs = target === "latest" ? simulation.nowMs : target;
  const history = model.findHistoryAt(site.name, timeMs)!;
  const to = target === "latest" ? { latest: true } : { time: formatTime(timeMs) };
  const restored = executePlan(simulation, await planPluginRestore(store.open(site.name), site.kube, to));
  const command = `In ${site.name}, restore --to=${target === "latest" ? target : formatTimestamp(timeMs)}`;
  if (typeof restored !== "string") {
    if (history !== site.history) simulation.tally.restoresOfFormerHistories += 1;
    checkRows(simulation, command, restored, { history, timeMs });
    return undefined;
  }
  // The archive proves a time only with the next transaction, or with the checkpoint.
  const nextMs = history.transactions.find(({ committedMs }) => committedMs > timeMs)?.committedMs;
  const isProven = nextMs !== undefined || target === "latest";
  const isEligible = (backup: Backup) => isChoosable(backup) && backup.endMs <= timeMs;
  if (isProven && model.findRestorableTimes(history, store.has, isEligible)(nextMs ?? timeMs))
    simulation.recordViolation(
      "3: a restorable target is not refused",
      `${command} of ${history.name} failed: ${restored}`,
    );
  return restored;
}

function checkRows(
  simulation: StoreSimulation,
  command: string,
  { base, transactions }: RestoredData,
  { history, timeMs }: { readonly history: History; readonly timeMs: number },
): void {
  const expected = listTransactionsAt(history, timeMs);
  if (haveSameRows(transactions, expected)) return;
  simulation.recordViolation(
    "3: a restore returns the rows of its target",
    `${command} restores ${transactions.length} rows from ${base.name} of ${base.history.name}, instead of the ${expected.length} of ${history.name}.`,
  );
}

async function checkWindow(simulation: StoreSimulation, site: Site, position: number): Promise<void> {
  const { model, store } = simulation;
  const cluster = findCluster(site.kube)!;
  const { restorableFrom, restorableTo } = cluster.status?.backup ?? {};
  if (restorableFrom === undefined || restorableTo === undefined) return;
  const [fromMs, toMs] = [Date.parse(restorableFrom), Date.parse(restorableTo)];
  const history = model.findHistoryAt(site.name, fromMs);
  if (fromMs > toMs) return;
  const fail = (timeMs: number, problem: string) =>
    simulation.recordViolation(
      "3: the reported window can be restored",
      `In ${site.name}, the window is ${restorableFrom} to ${restorableTo}, but ${formatTimestamp(timeMs)} ${problem}`,
    );
  if (!history || toMs >= (history.endMs ?? Infinity)) return fail(toMs, "belongs to another history.");
  const commits = history.transactions.map(({ committedMs }) => committedMs);
  const times = [fromMs, ...commits.filter((timeMs) => fromMs < timeMs && timeMs < toMs), toMs];
  const isRestorable = model.findRestorableTimes(history, store.has);
  const lostMs = times.find((timeMs) => !isRestorable(timeMs));
  if (lostMs !== undefined) return fail(lostMs, "cannot be restored from what is in the store.");
  const timeMs = pick(times, position)!;
  const refusal = await checkTarget(simulation, site, timeMs);
  if (refusal === undefined) return;
  // The plugin does not see a guest's backup, but a restore from the folder does.
  const to = { time: formatTime(timeMs) };
  const plan = await planRestore(store.open(site.name), getHistoryPath(cluster), to);
  const restored = executePlan(simulation, plan);
  if (typeof restored === "string") return fail(timeMs, `is refused: ${refusal}`);
  const command = `A restore from the folder to ${formatTimestamp(timeMs)}`;
  checkRows(simulation, command, restored, { history, timeMs });
}

function checkHole(simulation: StoreSimulation, site: Site, history: History): void {
  const { model, store, lostKeys, nowMs } = simulation;
  if (lostKeys.size === 0 || model.findRestorableTimes(history, store.has)(nowMs)) return;
  if (!model.findRestorableTimes(history, (key) => store.has(key) || lostKeys.has(key))(nowMs)) return;
  const { conditions = [] } = findCluster(site.kube)?.status ?? {};
  if (conditions.some(({ type, reason }) => type === "Recoverable" && reason === "ArchiveGap"))
    simulation.tally.holesReported += 1;
  else
    simulation.recordViolation(
      "3: a hole is reported within an hour",
      `No backup of ${history.name} reaches the present, and Recoverable does not say ArchiveGap.`,
    );
}

/** The first history is not new. A fork is noticed only by the archiver, and a partial dump backs up no history. */
function checkNewHistory(simulation: StoreSimulation, site: Site, history: History): void {
  const { suspend, template } = site.schedule;
  if (suspend || template.method === "partial dump" || history === simulation.model.histories[0]) return;
  if (simulation.nowMs - Math.max(history.startMs, site.steadySinceMs) <= GRACE_MS) return;
  if (!simulation.model.backups.some((one) => one.history === history && one.method !== "partial dump"))
    simulation.recordViolation("3: a new history gets a backup", `${history.name} has none after an hour.`);
}

/** Chooses among the times just before a commit, in any history, that are not older than the oldest backup. */
async function checkEarlierTime(simulation: StoreSimulation, position: number): Promise<void> {
  const { model, production } = simulation;
  const times = model.histories
    .filter(({ site }) => site === "production")
    .flatMap((history) => {
      const oldest = model.backups.find((one) => one.history === history && isChoosable(one));
      const fromMs = oldest?.endMs ?? history.startMs;
      return history.transactions
        .map(({ committedMs }) => committedMs - 1)
        .filter((timeMs) => timeMs >= fromMs);
    });
  const timeMs = pick(times, position);
  if (timeMs !== undefined && production.history) await checkTarget(simulation, production, timeMs);
}

/** After a disaster, only the store and the cluster ID are left. */
async function checkRestoreById(simulation: StoreSimulation, position: number): Promise<void> {
  const { model, store } = simulation;
  const copy = model.histories.filter(({ site }) => site === "drill").at(-1);
  if (!copy) return;
  const to = position < 0.5 ? undefined : { latest: true };
  const restored = executePlan(simulation, await planRestore(store.open("production"), copy.clusterId, to));
  if (typeof restored === "string") return;
  const isOfCopy = ({ row }: Transaction) =>
    !model.histories.some(
      ({ site, transactions }) => site === "production" && transactions.some((one) => one.row === row),
    );
  if (restored.transactions.slice(-1).some(isOfCopy))
    simulation.recordViolation(
      "4: a restore of production never returns a copy's rows",
      `A restore by cluster ID uses ${restored.base.name} of ${restored.base.history.name}.`,
    );
}

/** Without a target, a restore from a folder uses the newest physical backup whose data is in the store. */
async function checkRestoreByFolder(simulation: StoreSimulation): Promise<void> {
  const { model, store, production } = simulation;
  const newest = model.backups
    .filter(
      ({ history }) => history.site === "production" && history.clusterId === production.history?.clusterId,
    )
    .filter(
      ({ method, objectKeys }) => ["full", "differential"].includes(method) && objectKeys.every(store.has),
    )
    .at(-1);
  if (!newest) return;
  const path = getHistoryPath(findCluster(production.kube)!);
  const restored = executePlan(simulation, await planRestore(store.open("production"), path));
  const command = "A restore from the folder without a target";
  // A new timeline needs its own backup.
  if (typeof restored === "string" && restored.includes("is not on the current timeline")) return;
  if (typeof restored === "string")
    simulation.recordViolation("3: a restorable target is not refused", `${command} failed: ${restored}`);
  else checkRows(simulation, command, restored, { history: newest.history, timeMs: newest.startMs });
}

export const pick = <T>(all: readonly T[], position: number): T | undefined =>
  all[Math.round(position * (all.length - 1))];
