/** Backs up a cluster with a Job that reads from a member serving as few clients as possible. */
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

const CLAIMS: Right = {
  apiVersion: "v1",
  kinds: ["PersistentVolumeClaim"],
  verbs: ["get"],
  why: "finds the CSI driver that snapshots an instance's volume",
};

/** How often progress is reported. Completion is seen immediately, through the pod watch. */
const PROGRESS_MS = 10_000;

/** Runs after the members reconciler, because the members' statuses decide the backup source. */
export const createBackupReconciler = (known: Backups): Reconciler => ({
  name: "backups",
  rights: [...RIGHTS, ...JOBS, ...TAKE_SNAPSHOTS, CLAIMS],
  reconcile: (context) => reconcileBackups(context, known),
  conditions: (facts) => [...recoverable(facts), ...finalBackupFindings(facts)],
  status: ({ observed, cluster, clusterId }) => {
    const endedMs = observed.backups?.summary?.good?.endedMs;
    // The stored time does not apply after a data swap.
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

/**
 * While the cluster is not being reconciled, running backups are still monitored and queued ones report the
 * wait.
 */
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
    if (isGone) await refuse({ store, book }, backup, "ClusterMissing", `Cluster ${name} was deleted.`);
    else if (cluster && isBegun(backup)) await follow({ store, book, cluster, settings }, backup);
    else await keepWaiting({ store, book, ...(cluster && { cluster }) }, backup, waitsFor);
  }
  return waitsFor === undefined ? undefined : HELD_MS;
}
