/**
 * Runs a cluster's MySQLBackups one at a time, as part of the cluster's reconcile, which knows the state of
 * the members. A restarted controller finds its Jobs by name.
 */
import { formatDenial } from "../../../api/kinds/problem";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { isStopped } from "../../cluster/cluster";
import { admittedBy, openStoreIn, readOpen, recordEvent, writeRecord } from "../../records/store";
import type { Context } from "../../run/context";
import type { Observed } from "../../run/observed";
import { begin, deadlineMs, type Begun } from "./begin";
import { finalBackup } from "./final";
import { follow, refuse, type Follower, type BackupProgress } from "./follow";
import type { Backups, BackupStore } from "./kind";
import { isBegun, isLater, waiting } from "./record";

export async function reconcileBackups(context: Context, known: Backups): Promise<Partial<Observed>> {
  const { kube, log, now, namespace, name, cluster, clusterId } = context;
  const key = `${namespace}/${name}`;
  const final = await finalBackup({ kube, log, now }, cluster);
  const store = openStoreIn(context, known.open);
  const active = store && (await carryOn({ context, store, known }));
  known.book.know(key, clusterId);
  const stores = cluster.spec.backup?.stores?.map((one) => one.name);
  const summary = known.book.isWhole ? { summary: known.book.of(key, admittedBy(key, cluster), stores) } : {};
  const noSnapshots = known.book.noSnapshots(key) ?? cluster.status?.backup?.noSnapshots;
  const facts = { ...(final && { final }), ...(noSnapshots && { noSnapshots }) };
  return { backups: { ...summary, ...(active !== undefined && { active }), ...facts } };
}

interface Work {
  readonly context: Context;
  readonly store: BackupStore;
  readonly known: Backups;
}

/** Returns the name of the running backup, if any. */
async function carryOn(work: Work): Promise<string | undefined> {
  const { context, store } = work;
  const follower = followerOf(work);
  const open = await readOpen(store);
  const first = open.find(isBegun);
  const way = first && (await follow(follower, first));
  let ahead = first && way && aheadOf(first, way);
  const rest = open.filter((one) => one !== first);
  for (const backup of first && way?.is === "unbegun" ? [first, ...rest] : rest) {
    if (isLater(backup, context.now)) continue;
    // A backup that cannot start does not block the others.
    const outcome: Outcome = ahead ? { waitsFor: ahead.end } : await tryToBegin(work, backup);
    if (outcome === "begun") ahead = aheadOf(backup);
    else if (outcome !== "refused") await keepWaiting(follower, outcome.backup ?? backup, outcome.waitsFor);
  }
  return ahead?.name;
}

function followerOf({ context, store, known }: Work): Follower {
  const { cluster, settings, observed, clusterId } = context;
  const { instances, exchange } = observed;
  return {
    store,
    cluster,
    settings,
    book: known.book,
    present: { clusterId, ...(exchange && { exchange }) },
    ...(instances && { instances }),
  };
}

/**
 * Returns the running backup's name and the `waitsFor` phrase for queued backups, which includes its own
 * blocker.
 */
function aheadOf({ metadata: { name } }: MySQLBackup, way: BackupProgress = { is: "under way" }) {
  if (way.is !== "under way") return undefined;
  const itself = way.waitsFor === undefined ? "" : `. That backup is waiting for ${way.waitsFor}`;
  return { name, end: `MySQLBackup ${name} to finish${itself}` };
}

type Outcome = Exclude<Begun, { readonly refusal: string }> | "refused";

async function tryToBegin({ context, store, known }: Work, backup: MySQLBackup): Promise<Outcome> {
  const { cluster } = context;
  const refusal = formatDenial(known.rules(backup, cluster));
  if (refusal !== undefined) {
    await refuse({ store, book: known.book }, backup, "Refused", refusal);
    return "refused";
  }
  if (isStopped(cluster)) return { waitsFor: `cluster ${cluster.metadata.name} to be started` };
  const key = `${context.namespace}/${context.name}`;
  const begun = await begin(context, store, backup, (found) => known.book.noteNoSnapshots(key, found));
  if (begun === "begun" || !("refusal" in begun)) return begun;
  await refuse({ store, book: known.book }, backup, "Refused", begun.refusal);
  return "refused";
}

/**
 * Records why a backup is waiting, with one event. A backup that has not started by its deadline fails
 * instead of running late.
 */
export async function keepWaiting(
  follower: Pick<Follower, "store" | "book"> & Partial<Pick<Follower, "cluster">>,
  backup: MySQLBackup,
  waitsFor: string,
): Promise<void> {
  const { store, cluster } = follower;
  const madeMs = Date.parse(backup.metadata.creationTimestamp ?? "") || store.now.getTime();
  const isLate = store.now.getTime() - madeMs >= deadlineMs(backup, cluster);
  if (isLate)
    return refuse(
      follower,
      backup,
      "TimedOut",
      `The backup timed out before starting, while waiting for ${waitsFor}.`,
    );
  const isNew = backup.status?.phase === undefined;
  await writeRecord(store, backup, waiting(backup, waitsFor, store.now));
  if (isNew) await recordEvent(store, backup, "Queued", `Waiting for ${waitsFor}.`);
}
