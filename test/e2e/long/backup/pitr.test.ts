/** Tests point-in-time recovery to a time after the last backup and before an accidental DELETE and DROP. */
import { afterAll, beforeAll, expect } from "vitest";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, readCluster, type ClusterRef } from "../../../kit/cluster/read";
import {
  waitForArchiveToReach,
  createBackupAndWait,
  countTableRows,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../../support/backups";
import { E2E_NAMESPACE, clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const DIARY: ClusterRef = { namespace: E2E_NAMESPACE, name: "diary" };
const RESTORED: ClusterRef = { namespace: E2E_NAMESPACE, name: "diary-again" };
const CLAIM = "diary-backups";
const backup = {
  stores: [{ name: "disk", pvc: { claimName: CLAIM, path: "mysql" } }],
  archive: { interval: "5s" },
};
/** One instance is enough, because other tests cover clones and failovers. */
const SINGLE_INSTANCE = { instances: 1, deletion: { volumes: "delete" } };
const BATCH_ROWS = 500;

beforeAll(async () => {
  await createBackupClaim(CLAIM);
  await applyCluster(DIARY, { ...SINGLE_INSTANCE, backup });
  await waitForHealthyCluster(DIARY, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
}, 600_000);

afterAll(async () => {
  await deleteBackup("diary-first");
  await deleteCluster(RESTORED);
  await deleteCluster(DIARY);
}, 300_000);

async function write(from: number): Promise<void> {
  const pages = Array.from({ length: BATCH_ROWS }, (_, each) => `(${from + each}, 'page ${from + each}')`);
  await queryPrimary(DIARY, `INSERT INTO pages VALUES ${pages.join()}`);
}

async function now(): Promise<string> {
  const [row] = await queryPrimary(DIARY, "SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%H:%i:%s.%fZ') at");
  return String(row?.["at"]);
}

clusterTest(
  "point-in-time recovery restores the data from before a mistake into a new cluster",
  async () => {
    await queryPrimary(DIARY, "CREATE TABLE pages (id INT PRIMARY KEY, text VARCHAR(40))");
    await write(0);
    await createBackupAndWait("diary-first", { cluster: DIARY.name });
    await write(BATCH_ROWS);
    const before = await now();
    await queryPrimary(DIARY, "DELETE FROM pages WHERE id % 2 = 0");
    await queryPrimary(DIARY, "DROP TABLE pages");
    const after = Date.parse(await now());

    const { clusterId = "" } = (await readCluster(DIARY))?.status ?? {};
    // The status reports the recovery window in whole seconds.
    await waitForArchiveToReach(DIARY, after - 1_000);
    await applyCluster(RESTORED, {
      ...SINGLE_INSTANCE,
      backup,
      bootstrap: { restore: { store: "disk", path: clusterId, to: { time: before } } },
    });
    await waitForHealthyCluster(RESTORED, { deadlineMs: RESTORE_TIMEOUT_MS, instances: 1 });
    expect(await countTableRows(RESTORED, "pages")).toBe(2 * BATCH_ROWS);
    const { restored } = (await readCluster(RESTORED))?.status ?? {};
    expect(restored).toMatchObject({ path: expect.stringContaining(`${clusterId}/base/`) });
    expect(Date.parse(restored?.to ?? "")).toBeLessThanOrEqual(Date.parse(before));
    await queryPrimary(RESTORED, "INSERT INTO pages VALUES (-1, 'it goes on')");
  },
  RESTORED,
);
