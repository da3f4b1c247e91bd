/** A MySQLBackup with `method: dump` has the usual lifecycle, but a different command and store directory. */
import { beforeEach, expect, test } from "vitest";
import {
  SUCCESSFUL_BACKUP_RESULT,
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
} from "../../../test/kit/controller/backupHarness";

let w: BackupTestHarness;
beforeEach(async () => {
  w = new BackupTestHarness();
  await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

/** Runs the only backup's Job to completion. */
async function finish(): Promise<void> {
  const [job] = w.jobs();
  w.startJobs();
  w.finishJob(job?.metadata.name ?? "", SUCCESSFUL_BACKUP_RESULT);
  await w.run();
  w.collectGarbage();
}

/** Returns the backup that makes the cluster recoverable. */
const lastSuccessfulBackup = () => w.book.summarise("retail/shop", () => true).good?.name;

test("a dump of all databases counts as a backup of the cluster and reports its method", async () => {
  w.createBackup("nightly", { method: "dump" });
  await w.run();
  const [job] = w.jobs();
  expect(job?.spec?.template.spec?.containers[0]?.command).toContain("dump");
  const config = w.getJobConfig(job);
  expect(config).toMatchObject({ path: expect.stringMatching(/^[^/]+\/dump\/\d{8}T/), scratch: "/scratch" });
  expect(config).not.toHaveProperty("databases");
  await finish();
  expect(w.backup("nightly")?.status).toMatchObject({ phase: "Succeeded", verified: false });
  expect(w.describeBackup("nightly")).toMatch(
    /^Succeeded: Backed up 1Gi to \S+ in \w+\. Dumped with mysqld 9\.7\.4 from a clone of the data\.$/,
  );
  expect(lastSuccessfulBackup()).toBe("nightly");
});

test("a dump of selected databases does not count as a backup of the cluster", async () => {
  w.createBackup("nightly", { method: "dump", databases: ["shop"] });
  await w.run();
  expect(w.getJobConfig(w.jobs()[0])).toMatchObject({ databases: ["shop"] });
  await finish();
  expect(w.backup("nightly")?.status?.phase).toBe("Succeeded");
  expect(lastSuccessfulBackup()).toBeUndefined();
});
