/** Helpers that create backups and query rows. */
import type { RowDataPacket } from "mysql2/promise";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../../api/kinds/names";
import type { KubeObject } from "../../../lib/kube/objects";
import { applyManifests } from "../../../sandbox/kube";
import { readApplicationCredentials, connectWithCredentials } from "../../kit/clients/access";
import { getSandboxKubeClient, readCluster, readInstancePods, type ClusterRef } from "../../kit/cluster/read";
import { ensureNamespace } from "../../kit/cluster/create";
import { WaitAbandonedError, waitFor } from "../../kit/waits";
import { readPrimaryStatus } from "./members";
import { E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "./sharedCluster";

/** Time to clone, verify and store a small server on two busy cores. */
const BACKUP_TIMEOUT_MS = 300_000;
const LOGIN_TIMEOUT_MS = 60_000;
const ARCHIVE_TIMEOUT_MS = 120_000;
export const RESTORE_TIMEOUT_MS = BACKUP_TIMEOUT_MS + HEALTHY_TIMEOUT_MS;

/** Runs SQL on the primary as the application account. */
export async function queryPrimary(ref: ClusterRef, sql: string): Promise<RowDataPacket[]> {
  const { name } = await readPrimaryStatus(ref);
  const pod = (await readInstancePods(ref)).find(({ instance }) => instance === name);
  // A new cluster accepts connections shortly before its application account exists.
  const connection = await waitFor(`a login at ${name}`, { deadlineMs: LOGIN_TIMEOUT_MS }, async () => ({
    value: await connectWithCredentials(await readApplicationCredentials(ref), pod?.ip ?? "", 5_000),
  }));
  try {
    return (await connection.query<RowDataPacket[]>({ sql, timeout: 60_000 }))[0];
  } finally {
    connection.destroy();
  }
}

export const countTableRows = async (ref: ClusterRef, table: string): Promise<number> =>
  Number((await queryPrimary(ref, `SELECT COUNT(*) found FROM ${table}`))[0]?.["found"]);

export const waitForTableRows = (ref: ClusterRef, table: string, count: number): Promise<void> =>
  waitFor(`${ref.name} to have ${count} rows in ${table}`, { deadlineMs: 60_000 }, async () => {
    const found = await countTableRows(ref, table);
    return found === count ? { value: undefined } : `it has ${found}`;
  });

const buildBackupRef = (name: string, namespace = E2E_NAMESPACE) => ({
  apiVersion: API_VERSION,
  kind: "MySQLBackup",
  name,
  namespace,
});

/** Creates a claim for a backup store, and its namespace if necessary. */
export async function createBackupClaim(name: string, namespace = E2E_NAMESPACE): Promise<void> {
  await ensureNamespace(namespace);
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "5Gi" } } };
  const metadata = { name, namespace };
  await applyManifests([{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec }]);
}

/** Creates a MySQLBackup and waits for it to succeed. Throws if it fails. */
export async function createBackupAndWait(
  name: string,
  spec: MySQLBackup["spec"],
  namespace = E2E_NAMESPACE,
): Promise<MySQLBackup> {
  const ref = buildBackupRef(name, namespace);
  const { apiVersion, kind, ...metadata } = ref;
  await applyManifests([{ apiVersion, kind, metadata, spec }]);
  return waitFor(`backup ${name}`, { deadlineMs: BACKUP_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
    const backup = await getSandboxKubeClient().get<MySQLBackup & KubeObject>(ref);
    const { phase = "", conditions = [] } = backup?.status ?? {};
    const messages = conditions.map(({ message }) => message).join(" ");
    if (phase === "Failed") throw new WaitAbandonedError(`${name} has failed: ${messages}`);
    return backup && phase === "Succeeded" ? { value: backup } : `${phase}: ${messages}`;
  });
}

/** Waits until the binary log archive covers the time `at` (epoch ms). */
export const waitForArchiveToReach = (ref: ClusterRef, at: number): Promise<void> =>
  waitFor("the archive", { deadlineMs: ARCHIVE_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
    const { restorableTo = "not set" } = (await readCluster(ref))?.status?.backup ?? {};
    return Date.parse(restorableTo) >= at ? { value: undefined } : `restorableTo is ${restorableTo}`;
  });

export const deleteBackup = (name: string): Promise<unknown> =>
  getSandboxKubeClient().delete(buildBackupRef(name));
