/** Backups while the instances run different MySQL series, and after such an upgrade was rolled back. */
import { beforeEach, expect, test } from "vitest";
import type { Pod } from "../../../lib/kube/objects";
import {
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
  SUCCESSFUL_BACKUP_RESULT,
} from "../../../test/kit/controller/backupHarness";

let world: BackupTestHarness;
beforeEach(async () => {
  world = new BackupTestHarness();
  await world.createReadyCluster({
    version: "8.0",
    update: { primary: "manual" },
    backup: SAMPLE_BACKUP_STORES,
  });
  await reportVersion("8.0.33");
});

async function reportVersion(mysqlVersion: string): Promise<void> {
  for (const [name, member] of world.agents.members)
    world.agents.members.set(name, { ...member, mysqlVersion });
  await world.sweep();
  await world.run();
  await world.run();
}

test.each([
  ["primary", "8.0"],
  ["2", "8.4"],
])("a backup from %s runs the image of that instance, MySQL %s", async (from, series) => {
  world.applySpec({ ...world.cluster().spec, version: "8.4" });
  world.cluster().metadata.annotations!["porpoise.dev/upgrade-checked"] = "8.4";
  await world.run();
  await world.run();
  world.syncStatefulSets();
  expect(world.kube.find<Pod>("Pod retail/shop-2-0")?.spec?.containers[0]?.image).toMatch(/:8\.4$/);
  world.createBackup("during", { from });
  await world.run();
  expect(world.jobs()[0]?.spec?.template.spec?.containers[0]?.image?.split(":").at(-1)).toBe(series);
});

test("a backup of a newer series counts only once the primary runs that series", async () => {
  for (const [name, version] of [
    ["before", "8.0.33"],
    ["during", "8.4.2"],
  ] as const) {
    world.nowMs += 60_000;
    world.createBackup(name);
    await world.run();
    world.startJobs();
    const endedAt = new Date(world.nowMs).toISOString();
    world.finishJob(world.jobs().at(-1)!.metadata.name, { ...SUCCESSFUL_BACKUP_RESULT, version, endedAt });
    await world.run();
  }
  await reportVersion("8.0.33");
  expect(world.condition("Recoverable").message).toMatch(/^The last successful backup is before /);
  world.kube.objects.delete("MySQLBackup retail/before");
  await reportVersion("8.0.33");
  expect(world.condition("Recoverable")).toMatchObject({
    status: "False",
    message: expect.stringMatching(/backup during .* is from MySQL 8\.4\.2/),
  });
  await reportVersion("8.4.2");
  expect(world.condition("Recoverable").message).toMatch(/^The last successful backup is during /);
});
