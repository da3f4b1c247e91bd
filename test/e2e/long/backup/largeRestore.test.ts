/**
 * Restores a large backup to one instance, then scales out so that two more clone it. `LARGE_GIB` sets the
 * data size (default: 1). The sandbox needs six times that much disk space.
 */
import type { RowDataPacket } from "mysql2/promise";
import { afterAll, expect } from "vitest";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster, deleteNamespace } from "../../../kit/cluster/create";
import { getSandboxKubeClient, readInstancePods, type ClusterRef } from "../../../kit/cluster/read";
import { WaitAbandonedError, waitFor } from "../../../kit/waits";
import { API_VERSION } from "../../../../api/kinds/names";
import { applyManifests } from "../../../../sandbox/kube";
import { waitForClusterMembers } from "../../support/members";
import { countTableRows, queryPrimary } from "../../support/backups";
import { clusterTest } from "../../support/sharedCluster";
import type { MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import type { KubeObject } from "../../../../lib/kube/objects";

const NAMESPACE = "porpoise-large";
const OLD: ClusterRef = { namespace: NAMESPACE, name: "old" };
const NEW: ClusterRef = { namespace: NAMESPACE, name: "new" };
const GIB = Number(process.env["LARGE_GIB"] ?? "1");
const HOUR_MS = 3_600_000;

const MIB = 2 ** 20;
const ROW_BYTES = 256 * 1_024;
/** The number of rows per transaction. */
const BATCH_ROWS = (64 * MIB) / ROW_BYTES;
const ROWS = (GIB * 1_024 * MIB) / ROW_BYTES;

async function fill(): Promise<void> {
  await queryPrimary(OLD, "CREATE TABLE bulk (id INT AUTO_INCREMENT PRIMARY KEY, data MEDIUMBLOB NOT NULL)");
  const one = `SELECT REPEAT(RANDOM_BYTES(1024), ${ROW_BYTES / 1_024}) FROM JSON_TABLE(CONCAT('[0', REPEAT(',0', ${BATCH_ROWS - 1}), ']'), '$[*]' COLUMNS (n INT PATH '$')) numbers`;
  for (let rows = 0; rows < ROWS; rows += BATCH_ROWS)
    await queryPrimary(OLD, `INSERT INTO bulk (data) ${one}`);
}

async function backUp(): Promise<void> {
  const metadata = { name: "whole", namespace: NAMESPACE };
  await applyManifests([
    { apiVersion: API_VERSION, kind: "MySQLBackup", metadata, spec: { cluster: OLD.name } },
  ]);
  await waitFor("the backup", { deadlineMs: HOUR_MS, intervalMs: 2_000 }, async () => {
    const ref = { apiVersion: API_VERSION, kind: "MySQLBackup", ...metadata };
    const { status } = (await getSandboxKubeClient().get<MySQLBackup & KubeObject>(ref)) ?? {};
    if (status?.phase === "Failed") throw new WaitAbandonedError(JSON.stringify(status.conditions));
    return status?.phase === "Succeeded" ? { value: status } : (status?.phase ?? "");
  });
}

afterAll(async () => {
  for (const ref of [NEW, OLD]) await deleteCluster(ref);
  await deleteNamespace(NAMESPACE, 300_000);
}, 900_000);

clusterTest(
  `every member has every row after restoring ${GIB} GiB and scaling from 1 to 3 instances`,
  async () => {
    const size = { size: `${Math.ceil(3 * GIB + 2)}Gi` };
    const own = { instances: 1, storage: size, deletion: { volumes: "delete" } } as const;
    const stores = [{ name: "disk", pvc: { claimName: "backups" } }];
    await applyManifests([
      { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } },
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "backups", namespace: NAMESPACE },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: size.size } } },
      },
    ]);
    const backup = { stores, archive: { enabled: false } };
    await applyCluster(OLD, { ...own, backup });
    await waitForClusterMembers(OLD, { members: ["old-0"] }, 600_000);
    await fill();
    expect(await countTableRows(OLD, "bulk")).toBe(ROWS);
    await backUp();
    await deleteCluster(OLD);
    await applyCluster(NEW, { ...own, backup, bootstrap: { restore: { backup: "whole" } } });
    await waitForClusterMembers(NEW, { members: ["new-0"] }, HOUR_MS);
    await applyCluster(NEW, { ...own, instances: 3, backup, bootstrap: { restore: { backup: "whole" } } });
    await waitForClusterMembers(NEW, { members: ["new-0", "new-1", "new-2"] }, HOUR_MS);
    const access = await readApplicationCredentials(NEW);
    const pods = await readInstancePods(NEW);
    expect(pods).toHaveLength(3);
    for (const { ip = "" } of pods) {
      const connection = await connectWithCredentials(access, ip, 5_000);
      const [[row]] = await connection.query<RowDataPacket[]>("SELECT COUNT(*) found FROM bulk");
      connection.destroy();
      expect(Number(row?.["found"])).toBe(ROWS);
    }
  },
  NEW,
);
