/** Follows docs/differential-backups.md on a cluster with one instance. */
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { getBackupSizeBytes, type MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import { kubectlJson } from "../../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { applyCluster, deleteCluster, deleteNamespace } from "../../../kit/cluster/create";
import type { ClusterRef } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { readDocCodeBlocks, readDocCommands } from "../../../samples/docCommands";
import { createBackupClaim, queryPrimary, RESTORE_TIMEOUT_MS } from "../../support/backups";
import { runInUserShell } from "../../changes/userShell";
import { waitForClusterMembers } from "../../support/members";
import { clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const PAGE = "differential-backups.md";
const namespace = "differential";
const SHOP: ClusterRef = { namespace, name: "shop" };
const RESTORED: ClusterRef = { namespace, name: "shop-restored" };
let directory: string;

const run = (...lines: string[]) => runInUserShell(lines, { namespace, directory });
const followManual = (mark: string) => run(...readDocCommands(mark, PAGE));
const readBackup = (name: string) => kubectlJson<MySQLBackup>(["-n", namespace, "get", "mysqlbackup", name]);
const readRows = (ref: ClusterRef) =>
  queryPrimary(ref, "SELECT id, CRC32(receipt) digest FROM sales ORDER BY id");

const waitUntilInUse = (name: string): Promise<string> =>
  waitFor(`${name} to be in use`, { deadlineMs: 60_000, intervalMs: 500 }, async () => {
    const failed = (await readBackup(name)).status?.conditions?.find(({ type }) => type === "Failed");
    return failed?.reason === "InUse" ? { value: failed.message } : JSON.stringify(failed);
  });

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-differential-"));
  symlinkSync(join(CHECKOUT_ROOT, "examples"), join(directory, "examples"));
  await createBackupClaim("backups", namespace);
  // The sandbox's volumes are local, so the in-place restore needs the store's volume on the member's node.
  await applyCluster(SHOP, {
    instances: 1,
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  });
  await waitForClusterMembers(SHOP, { members: ["shop-0"] }, HEALTHY_TIMEOUT_MS);
  await queryPrimary(SHOP, "CREATE TABLE sales (id INT PRIMARY KEY, receipt VARBINARY(1024))");
  const rows = Array.from({ length: 10_000 }, (_, id) => `(${id}, RANDOM_BYTES(1024))`);
  await queryPrimary(SHOP, `INSERT INTO sales VALUES ${rows.join()}`);
});

afterAll(async () => {
  rmSync(directory, { recursive: true, force: true });
  await deleteNamespace(namespace);
});

clusterTest(
  "a differential backup restores every row after an attempt to delete its base",
  async () => {
    const schedule = readDocCodeBlocks(PAGE).find(({ language }) => language === "yaml")?.text;
    await run(`kubectl apply --dry-run=server -f - <<EOF\n${schedule}EOF`);
    await followManual("full");
    await queryPrimary(SHOP, "UPDATE sales SET receipt = RANDOM_BYTES(1024) WHERE id % 1000 = 0");
    await queryPrimary(SHOP, "DELETE FROM sales WHERE id = 7");
    await queryPrimary(SHOP, "INSERT INTO sales VALUES (10000, 'new'), (10001, 'newer')");
    const expected = await readRows(SHOP);
    expect(expected).toHaveLength(10_001);
    expect(await followManual("differential")).toMatch(/^changes .* differential +before$/m);
    const fullBytes = getBackupSizeBytes(await readBackup("before")) ?? 0;
    expect(getBackupSizeBytes(await readBackup("changes"))).toBeLessThan(fullBytes / 2);

    const warnings = await run("exec 2>&1", ...readDocCommands("delete base", PAGE));
    expect.soft(warnings).toContain("before is the base of differential backup changes");
    expect(await waitUntilInUse("before")).toContain("differential backup changes");

    await queryPrimary(SHOP, "DELETE FROM sales WHERE id >= 9000");
    await followManual("new cluster");
    await waitForClusterMembers(RESTORED, { members: ["shop-restored-0"] }, RESTORE_TIMEOUT_MS);
    expect(await readRows(RESTORED)).toEqual(expected);
    await deleteCluster(RESTORED);

    // Both backups are deleted while the restore reads them.
    const restoreCommands = readDocCommands("in place", PAGE);
    await run(...restoreCommands.slice(0, -1));
    await waitFor("the restore's pod", { deadlineMs: 60_000, intervalMs: 500 }, async () => {
      const pods = await run("kubectl get pods -o name");
      return pods.includes("pod/undo-") ? { value: undefined } : pods;
    });
    await run("kubectl delete mysqlbackup changes --wait=false");
    expect(await waitUntilInUse("changes")).toContain("the restore in pod undo-");
    expect(await run(...restoreCommands.slice(-1))).toContain("AwaitingConclusion");
    await waitForClusterMembers(SHOP, { members: ["shop-0"] }, RESTORE_TIMEOUT_MS);
    expect(await readRows(SHOP)).toEqual(expected);

    await run("kubectl wait mysqlbackup/before --for=delete --timeout=150s");
    expect(await run("kubectl get events --field-selector=involvedObject.name=before")).toContain(
      "Deleted pvc://",
    );
  },
  SHOP,
);
