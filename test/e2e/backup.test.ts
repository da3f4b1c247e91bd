/** Backs up the shared cluster to a volume under load, and bootstraps a new cluster from the backup. */
import { expect } from "vitest";
import { TABLE } from "../../testkit/clients/member";
import { deleteCluster, applyCluster } from "../../testkit/cluster/create";
import type { ClusterRef } from "../../testkit/cluster/read";
import { backUp, countOf, deleteBackup, makeClaim, query, RESTORE_MS } from "./backups";
import { awaitMembers, patchSpec } from "./members";
import { NAMESPACE, scenario, SHOP, underWriters, UNHURRIED } from "./shop";

const COPY: ClusterRef = { namespace: NAMESPACE, name: "shop-copy" };
const BACKUP = "shop-today";

scenario("a restored cluster has every row acknowledged before the backup and accepts writes", async () => {
  const rows = { before: NaN, after: NaN };
  await underWriters({ ...UNHURRIED, writers: 1 }, async () => {
    await makeClaim("shop-backups");
    await patchSpec(SHOP, { backup: { stores: [{ name: "disk", pvc: { claimName: "shop-backups" } }] } });
    rows.before = await countOf(SHOP, TABLE);
    const { status } = await backUp(BACKUP, { cluster: SHOP.name });
    expect(status).toMatchObject({ verified: true });
    rows.after = await countOf(SHOP, TABLE);
    expect(rows.after).toBeGreaterThan(rows.before);
  });
  const spec = {
    instances: 1,
    deletion: { volumes: "delete" },
    bootstrap: { restore: { backup: BACKUP } },
  };
  await applyCluster(COPY, spec);
  await awaitMembers(COPY, { members: ["shop-copy-0"] }, RESTORE_MS);
  const restored = await countOf(COPY, TABLE);
  expect(restored).toBeGreaterThanOrEqual(rows.before);
  expect(restored).toBeLessThanOrEqual(rows.after);
  await query(COPY, "CREATE TABLE here (id INT PRIMARY KEY)");
  await query(COPY, "INSERT INTO here VALUES (1)");
  await deleteCluster(COPY);
  await deleteBackup(BACKUP);
  await patchSpec(SHOP, { backup: null });
});
