/** Restores to `latest` with the longest archive interval, so that only a requested upload has the last rows. */
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect } from "vitest";
import { kubectl } from "../../../../sandbox/kube";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { runInUserShell } from "../../changes/userShell";
import {
  countTableRows,
  createBackupAndWait,
  createBackupClaim,
  deleteBackup,
  queryPrimary,
} from "../../support/backups";
import { clusterTest, E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const STALL: ClusterRef = { namespace: E2E_NAMESPACE, name: "stall" };
const COPY: ClusterRef = { ...STALL, name: "stall-copy" };

const restoreLatest = (flags: string): Promise<string> =>
  runInUserShell([`kubectl porpoise restore stall --to=latest --yes ${flags} 2>&1`], {
    namespace: E2E_NAMESPACE,
    directory: tmpdir(),
  });

beforeAll(async () => {
  await createBackupClaim("stall-backups");
  const backup = {
    stores: [{ name: "disk", pvc: { claimName: "stall-backups" } }],
    archive: { interval: "1h" },
  };
  await applyCluster(STALL, { instances: 1, backup, deletion: { volumes: "delete" } });
  await waitForHealthyCluster(STALL, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
  await queryPrimary(STALL, "CREATE TABLE prices (id INT PRIMARY KEY, price INT)");
  await createBackupAndWait("stall-monday", { cluster: STALL.name });
}, 600_000);

afterAll(async () => {
  await kubectl([
    "delete",
    "mysqlrestores",
    `--namespace=${E2E_NAMESPACE}`,
    "--selector=porpoise.dev/cluster=stall",
  ]);
  await deleteBackup("stall-monday");
  await Promise.all([deleteCluster(COPY), deleteCluster(STALL)]);
}, 300_000);

clusterTest(
  "latest restores the last commits into a new cluster",
  async () => {
    await queryPrimary(STALL, "INSERT INTO prices VALUES (1, 10)");
    expect(await restoreLatest(`--into=${COPY.name}`)).not.toMatch(/missing/i);
    expect(await countTableRows(COPY, "prices")).toBe(1);
  },
  STALL,
);

clusterTest(
  "latest restores a table's last commits, and reports an accepted conflict",
  async () => {
    await queryPrimary(STALL, "INSERT INTO prices VALUES (2, 20), (3, 30)");
    await queryPrimary(STALL, "UPDATE prices SET price = 0");
    const found = await runInUserShell(
      ["kubectl porpoise transactions stall --table=app.prices --kind=update -o json"],
      { namespace: E2E_NAMESPACE, directory: tmpdir() },
    );
    await queryPrimary(STALL, "UPDATE prices SET price = 35 WHERE id = 3");
    const gtid = /"gtid":"(.+?)"/.exec(found)?.[1];
    expect(await restoreLatest(`--table=app.prices --skip=${gtid} --accept-skip-conflicts`)).toMatch(
      /Warning: .* writes a row of app.prices/,
    );
    expect(await queryPrimary(STALL, "SELECT price FROM prices WHERE id > 1 ORDER BY id")).toEqual([
      { price: 20 },
      { price: 35 },
    ]);
  },
  STALL,
);
