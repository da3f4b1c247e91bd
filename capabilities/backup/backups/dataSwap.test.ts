/** Tests which cluster ID backups get around a data swap, what interrupted backups report, and that proxies stay. */
import { beforeEach, describe, expect, test } from "vitest";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import type { ProxyDeployment } from "../../core/lookups/proxies";
import { BackupHistoryCache } from "./historyCache";

let w: RestoreTestHarness;
beforeEach(async () => {
  w = new RestoreTestHarness();
  const restores = { open: w.restores, rules: () => [] };
  const backups = { open: w.open, book: w.book, rules: () => [] };
  w.ports = { ...w.ports, reconcilers: createTestReconcilers({ restores, backups }) };
  await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  await w.sweep();
});
const reconcileTimes = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await w.run();
};
const backupClusterId = (name: string) => w.backup(name)?.status?.path?.split("/")[0];
const clusterId = () => w.cluster().metadata.annotations?.["porpoise.dev/cluster-id"];

/** Advances MySQLRestore "back" to just before the swap. */
async function closeForSwap(): Promise<void> {
  w.createRestore("back");
  await reconcileTimes(2);
  w.startJobs();
  w.finishJob(w.getRestoreJobName("back"), SUCCESSFUL_BACKUP_RESULT);
  await w.run();
  w.openMembers("shop-1");
  await reconcileTimes(2);
  w.closeMembers();
}

async function completeSwap(): Promise<void> {
  await w.run();
  w.completeDataSwap("shop-1");
  await w.run();
}

async function completeBackup(name: string): Promise<void> {
  w.createBackup(name);
  await w.run();
  w.startJobs();
  const job = w.jobs().find(({ metadata }) => metadata.name.startsWith(`${name}-`));
  w.finishJob(job?.metadata.name ?? "", {
    ...SUCCESSFUL_BACKUP_RESULT,
    endedAt: new Date(w.nowMs).toISOString(),
  });
  await reconcileTimes(2);
}

describe("backups during an in-place restore", () => {
  test("a queued backup starts only after the new cluster ID is recorded", async () => {
    const former = clusterId();
    await closeForSwap();
    w.createBackup("after");
    await w.run();
    expect(w.describeBackup("after")).toBe(
      "Pending: Waiting for MySQLRestore back to finish swapping the data.",
    );
    await completeSwap(); // The member is now the primary, but its cluster ID is not recorded yet.
    expect(w.backup("after")?.status?.path).toBeUndefined();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    expect(backupClusterId("after")).toBe(clusterId());
    expect(backupClusterId("after")).not.toBe(former);
  });

  test("an interrupted backup names the restore as the cause", async () => {
    w.createBackup("during");
    await w.run();
    w.startJobs();
    await closeForSwap();
    w.finishJob(`during-00000001`, { error: "copying from shop-1: it went away." }, 1);
    await w.run();
    expect(w.describeBackup("during")).toBe(
      "Failed: MySQLRestore back replaced the cluster's data during the backup.",
    );
  });

  test("a copy that continues across the swap fails, because its contents are unknown", async () => {
    w.createBackup("during");
    await w.run();
    w.startJobs();
    await closeForSwap();
    await completeSwap();
    w.openMembers("shop-1");
    await w.run();
    expect(w.describeBackup("during")).toBe(
      "Failed: MySQLRestore back replaced the cluster's data during the backup.",
    );
  });

  test("a backup whose pod is still pending moves to a path under the new cluster ID", async () => {
    w.createBackup("early");
    await w.run();
    const path = w.backup("early")?.status?.path;
    await closeForSwap();
    w.kube.put({ ...w.findJobPod("early-00000001")!, status: { phase: "Pending" } } as never);
    w.kube.put({
      ...w.backup("early")!,
      status: { ...w.backup("early")?.status, phase: "Pending" },
    } as never);
    await completeSwap();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    expect(w.backup("early")?.status?.path).not.toBe(path);
    expect(backupClusterId("early")).toBe(clusterId());
  });

  test("Recoverable and the backup age metric count only backups of the current data", async () => {
    await completeBackup("old");
    expect(w.condition("Recoverable")).toMatchObject({ status: "True" });
    expect(w.cluster().status?.backup?.last).toBeDefined();
    await closeForSwap();
    await completeSwap();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    expect(w.condition("Recoverable")).toMatchObject({ status: "False", reason: "BackupOverdue" });
    expect(w.condition("Recoverable").message).toMatch(
      /^shop has no successful backup of its current data: backup old \(\S+\) was taken before the data was replaced\. Create a MySQLBackup\.$/,
    );
    expect(w.cluster().status?.backup?.last).toBeUndefined();
    expect(w.book.listLastSuccessTimes()).toEqual([{ cluster: "retail/shop", endedSeconds: 0 }]);
    await completeBackup("new");
    expect(w.condition("Recoverable").message).toMatch(/^The last successful backup is new \(/);
  });
});

test("adds a missing full stop to a backup error in the Recoverable condition", async () => {
  await completeBackup("good");
  w.createBackup("bad");
  await w.run();
  w.startJobs();
  w.nowMs += 1_000;
  w.finishJob("bad-00000002", { error: "s3: access denied" }, 1);
  await reconcileTimes(2);
  expect(w.condition("Recoverable").message).toMatch(
    /^Backup bad failed: s3: access denied\. The last successful backup is good/,
  );
});

test("counts all of a cluster's backups until its cluster ID is known", () => {
  const book = new BackupHistoryCache();
  const backup = (name: string, path: string) =>
    ({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLBackup",
      spec: { cluster: "shop" },
      metadata: { name, namespace: "retail" },
      status: { phase: "Succeeded", path, endTime: "2026-11-21T12:00:00Z" },
    }) as const;
  book.update(backup("old", "a/base/1"));
  const good = () => book.summarise("retail/shop", () => true).good?.name;
  expect(good()).toBe("old");
  book.setHistory("retail/shop", { folder: "b" });
  expect(good()).toBeUndefined();
});

test("an in-place restore keeps the proxy pods, and a later quorum recovery replaces them", async () => {
  const readTemplate = () => w.kube.find<ProxyDeployment>("Deployment retail/shop-proxy")!.spec?.template;
  w.applySpec({ backup: SAMPLE_BACKUP_STORES, proxy: { type: "haproxy" } });
  w.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
  await reconcileTimes(2);
  const [before, former] = [readTemplate(), clusterId()];
  await closeForSwap();
  await completeSwap();
  w.openMembers("shop-1");
  await reconcileTimes(2);
  expect(clusterId()).not.toBe(former);
  expect(readTemplate()).toEqual(before);

  w.ports = { ...w.ports, reconcilers: createTestReconcilers() }; // These know of no restore.
  await reconcileTimes(2);
  expect(readTemplate()).toEqual(before);

  const recovered = { clusterId: "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f11", formerClusterIds: [clusterId()!] };
  w.simulateHealthyMembers(["shop-1"], recovered);
  await reconcileTimes(2);
  expect(JSON.stringify(readTemplate())).toContain(recovered.clusterId);
});
