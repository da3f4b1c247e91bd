/**
 * A MySQLRestore replaces a cluster's data with a backup, reversibly. It takes two reconcilers: the first
 * decides whether the cluster may have a primary, before the members receive their intents, and the second
 * runs the restore.
 */
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import { formatProblem } from "../../../api/kinds/problem";
import type { Log } from "../../../kube/log";
import type { Kube } from "../../../kube/port";
import { OpenRecords } from "../../records/openRecords";
import { openStore, openStoreIn, readOpen } from "../../records/store";
import { sweepRecords } from "../../records/sweep";
import type { Reconciler, HeldCluster, HoldPorts } from "../../run/reconciler";
import { BUSY_MS, HELD_MS } from "../../run/pace";
import { isOfDatabases } from "./databases";
import { close, keepWaiting, release } from "./follow";
import { isBegun, isHeld, RESTORES, RIGHTS, type Restores, type RestoreStore } from "./kind";
import { removeLogin } from "./login";
import { JOBS } from "../jobs/rights";
import { reconcileRestores } from "./reconcile";
import { isClosed, isOrdered } from "./swap";

export const openRestoresBy = (
  isAdmitted?: (cluster: string, namespace: string) => boolean,
): OpenRecords<MySQLRestore> => new OpenRecords(RESTORES, isAdmitted);

/** Runs before the members reconciler, which passes the result to the agents. */
export const createDataSwapReconciler = (known: Restores): Reconciler => ({
  name: "exchange",
  async reconcile(context) {
    const store = openStoreIn(context, known.open);
    if (store === undefined) return {};
    const restore = (await readOpen(store)).find(isBegun);
    if (!restore) return {};
    const { instance } = restore.status ?? {};
    const closed = (isHeld(restore) ? isOrdered : isClosed)(restore, context.clusterId);
    const follows = restore.spec.followed === true && { follows: true as const };
    const kept = instance !== undefined && { keptOn: instance };
    return { exchange: { name: restore.metadata.name, closed, ...kept, ...follows } };
  },
});

/**
 * Runs after the members and operations reconcilers, because it needs the members' statuses and yields to
 * operations.
 */
export const createRestoreReconciler = (known: Restores): Reconciler => ({
  name: "restores",
  rights: [...RIGHTS, ...JOBS],
  reconcile: (context) => reconcileRestores(context, known),
  comeAgainMs: (_, { exchange: now }) => (now?.closed === true ? BUSY_MS : undefined),
  hold: (held, ports) => hold(known, held, ports),
});

/** While the cluster is not being reconciled, started restores pause and deleted ones are released. */
async function hold({ open }: Restores, held: HeldCluster, ports: HoldPorts): Promise<number | undefined> {
  const store = openStore(ports, open, held);
  if (!store) return undefined;
  const { key, cluster, waitsFor } = held;
  const { kube } = ports;
  const [namespace = "", name = ""] = key.split("/");
  const message = `Cluster ${name} was deleted.`;
  const isGone = (restore: MySQLRestore): boolean => waitsFor === undefined || (!cluster && isBegun(restore));
  for (const restore of await readOpen(store)) {
    if (isOfDatabases(restore) && (isHeld(restore) || isGone(restore)))
      await removeLogin({ kube, namespace }, restore);
    if (isHeld(restore)) await release(store, restore);
    else if (isGone(restore))
      await close(store, restore, { phase: "Failed", why: "ClusterMissing", message });
    else await keepWaiting(store, restore, `${waitsFor ?? ""}${stillClosed(restore)}`);
  }
  return waitsFor === undefined ? undefined : HELD_MS;
}

const stillClosed = ({ status }: MySQLRestore): string =>
  status?.phase === "Swapping"
    ? ". The cluster accepts no writes until then, because a data swap is in progress"
    : "";

/** Sweeps all restores and returns the keys of the clusters that need a reconcile. */
export function sweepRestores(
  { kube, log, open }: { readonly kube: Kube; readonly log?: Log; readonly open: OpenRecords<MySQLRestore> },
  now: Date,
): Promise<readonly string[]> {
  const sweep = {
    kube,
    open,
    ...(log && { log }),
    expire: () => Promise.resolve(),
    refuse: (store: RestoreStore, restore: MySQLRestore, problem: Parameters<typeof formatProblem>[0]) =>
      close(store, restore, { phase: "Failed", why: "Refused", message: formatProblem(problem) }),
  };
  return sweepRecords(sweep, now);
}
