/** Helpers that create backups and query rows. */
import type { RowDataPacket } from "mysql2/promise";
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../api/kinds/names";
import type { KubeObject } from "../../kube/objects";
import { applyManifests } from "../../sandbox/kube";
import { appAccess, connectTo } from "../../testkit/clients/access";
import { kube, readCluster, readPods, type ClusterRef } from "../../testkit/cluster/read";
import { waitFor } from "../../testkit/waits";
import { leaderOf } from "./members";
import { NAMESPACE, WHOLE_MS } from "./shop";

/** Time to clone, verify and store a small server on two busy cores. */
const BACKUP_MS = 300_000;
const LOGIN_MS = 60_000;
const ARCHIVED_MS = 120_000;
export const RESTORE_MS = BACKUP_MS + WHOLE_MS;

/** Runs SQL on the primary as the application account. */
export async function query(ref: ClusterRef, sql: string): Promise<RowDataPacket[]> {
  const { name } = await leaderOf(ref);
  const pod = (await readPods(ref)).find(({ instance }) => instance === name);
  // A new cluster accepts connections shortly before its application account exists.
  const connection = await waitFor(`a login at ${name}`, { deadlineMs: LOGIN_MS }, async () => ({
    value: await connectTo(await appAccess(ref), pod?.ip ?? "", 5_000),
  }));
  try {
    return (await connection.query<RowDataPacket[]>({ sql, timeout: 60_000 }))[0];
  } finally {
    connection.destroy();
  }
}

export const countOf = async (ref: ClusterRef, table: string): Promise<number> =>
  Number((await query(ref, `SELECT COUNT(*) found FROM ${table}`))[0]?.["found"]);

const refOf = (name: string) => ({
  apiVersion: API_VERSION,
  kind: "MySQLBackup",
  name,
  namespace: NAMESPACE,
});

export async function makeClaim(name: string): Promise<void> {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "5Gi" } } };
  const metadata = { name, namespace: NAMESPACE };
  await applyManifests([{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec }]);
}

/** Creates a MySQLBackup and waits for it to succeed. Throws if it fails. */
export async function backUp(name: string, spec: MySQLBackup["spec"]): Promise<MySQLBackup> {
  const { apiVersion, kind, ...metadata } = refOf(name);
  await applyManifests([{ apiVersion, kind, metadata, spec }]);
  return waitFor(`backup ${name}`, { deadlineMs: BACKUP_MS, everyMs: 1_000 }, async () => {
    const backup = await kube().get<MySQLBackup & KubeObject>(refOf(name));
    const { phase = "", conditions = [] } = backup?.status ?? {};
    const told = conditions.map(({ message }) => message).join(" ");
    if (phase === "Failed") throw new Error(`${name} has failed: ${told}`);
    return backup && phase === "Succeeded" ? { value: backup } : `${phase}: ${told}`;
  });
}

/** Waits until the binary log archive covers the time `at` (epoch ms). */
export const awaitArchive = (ref: ClusterRef, at: number): Promise<void> =>
  waitFor("the archive", { deadlineMs: ARCHIVED_MS, everyMs: 1_000 }, async () => {
    const { restorableTo = "not set" } = (await readCluster(ref))?.status?.backup ?? {};
    return Date.parse(restorableTo) >= at ? { value: undefined } : `restorableTo is ${restorableTo}`;
  });

export const deleteBackup = (name: string): Promise<unknown> => kube().delete(refOf(name));
