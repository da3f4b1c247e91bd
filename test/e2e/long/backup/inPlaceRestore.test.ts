/** Tests in-place restores after an accidental DELETE, and then reverts or accepts them. */
import { afterAll, beforeAll, expect } from "vitest";
import type { RowDataPacket } from "mysql2/promise";
import type { MySQLRestoreSpec } from "../../../../api/kinds/mysqlrestore";
import { readApplicationCredentials, connectWithCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import {
  waitForHealthyCluster,
  readCluster,
  readInstancePods,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { formatThrownValue } from "../../../kit/errors";
import { waitFor } from "../../../kit/waits";
import {
  createBackupAndWait,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../../support/backups";
import { concludeRestore, createRestore, deleteRestore, waitForRestorePhase } from "../../support/restores";
import { E2E_NAMESPACE, clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const TILL: ClusterRef = { namespace: E2E_NAMESPACE, name: "till" };
const ROWS = 500;

async function countRowsPerMember(): Promise<number[]> {
  const access = await readApplicationCredentials(TILL);
  const counts = (await readInstancePods(TILL)).map(async ({ ip = "" }) => {
    const connection = await connectWithCredentials(access, ip, 5_000);
    const [rows] = await connection.query<RowDataPacket[]>("SELECT COUNT(*) found FROM sales");
    connection.destroy();
    return Number(rows[0]?.["found"]);
  });
  return Promise.all(counts);
}

/** Waits until the replicas have caught up and every member has this many rows. */
const waitForRowCount = (rows: number): Promise<unknown> =>
  waitFor(`${rows} rows on every member`, { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
    const counts = await countRowsPerMember();
    return counts.length === 3 && counts.every((count) => count === rows)
      ? { value: counts }
      : counts.join(", ");
  });

async function restore(name: string, overrides: Partial<MySQLRestoreSpec> = {}): Promise<void> {
  await createRestore(name, { cluster: TILL.name, backup: "till-monday", ...overrides });
  await waitForRestorePhase(name, "AwaitingConclusion");
  await waitForHealthyCluster(TILL, { deadlineMs: RESTORE_TIMEOUT_MS });
}

beforeAll(async () => {
  await createBackupClaim("till-backups");
  await applyCluster(TILL, { backup: { stores: [{ name: "disk", pvc: { claimName: "till-backups" } }] } });
  await waitForHealthyCluster(TILL, { deadlineMs: HEALTHY_TIMEOUT_MS });
  // The primary creates the application account only after it becomes writable.
  await waitFor("the application's table", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 }, () =>
    queryPrimary(TILL, "CREATE TABLE IF NOT EXISTS sales (id INT PRIMARY KEY)").then(
      () => ({ value: true }),
      formatThrownValue,
    ),
  );
  const numbers = Array.from({ length: ROWS }, (_, id) => `(${id})`);
  await queryPrimary(TILL, `INSERT INTO sales VALUES ${numbers.join()}`);
  await createBackupAndWait("till-monday", { cluster: TILL.name });
}, 900_000);

afterAll(async () => {
  for (const name of ["single", "first", "second"]) await deleteRestore(name);
  await deleteBackup("till-monday");
  await deleteCluster(TILL);
}, 300_000);

clusterTest(
  "a single database is restored online on every member, and the restore can be reverted",
  async () => {
    await queryPrimary(TILL, `DELETE FROM sales WHERE id >= ${ROWS / 2}`);
    const { clusterId } = (await readCluster(TILL))?.status ?? {};
    await restore("single", { databases: ["app"] });
    await waitForRowCount(ROWS);
    await concludeRestore("single", "revert");
    await waitForRestorePhase("single", "Reverted");
    await waitForRowCount(ROWS / 2);
    expect((await readCluster(TILL))?.status?.clusterId).toBe(clusterId);
    await queryPrimary(TILL, `INSERT INTO sales SELECT id + ${ROWS / 2} FROM sales`);
  },
  TILL,
);

clusterTest(
  "an in-place restore brings back deleted rows on every member and can be reverted",
  async () => {
    await queryPrimary(TILL, "INSERT INTO sales VALUES (-1), (-2)");
    await queryPrimary(TILL, `DELETE FROM sales WHERE id >= ${ROWS / 2}`);
    const pods = (await readInstancePods(TILL)).map(({ uid }) => uid).sort();
    await restore("first");
    expect(await countRowsPerMember()).toEqual([ROWS, ROWS, ROWS]);
    await concludeRestore("first", "revert");
    await waitForRestorePhase("first", "Reverted");
    await waitForHealthyCluster(TILL, { deadlineMs: RESTORE_TIMEOUT_MS });
    const before = ROWS / 2 + 2;
    expect(await countRowsPerMember()).toEqual([before, before, before]);
    expect((await readInstancePods(TILL)).map(({ uid }) => uid).sort()).toEqual(pods);
  },
  TILL,
);

clusterTest(
  "accepting an in-place restore keeps the restored data and later writes",
  async () => {
    await restore("second");
    await queryPrimary(TILL, "INSERT INTO sales VALUES (-3)");
    await concludeRestore("second", "accept");
    await waitForRestorePhase("second", "Accepted");
    expect(await countRowsPerMember()).toEqual([ROWS + 1, ROWS + 1, ROWS + 1]);
  },
  TILL,
);
