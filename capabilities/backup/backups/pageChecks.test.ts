/** Tests how the result of a backup's page verification reaches the cluster's status and the agents. */
import { beforeEach, expect, test } from "vitest";
import {
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
  SUCCESSFUL_BACKUP_RESULT,
} from "../../../test/kit/controller/backupHarness";

const suspectPage = { space: 7, file: "app/t.ibd", offset: 16_384, length: 16_384, sha256: "ab" };

let harness: BackupTestHarness;
let backupCount: number;
beforeEach(async () => {
  harness = new BackupTestHarness();
  backupCount = 0;
  await harness.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, job: { retries: 1 } } });
  harness.agents.updateMember("shop-1", { serverUuid: "first" });
});

const getChecks = () => harness.cluster().status?.backup?.pageChecks;
const getSuspects = () =>
  harness.agents.intents.get("shop-1-0.shop-instances.retail.svc")?.at(-1)?.suspectPages;

async function backUp(result: object, method: "clone" | "dump" = "clone"): Promise<void> {
  const name = `backup${++backupCount}`;
  harness.createBackup(name, { from: 1, method });
  await harness.reconcile();
  harness.startJobs();
  harness.finishJob(`${name}-0000000${backupCount}`, result, "error" in result ? 1 : 0);
  await harness.reconcile();
  await harness.reconcile();
}

test("a verification survives a restart of the controller, but not a clone of the member", async () => {
  await backUp(SUCCESSFUL_BACKUP_RESULT);
  harness.restartController();
  await harness.reconcile();
  expect(getChecks()).toMatchObject([{ instance: "shop-1", serverUuid: "first", passed: true }]);
  harness.agents.updateMember("shop-1", { serverUuid: "second" });
  await harness.reconcile();
  expect(getChecks()).toBeUndefined();
});

test("a corrupt copy revokes the verification, and the member is sent the page until a backup passes", async () => {
  await backUp(SUCCESSFUL_BACKUP_RESULT);
  await backUp({ error: "corrupt", corruption: { suspectPage } });
  expect(getChecks()).toMatchObject([{ passed: false }]);
  expect(getSuspects()).toEqual({ first: suspectPage });
  await backUp(SUCCESSFUL_BACKUP_RESULT);
  expect(getSuspects()).toBeUndefined();
});

test("neither a dump nor another error says anything about the pages", async () => {
  await backUp(SUCCESSFUL_BACKUP_RESULT, "dump");
  await backUp({ error: "s3: access denied" });
  expect(harness.backup("backup1")?.status?.phase).toBe("Succeeded");
  expect(getChecks()).toBeUndefined();
});
