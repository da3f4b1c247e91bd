/** Runs the commands of docs/restore-tests.md on a one-instance cluster with encrypted backups. */
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import type { MySQLBackupSchedule } from "../../../../api/kinds/mysqlbackupschedule";
import { applyManifests, kubectl, kubectlJson } from "../../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { applyCluster, deleteCluster } from "../../../kit/cluster/create";
import { waitForHealthyCluster, type ClusterRef } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { readDocCodeBlocks } from "../../../samples/docCommands";
import { createBackupClaim, queryPrimary, waitForArchiveToReach } from "../../support/backups";
import { runInUserShell } from "../../changes/userShell";
import { clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const namespace = "restore-tests";
const SHOP: ClusterRef = { namespace, name: "shop" };
const directory = mkdtempSync(join(tmpdir(), "porpoise-manual-"));

const run = (commands: string) => runInUserShell([commands], { namespace, directory });

const waitForResult = (reason: string) =>
  waitFor(`a restore test with result ${reason}`, { deadlineMs: 240_000, intervalMs: 2_000 }, async () => {
    const { status } = await kubectlJson<MySQLBackupSchedule>(["-n", namespace, "get", "mysched", "nightly"]);
    const { phase, lastResult } = status?.restoreTest ?? {};
    return phase === "Scheduled" && lastResult?.reason === reason
      ? { value: status?.restoreTest }
      : JSON.stringify(status);
  });

const waitForCleanup = () =>
  waitFor("the test's objects to be deleted", { deadlineMs: 90_000, intervalMs: 2_000 }, async () => {
    const names = await kubectl(["-n", namespace, "get", "job,pod,pvc,sa,role,rolebinding", "-o", "name"]);
    return names.includes("/test-nightly-") ? names : { value: undefined };
  });

beforeAll(async () => {
  symlinkSync(join(CHECKOUT_ROOT, "examples"), join(directory, "examples"));
  await createBackupClaim("backups", namespace);
  const stringData = { key: "0123456789abcdef".repeat(4) };
  await applyManifests([
    { apiVersion: "v1", kind: "Secret", metadata: { name: "backup-key", namespace }, stringData },
  ]);
  await applyCluster(SHOP, {
    instances: 1,
    deletion: { volumes: "delete" },
    backup: {
      stores: [{ name: "disk", pvc: { claimName: "backups" } }],
      archive: { interval: "5s" },
      encryption: { secretName: "backup-key" },
    },
  });
  await waitForHealthyCluster(SHOP, { deadlineMs: HEALTHY_TIMEOUT_MS, instances: 1 });
}, 600_000);

afterAll(async () => {
  rmSync(directory, { recursive: true, force: true });
  await deleteCluster(SHOP);
  await kubectl(["delete", "namespace", namespace, "--ignore-not-found", "--wait=false"]);
}, 300_000);

clusterTest(
  "the manual's restore test fails without recent orders, passes once one is archived, and cleans up both times",
  async () => {
    const [enable, repeat] = readDocCodeBlocks("restore-tests.md").filter(
      ({ language }) => language === "sh",
    );
    await queryPrimary(SHOP, "CREATE TABLE orders (id INT PRIMARY KEY, created_at TIMESTAMP)");
    expect(await run(enable.text)).toContain("returned NULL on the restored data");
    await waitForResult("AssertionFailed");

    await queryPrimary(SHOP, "INSERT INTO orders VALUES (1, NOW())");
    const committedMs = Date.now();
    await waitForCleanup();
    // The status reports the recovery window in whole seconds, so it needs a commit in a later second.
    await queryPrimary(SHOP, "INSERT INTO orders VALUES (2 + SLEEP(1), NOW())");
    await waitForArchiveToReach(SHOP, committedMs);
    await run(repeat.text);
    const { lastSuccess } = (await waitForResult("Succeeded")) ?? {};
    expect(lastSuccess).toMatchObject({
      recoverySeconds: expect.any(Number),
      restoredTo: expect.any(String),
    });
    expect(await run("kubectl porpoise status shop")).toMatch(
      /Restore test +nightly: last passed .* recovery time/,
    );
    await waitForCleanup();
  },
  SHOP,
);
