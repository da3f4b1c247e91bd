/** A failed backup stays visible until a backup to the same store has succeeded. */
import { beforeEach, expect, test } from "vitest";
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

async function reason(): Promise<string | undefined> {
  await harness.sweep();
  await harness.reconcile();
  return harness.condition("Recoverable").reason;
}

/** `store` is the one in the spec; `usedStore` is the one in the status of a backup that has started. */
function finish(name: string, phase: "Succeeded" | "Failed", store?: string, usedStore?: string) {
  harness.createBackup(name, { store });
  const status = {
    phase,
    endTime: new Date(harness.nowMs).toISOString(),
    store: SAMPLE_BACKUP_STORES.stores?.find((one) => one.name === usedStore),
    conditions: [{ type: "Failed", status: "True", message: "Access denied." }],
  };
  harness.kube.putStatus(harness.backup(name)!, status);
  return reason();
}

test.each([
  ["the store that it names", "disk", undefined, "disk"],
  ["the default store", undefined, undefined, "main"],
  ["the store that was the default when it started", undefined, "disk", "disk"],
])("a failed backup is resolved only by a success in %s", async (_, named, used, same) => {
  const other = same === "main" ? "disk" : "main";
  await finish("broken", "Failed", named, used);
  expect(await finish("elsewhere", "Succeeded", other)).toBe("BackupFailed");
  expect(harness.condition("Recoverable").message).toMatch(
    new RegExp(`^Backup broken failed: Access denied.* store ${same}`),
  );
  harness.restartController();
  expect(await reason()).toBe("BackupFailed");
  expect(await finish("repaired", "Succeeded", same)).toBe(HEALTHY_REASON);
});

test("reports the older failure when only the newer one of two stores is resolved", async () => {
  await finish("older", "Failed", "disk");
  await finish("newer", "Failed", "main");
  await finish("repaired", "Succeeded", "main");
  expect(harness.condition("Recoverable").message).toMatch(/^Backup older failed: /);
});

test.each([
  [
    "its store is removed",
    () => harness.applySpec({ backup: { stores: SAMPLE_BACKUP_STORES.stores?.slice(0, 1) } }),
  ],
  ["its MySQLBackup is deleted", () => harness.kube.objects.delete("MySQLBackup retail/broken")],
])("stops reporting a failure when %s", async (_, dismiss) => {
  await finish("broken", "Failed", "disk");
  expect(await finish("elsewhere", "Succeeded", "main")).toBe("BackupFailed");
  dismiss();
  expect(await reason()).toBe(HEALTHY_REASON);
});
