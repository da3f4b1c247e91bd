/** Backups of a cluster: made by a Job, from a member that serves as few clients as possible. */
import { OpenRecords } from "../../records/openRecords";
import { openStore, readOpen } from "../../records/store";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { Right } from "../../../api/kinds/rights";
import { rfc3339 } from "../../../kube/time";
import type { Reconciler, HeldCluster, HoldPorts } from "../../run/reconciler";
import { HELD_MS } from "../../run/pace";
import { jobOf } from "./begin";
import { finalBackupFindings, finalBackup } from "./final";
import { follow, refuse } from "./follow";
import { BACKUPS, RIGHTS, type Backups } from "./kind";
import { removeJob } from "../jobs/launch";
import { JOBS } from "../jobs/rights";
import { TAKE_SNAPSHOTS } from "../jobs/snapshots";
import { isBegun } from "./record";
import { recoverable } from "./recoverable";
import { keepWaiting, reconcileBackups } from "./reconcile";

export const openBackupsBy = (
  isAdmitted?: (cluster: string, namespace: string) => boolean,
): OpenRecords<MySQLBackup> => new OpenRecords(BACKUPS, isAdmitted);

/** Of the instance that a snapshot is taken of. */
const CLAIMS: Right = {
  ...{ apiVersion: "v1", kinds: ["PersistentVolumeClaim"], verbs: ["get"] },
  why: "finds out who takes snapshots of an instance's volume",
};

/** Its pod says at once that it has ended; how far it is, is told this often. */
const PROGRESS_MS = 10_000;

/** Comes after members: their answers decide who is copied. */
export const createBackupReconciler = (known: Backups): Reconciler => ({
  name: "backups",
  rights: [...RIGHTS, ...JOBS, ...TAKE_SNAPSHOTS, CLAIMS],
  reconcile: (context) => reconcileBackups(context, known),
  conditions: (facts) => [...recoverable(facts), ...finalBackupFindings(facts)],
  status: ({ observed, cluster, clusterId }) => {
    const endedMs = observed.backups?.summary?.good?.endedMs;
    // Of the data from before an exchange it says nothing.
    const before = cluster.status?.clusterId === clusterId ? cluster.status?.backup?.last : undefined;
    const last = endedMs === undefined ? before : rfc3339(new Date(endedMs));
    const { noSnapshots } = observed.backups ?? {};
    return { backup: { ...(last !== undefined && { last }), ...(noSnapshots && { noSnapshots }) } };
  },
  comeAgainMs: (_, { backups: found }) =>
    found?.active === undefined && found?.final === undefined ? undefined : PROGRESS_MS,
  hold: async (held, ports) => {
    if (held.cluster) await finalBackup({ ...ports, now: held.now }, held.cluster);
    return hold(known, held, ports);
  },
});

/** What runs is followed to its end, whatever is held; what has not begun is told what it waits for. */
async function hold(
  { open, book }: Backups,
  held: HeldCluster,
  ports: HoldPorts,
): Promise<number | undefined> {
  const store = openStore(ports, open, held);
  if (!store) return undefined;
  const { key, cluster, waitsFor } = held;
  const { kube, settings } = ports;
  const [namespace = "", name = ""] = key.split("/");
  for (const backup of await readOpen(store)) {
    const isGone = waitsFor === undefined || (cluster === undefined && isBegun(backup));
    if (isGone) await removeJob(kube, jobOf(backup, namespace));
    if (isGone) await refuse({ store, book }, backup, "ClusterMissing", `Cluster ${name} is deleted.`);
    else if (cluster && isBegun(backup)) await follow({ store, book, cluster, settings }, backup);
    else await keepWaiting({ store, book, ...(cluster && { cluster }) }, backup, waitsFor);
  }
  return waitsFor === undefined ? undefined : HELD_MS;
}
