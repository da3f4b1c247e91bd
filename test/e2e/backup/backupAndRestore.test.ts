/** Backs up the shared cluster to a volume under load, bootstraps a new cluster from it, and restores that in place. */
import { expect } from "vitest";
import { WRITE_LOAD_TABLE } from "../../kit/clients/member";
import { deleteCluster, applyCluster } from "../../kit/cluster/create";
import type { ClusterRef } from "../../kit/cluster/read";
import {
  createBackupAndWait,
  countTableRows,
  deleteBackup,
  createBackupClaim,
  queryPrimary,
  RESTORE_TIMEOUT_MS,
} from "../support/backups";
import { waitForClusterMembers, patchClusterSpec } from "../support/members";
import { createRestore, deleteRestore, waitForRestorePhase } from "../support/restores";
import {
  E2E_NAMESPACE,
  clusterTest,
  SHOP_CLUSTER,
  runUnderWriteLoad,
  LIGHT_WRITE_LOAD,
} from "../support/sharedCluster";

const COPY: ClusterRef = { namespace: E2E_NAMESPACE, name: "shop-copy" };
const BACKUP = "shop-today";

clusterTest(
  "a restored cluster has every row acknowledged before the backup, accepts writes and can be restored in place",
  async () => {
    const rows = { before: NaN, after: NaN };
    await runUnderWriteLoad({ ...LIGHT_WRITE_LOAD, writers: 1 }, async () => {
      await createBackupClaim("shop-backups");
      await patchClusterSpec(SHOP_CLUSTER, {
        backup: { stores: [{ name: "disk", pvc: { claimName: "shop-backups" } }] },
      });
      rows.before = await countTableRows(SHOP_CLUSTER, WRITE_LOAD_TABLE);
      const { status } = await createBackupAndWait(BACKUP, { cluster: SHOP_CLUSTER.name });
      expect(status).toMatchObject({ verified: true });
      rows.after = await countTableRows(SHOP_CLUSTER, WRITE_LOAD_TABLE);
      expect(rows.after).toBeGreaterThan(rows.before);
    });
    const spec = {
      instances: 1,
      deletion: { volumes: "delete" },
      bootstrap: { restore: { backup: BACKUP } },
    };
    await applyCluster(COPY, spec);
    await waitForClusterMembers(COPY, { members: ["shop-copy-0"] }, RESTORE_TIMEOUT_MS);
    const restored = await countTableRows(COPY, WRITE_LOAD_TABLE);
    expect(restored).toBeGreaterThanOrEqual(rows.before);
    expect(restored).toBeLessThanOrEqual(rows.after);
    await queryPrimary(COPY, "CREATE TABLE here (id INT PRIMARY KEY)");
    await queryPrimary(COPY, "INSERT INTO here VALUES (1)");
    await queryPrimary(COPY, `DELETE FROM ${WRITE_LOAD_TABLE}`);
    await createRestore("undo", { cluster: COPY.name, backup: BACKUP });
    await waitForRestorePhase("undo", "AwaitingConclusion");
    expect(await countTableRows(COPY, WRITE_LOAD_TABLE)).toBe(restored);
    await queryPrimary(COPY, "CREATE TABLE here (id INT PRIMARY KEY)");
    await deleteRestore("undo");
    await deleteCluster(COPY);
    await deleteBackup(BACKUP);
    await patchClusterSpec(SHOP_CLUSTER, { backup: null });
  },
);
