/** Tests which cluster ID backups get around a data swap, what interrupted backups report, and that proxies stay. */
import { beforeEach, describe, expect, test } from "vitest";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import type { ProxyDeployment } from "../../core/lookups/proxies";
import { BackupHistoryCache } from "./historyCache";

let harness: RestoreTestHarness;
beforeEach(async () => {
  harness = new RestoreTestHarness();
  const restores = { openRecords: harness.openRestores, validate: () => [] };
  const backups = {
    openRecords: harness.openBackups,
    historyCache: harness.historyCache,
    validate: () => [],
  };
  harness.dependencies = {
    ...harness.dependencies,
    reconcilers: createTestReconcilers({ restores, backups }),
  };
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  await harness.sweep();
});
const backupClusterId = (name: string) => harness.backup(name)?.status?.path?.split("/")[0];
const clusterId = () => harness.cluster().metadata.annotations?.["porpoise.dev/cluster-id"];

/** Advances MySQLRestore "back" to just before the swap. */
async function closeForSwap(beforeClosing?: () => void): Promise<void> {
  harness.createRestore("back");
  await harness.reconcileTimes(2);
  harness.startJobs();
  harness.finishJob(harness.getRestoreJobName("back"), SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  beforeClosing?.();
  harness.openMembers("shop-1");
  await harness.reconcileTimes(2);
  harness.closeMembers();
}

async function completeSwap(): Promise<void> {
  await harness.reconcile();
  harness.completeDataSwap("shop-1");
  await harness.reconcile();
}

async function completeBackup(name: string): Promise<void> {
  harness.createBackup(name);
  await harness.reconcile();
  harness.startJobs();
  const job = harness.jobs().find(({ metadata }) => metadata.name.startsWith(`${name}-`));
  harness.finishJob(job?.metadata.name ?? "", {
    ...SUCCESSFUL_BACKUP_RESULT,
    endedAt: new Date(harness.nowMs).toISOString(),
  });
  await harness.reconcileTimes(2);
}

describe("backups during an in-place restore", () => {
  test("a queued backup starts only after the new cluster ID is recorded", async () => {
    const former = clusterId();
    await closeForSwap();
    harness.createBackup("after");
    await harness.reconcile();
    expect(harness.describeBackup("after")).toBe(
      "Pending: Waiting for MySQLRestore back to finish swapping the data (if it stalls, follow the advice in its status).",
    );
    await completeSwap(); // The member is now the primary, but its cluster ID is not recorded yet.
    expect(harness.backup("after")?.status?.path).toBeUndefined();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    expect(backupClusterId("after")).toBe(clusterId());
    expect(backupClusterId("after")).not.toBe(former);
  });

  test("a copy from the restoring member ends before it can read uncommitted data, and names the restore", async () => {
    harness.createBackup("during");
    await harness.reconcile();
    harness.startJobs();
    expect(harness.backup("during")?.status?.source).toBe("shop-1");
    await closeForSwap();
    await harness.reconcile();
    expect(harness.describeBackup("during")).toContain(
      "Pending: Attempt 1 failed: MySQLRestore back replaced the cluster's data during the backup.",
    );
  });

  test("a copy that continues across the swap is retried under the new cluster ID, because its contents are unknown", async () => {
    harness.createBackup("during");
    await harness.reconcile();
    harness.startJobs();
    await closeForSwap();
    await completeSwap();
    harness.openMembers("shop-1");
    await harness.reconcile();
    expect(harness.describeBackup("during")).toContain(
      "Pending: Attempt 1 failed: MySQLRestore back replaced the cluster's data during the backup.",
    );
    harness.kube.collectGarbage();
    harness.nowMs += 60_000;
    await harness.reconcileTimes(2);
    expect(backupClusterId("during")).toBe(clusterId());
  });

  test("a backup whose pod is still pending moves to a path under the new cluster ID", async () => {
    harness.createBackup("early");
    await harness.reconcile();
    const path = harness.backup("early")?.status?.path;
    await closeForSwap(() => {
      harness.kube.putStatus(harness.findJobPod("early-00000001")!, { phase: "Pending" });
      harness.kube.update(harness.backup("early")!, { status: { phase: "Pending" } });
    });
    await completeSwap();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    expect(harness.backup("early")?.status?.path).not.toBe(path);
    expect(backupClusterId("early")).toBe(clusterId());
  });

  test("Recoverable and the backup age metric count only backups of the current data", async () => {
    await completeBackup("old");
    expect(harness.condition("Recoverable")).toMatchObject({ status: "True" });
    expect(harness.cluster().status?.backup?.last).toBeDefined();
    await closeForSwap();
    await completeSwap();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    expect(harness.condition("Recoverable")).toMatchObject({ status: "False", reason: "BackupOverdue" });
    expect(harness.condition("Recoverable").message).toMatch(
      /^shop has no successful backup of its current data: backup old \(\S+\) was taken before the data was replaced\. Create a MySQLBackup\.$/,
    );
    expect(harness.cluster().status?.backup?.last).toBeUndefined();
    expect(harness.historyCache.listLastSuccessTimes()).toEqual([
      { cluster: "retail/shop", endedSeconds: 0 },
    ]);
    await completeBackup("new");
    expect(harness.condition("Recoverable").message).toMatch(/^The last successful backup is new \(/);
  });
});

test("adds a missing full stop to a backup error in the Recoverable condition", async () => {
  await completeBackup("good");
  harness.createBackup("bad");
  await harness.reconcile();
  harness.startJobs();
  harness.nowMs += 1_000;
  harness.finishJob("bad-00000002", { error: "s3: access denied" }, 1);
  await harness.reconcileTimes(2);
  expect(harness.condition("Recoverable").message).toMatch(
    /^Backup bad failed: s3: access denied\. The last successful backup is good/,
  );
});

test("counts all of a cluster's backups until its cluster ID is known", () => {
  const historyCache = new BackupHistoryCache();
  const backup = (name: string, path: string) =>
    ({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLBackup",
      spec: { cluster: "shop" },
      metadata: { name, namespace: "retail" },
      status: { phase: "Succeeded", path, endTime: "2026-11-21T12:00:00Z" },
    }) as const;
  historyCache.update(backup("old", "a/base/1"));
  const good = () => historyCache.summarise("retail/shop", () => true).lastSuccessful?.name;
  expect(good()).toBe("old");
  historyCache.setHistory("retail/shop", { folder: "b" });
  expect(good()).toBeUndefined();
});

test("an in-place restore keeps the proxy pods, and a later quorum recovery replaces them", async () => {
  const readTemplate = () =>
    harness.kube.find<ProxyDeployment>("Deployment retail/shop-proxy")!.spec?.template;
  harness.applySpec({ backup: SAMPLE_BACKUP_STORES, proxy: { type: "haproxy" } });
  harness.simulateHealthyMembers();
  await harness.reconcileTimes(2);
  const [before, former] = [readTemplate(), clusterId()];
  await closeForSwap();
  await completeSwap();
  harness.openMembers("shop-1");
  await harness.reconcileTimes(2);
  expect(clusterId()).not.toBe(former);
  expect(readTemplate()).toEqual(before);

  harness.dependencies = { ...harness.dependencies, reconcilers: createTestReconcilers() }; // These know of no restore.
  await harness.reconcileTimes(2);
  expect(readTemplate()).toEqual(before);

  const recovered = { clusterId: "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f11", formerClusterIds: [clusterId()!] };
  harness.simulateHealthyMembers(["shop-1"], recovered);
  await harness.reconcileTimes(2);
  expect(JSON.stringify(readTemplate())).toContain(recovered.clusterId);
});
