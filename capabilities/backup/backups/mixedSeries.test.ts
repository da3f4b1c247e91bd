/** Backups while the instances run different MySQL series, and after such an upgrade was rolled back. */
import { beforeEach, expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import {
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
  SUCCESSFUL_BACKUP_RESULT,
} from "../../../test/kit/controller/backupHarness";

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  await harness.createReadyCluster({
    version: "8.0",
    update: { primary: "manual" },
    backup: SAMPLE_BACKUP_STORES,
  });
  await reportVersion("8.0.33");
});

async function reportVersion(mysqlVersion: string): Promise<void> {
  harness.agents.updateAllMembers({ mysqlVersion });
  await harness.sweep();
  await harness.reconcileTimes(2);
}

test.each([
  ["primary", "8.0"],
  ["2", "8.4"],
])("a backup from %s runs the image of that instance, MySQL %s", async (from, series) => {
  harness.applySpec({ ...harness.cluster().spec, version: "8.4" });
  harness.cluster().metadata.annotations!["porpoise.dev/upgrade-checked"] = "8.4";
  await harness.reconcile();
  harness.syncStatefulSets();
  await harness.reconcile();
  harness.syncStatefulSets();
  expect(harness.kube.find<Pod>("Pod retail/shop-2-0")?.spec?.containers[0]?.image).toMatch(/:8\.4$/);
  harness.createBackup("during", { from });
  await harness.reconcile();
  expect(harness.jobs()[0]?.spec?.template.spec?.containers[0]?.image?.split(":").at(-1)).toBe(series);
});

test("a backup of a newer series counts only once the primary runs that series", async () => {
  for (const [name, version] of [
    ["before", "8.0.33"],
    ["during", "8.4.2"],
  ] as const) {
    harness.nowMs += 60_000;
    harness.createBackup(name);
    await harness.reconcile();
    harness.startJobs();
    const endedAt = new Date(harness.nowMs).toISOString();
    const job = harness.jobs().at(-1)!.metadata.name;
    harness.finishJob(job, { ...SUCCESSFUL_BACKUP_RESULT, version, endedAt });
    await harness.reconcile();
  }
  await reportVersion("8.0.33");
  expect(harness.condition("Recoverable").message).toMatch(/^The last successful backup is before /);
  harness.kube.objects.delete("MySQLBackup retail/before");
  await reportVersion("8.0.33");
  expect(harness.condition("Recoverable")).toMatchObject({
    status: "False",
    message: expect.stringMatching(/backup during .* is from MySQL 8\.4\.2/),
  });
  await reportVersion("8.4.2");
  expect(harness.condition("Recoverable").message).toMatch(/^The last successful backup is during /);
});
