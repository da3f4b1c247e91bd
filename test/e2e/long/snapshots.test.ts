/**
 * Tests snapshot backups of attached volumes: restores with and without binary logs, bootstrap from the
 * VolumeSnapshot itself, and the fallback for storage without online snapshots.
 */
import { afterAll, beforeAll, expect } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { DISKS, startDisks } from "../../../sandbox/disks";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, type ClusterRef } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { errorText } from "../../../testkit/errors";
import { waitFor } from "../../../testkit/waits";
import { awaitArchive, backUp, countOf, deleteBackup, makeClaim, query, RESTORE_MS } from "../backups";
import { switchTo } from "../members";
import { NAMESPACE, scenario, UNHURRIED, WHOLE_MS, writingTo } from "../shop";
import { noteGap } from "../silence";

const named = (name: string): ClusterRef => ({ namespace: NAMESPACE, name });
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
const storage = { size: "3Gi", storageClass: DISKS.growing };
/** The size is deliberately too small: the restore must enlarge the volume to fit the snapshot. */
const ALONE = {
  instances: 1,
  storage: { ...storage, size: "1Gi" },
  deletion: { volumes: "delete" },
} as const;

beforeAll(async () => {
  await startDisks();
  await ensureNamespace(NAMESPACE);
  await makeClaim("depot-backups");
  await applyCluster(DEPOT, { storage, backup });
  await awaitHealthy(DEPOT, { deadlineMs: WHOLE_MS });
  await waitFor("the application's table", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, () =>
    query(DEPOT, "CREATE TABLE IF NOT EXISTS stock (id INT PRIMARY KEY)").then(
      () => ({ value: true }),
      errorText,
    ),
  );
}, 1_500_000);

afterAll(async () => {
  for (const name of ["depot-monday", "stubborn-monday"]) await deleteBackup(name);
  for (const ref of [DEPOT, AGAIN, BARE, STUBBORN]) await deleteCluster(ref);
}, 300_000);

scenario(
  "a snapshot backup of a replica is verified and causes at most a short write gap",
  () =>
    writingTo(
      { ref: DEPOT, copies: 3, settled: () => awaitHealthy(DEPOT, { deadlineMs: WHOLE_MS }) },
      async (writers) => {
        await query(DEPOT, "INSERT INTO stock VALUES (1), (2)");
        // This statement gets a GTID that InnoDB does not record.
        await query(DEPOT, "DROP TABLE IF EXISTS nothing");
        const at = Date.now();
        const { status } = await backUp("depot-monday", { cluster: DEPOT.name, method: "snapshot" });
        noteGap("backup as a snapshot", writers, at);
        expect(status).toMatchObject({ verified: true });
        expect(status?.snapshot).toMatch(/^depot-monday-/);
        const { primary } = leadershipOf(await awaitHealthy(DEPOT, { deadlineMs: WHOLE_MS }));
        const again = Date.now();
        await switchTo(DEPOT, primary === "depot-0" ? "depot-1" : "depot-0");
        noteGap("baseline switchover for snapshots", writers, again);
      },
      UNHURRIED,
    ),
  DEPOT,
);

/** Restores the backup to a single-instance cluster and returns its row count. */
async function restored(to?: { readonly latest: true }): Promise<number> {
  const restore = { backup: "depot-monday", ...(to && { to }) };
  await applyCluster(AGAIN, { ...ALONE, bootstrap: { restore } });
  await awaitHealthy(AGAIN, { deadlineMs: RESTORE_MS, instances: 1 });
  const rows = await countOf(AGAIN, "stock");
  await deleteCluster(AGAIN);
  return rows;
}

scenario(
  "a snapshot backup is restored both as taken and rolled forward to the latest commit",
  async () => {
    await query(DEPOT, "INSERT INTO stock VALUES (3)");
    const at = Date.now();
    expect(await restored()).toBe(2);
    await awaitArchive(DEPOT, at);
    expect(await restored({ latest: true })).toBe(3);
  },
  AGAIN,
);

scenario(
  "a cluster bootstraps directly from a VolumeSnapshot and clones its second instance",
  async () => {
    const { status } = await backUp("depot-monday", { cluster: DEPOT.name, method: "snapshot" });
    const dataSource = { name: status?.snapshot ?? "" };
    await applyCluster(BARE, { instances: 2, storage: { ...storage, dataSource } });
    await awaitHealthy(BARE, { deadlineMs: RESTORE_MS, instances: 2 });
    expect(await countOf(BARE, "stock")).toBe(2);
  },
  BARE,
);

scenario(
  "a backup falls back to a clone, with the reason, if attached volumes cannot be snapshotted",
  async () => {
    await applyCluster(STUBBORN, {
      instances: 1,
      backup,
      storage: { ...storage, storageClass: DISKS.detachedSnapshots },
    });
    await awaitHealthy(STUBBORN, { deadlineMs: WHOLE_MS, instances: 1 });
    const { status } = await backUp("stubborn-monday", { cluster: STUBBORN.name, method: "snapshot" });
    expect(status?.snapshot).toBeUndefined();
    expect(status?.noSnapshot).toMatch(
      /^StorageClass disks-detached-snapshots cannot snapshot a volume in use/,
    );
  },
  STUBBORN,
);
