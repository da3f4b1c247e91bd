/** A MySQLBackup with `method: dump` has the usual lifecycle, but a different command and store directory. */
import { beforeEach, expect, test } from "vitest";
import {
  SUCCESSFUL_BACKUP_RESULT,
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
} from "../../../test/kit/controller/backupHarness";

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

async function finish(): Promise<void> {
  const [job] = harness.jobs();
  harness.startJobs();
  harness.finishJob(job?.metadata.name ?? "", SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  harness.kube.collectGarbage();
}

const lastSuccessfulBackup = () =>
  harness.historyCache.summarise("retail/shop", () => true).lastSuccessful?.name;

test("a dump of all databases counts as a backup of the cluster and reports its method", async () => {
  harness.createBackup("nightly", { method: "dump" });
  await harness.reconcile();
  const [job] = harness.jobs();
  expect(job?.spec?.template.spec?.containers[0]?.command).toContain("dump");
  const config = harness.getJobConfig(job);
  expect(config).toMatchObject({ path: expect.stringMatching(/^[^/]+\/dump\/\d{8}T/), scratch: "/scratch" });
  expect(config).not.toHaveProperty("databases");
  await finish();
  expect(harness.backup("nightly")?.status).toMatchObject({ phase: "Succeeded", verified: false });
  expect(harness.describeBackup("nightly")).toMatch(
    /^Succeeded: Backed up 1Gi to \S+ in \w+\. Dumped with mysqld 9\.7\.4 from a clone of the data\.$/,
  );
  expect(lastSuccessfulBackup()).toBe("nightly");
});

test("a dump of selected databases does not count as a backup of the cluster", async () => {
  harness.createBackup("nightly", { method: "dump", databases: ["shop"] });
  await harness.reconcile();
  expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({ databases: ["shop"] });
  await finish();
  expect(harness.backup("nightly")?.status?.phase).toBe("Succeeded");
  expect(lastSuccessfulBackup()).toBeUndefined();
});
