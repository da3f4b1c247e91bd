/**
 * Tests snapshot backups of attached volumes: restores with and without binary logs, bootstrap from the
 * VolumeSnapshot itself, and the fallback for storage without online snapshots.
 */
import { afterAll, beforeAll, expect } from "vitest";
import type { MySQLClusterSpec } from "../../../../api/kinds/mysqlcluster";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../../sandbox/csi";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { getPrimaryAndTerm } from "../../../kit/faults/incident";
import { formatThrownValue } from "../../../kit/errors";
import { waitFor } from "../../../kit/waits";
import {
  waitForArchiveToReach,
  createBackupAndWait,
  countTableRows,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../../support/backups";
import { switchPrimaryTo } from "../../support/members";
import {
  E2E_NAMESPACE,
  clusterTest,
  LIGHT_WRITE_LOAD,
  HEALTHY_TIMEOUT_MS,
  runWithWriters,
} from "../../support/sharedCluster";
import { checkWriteGap } from "../../support/writeGap";

const named = (name: string): ClusterRef => ({ namespace: E2E_NAMESPACE, name });
const [DEPOT, AGAIN, BARE, STUBBORN] = ["depot", "depot-again", "depot-bare", "stubborn"].map(named) as [
  ClusterRef,
  ClusterRef,
  ClusterRef,
  ClusterRef,
];
const backup: MySQLClusterSpec["backup"] = {
  stores: [{ name: "disk", pvc: { claimName: "depot-backups" } }],
  archive: { interval: "5s" },
};
const storage = { size: "3Gi", storageClass: CSI_STORAGE_CLASSES.growing };
/** The size is deliberately too small: the restore must enlarge the volume to fit the snapshot. */
const SINGLE_INSTANCE = {
  instances: 1,
  storage: { ...storage, size: "1Gi" },
  deletion: { volumes: "delete" },
} as const;

beforeAll(async () => {
  await startCsiDriver();
  await createBackupClaim("depot-backups");
  await applyCluster(DEPOT, { storage, backup });
  await waitForHealthyCluster(DEPOT, { deadlineMs: HEALTHY_TIMEOUT_MS });
  await waitFor("the application's table", { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 1_000 }, () =>
    queryPrimary(DEPOT, "CREATE TABLE IF NOT EXISTS stock (id INT PRIMARY KEY)").then(
      () => ({ value: true }),
      formatThrownValue,
    ),
  );
}, 1_500_000);

afterAll(async () => {
  for (const name of ["depot-monday", "stubborn-monday"]) await deleteBackup(name);
  for (const ref of [DEPOT, AGAIN, BARE, STUBBORN]) await deleteCluster(ref);
}, 300_000);

clusterTest(
  "a snapshot backup of a replica is verified and causes at most a short write gap",
  () =>
    runWithWriters(
      {
        ref: DEPOT,
        instanceCount: 3,
        waitUntilSettled: () => waitForHealthyCluster(DEPOT, { deadlineMs: HEALTHY_TIMEOUT_MS }),
      },
      async (writers) => {
        await queryPrimary(DEPOT, "INSERT INTO stock VALUES (1), (2)");
        // This statement gets a GTID that InnoDB does not record.
        await queryPrimary(DEPOT, "DROP TABLE IF EXISTS nothing");
        const at = Date.now();
        const { status } = await createBackupAndWait("depot-monday", {
          cluster: DEPOT.name,
          method: "snapshot",
        });
        checkWriteGap("backup as a snapshot", writers, at);
        expect(status).toMatchObject({ verified: true });
        expect(status?.snapshot).toMatch(/^depot-monday-/);
        const { primary } = getPrimaryAndTerm(
          await waitForHealthyCluster(DEPOT, { deadlineMs: HEALTHY_TIMEOUT_MS }),
        );
        const again = Date.now();
        await switchPrimaryTo(DEPOT, primary === "depot-0" ? "depot-1" : "depot-0");
        checkWriteGap("baseline switchover for snapshots", writers, again);
      },
      LIGHT_WRITE_LOAD,
    ),
  DEPOT,
);

/** Restores the backup to a single-instance cluster and returns its row count. */
async function restoreAndCountRows(to?: { readonly latest: true }): Promise<number> {
  const restore = { backup: "depot-monday", ...(to && { to }) };
  await applyCluster(AGAIN, { ...SINGLE_INSTANCE, bootstrap: { restore } });
  await waitForHealthyCluster(AGAIN, { deadlineMs: RESTORE_TIMEOUT_MS, instances: 1 });
  const rows = await countTableRows(AGAIN, "stock");
  await deleteCluster(AGAIN);
  return rows;
}

clusterTest(
  "a snapshot backup is restored both as taken and rolled forward to the latest commit",
  async () => {
    await queryPrimary(DEPOT, "INSERT INTO stock VALUES (3)");
    const at = Date.now();
    expect(await restoreAndCountRows()).toBe(2);
    await waitForArchiveToReach(DEPOT, at);
    expect(await restoreAndCountRows({ latest: true })).toBe(3);
  },
  AGAIN,
);

clusterTest(
  "a cluster bootstraps directly from a VolumeSnapshot and clones its second instance",
  async () => {
    const { status } = await createBackupAndWait("depot-monday", { cluster: DEPOT.name, method: "snapshot" });
    const dataSource = { name: status?.snapshot ?? "" };
    await applyCluster(BARE, { instances: 2, storage: { ...storage, dataSource } });
    await waitForHealthyCluster(BARE, { deadlineMs: RESTORE_TIMEOUT_MS, instances: 2 });
    expect(await countTableRows(BARE, "stock")).toBe(2);
  },
  BARE,
);

clusterTest(
  "a backup falls back to a clone, with the reason, if attached volumes cannot be snapshotted",
  async () => {
    await applyCluster(STUBBORN, {
      instances: 1,
      backup,
      storage: { ...storage, storageClass: CSI_STORAGE_CLASSES.detachedSnapshots },
    });
    await waitForHealthyCluster(STUBBORN, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
    const { status } = await createBackupAndWait("stubborn-monday", {
      cluster: STUBBORN.name,
      method: "snapshot",
    });
    expect(status?.snapshot).toBeUndefined();
    expect(status?.noSnapshot).toMatch(
      /^StorageClass disks-detached-snapshots cannot snapshot a volume in use/,
    );
  },
  STUBBORN,
);
