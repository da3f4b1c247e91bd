/** An error of a backup or of the archive stays visible until what failed has succeeded. */
import { beforeEach, expect, test } from "vitest";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

let harness: ArchiveTestHarness;
beforeEach(async () => {
  harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, job: { retries: 1 } } });
  await harness.reconcile();
  harness.startPod();
  harness.createBackup("first");
  harness.kube.putStatus(harness.backup("first")!, { phase: "Succeeded", endTime: now() });
  await harness.sweep();
  await harness.reconcile();
});

const now = (): string => new Date(harness.nowMs).toISOString();
async function reasonAfter(change: () => void): Promise<string | undefined> {
  change();
  await harness.reconcile();
  return harness.condition("Recoverable").reason;
}

test("reports a fork with its remedy, as a condition and as an event", async () => {
  const gap = { until: now(), gtids: "", number: 4, fork: { timeline: 2, cause: "diverged" } } as const;
  expect(await reasonAfter(() => harness.reportArchiveState({ to: now(), gap }))).toBe("ArchiveGap");
  expect(harness.events("ArchiveGap")).toEqual([
    expect.stringMatching(/started timeline 2 .* Create a MySQLBackup/),
  ]);
});

test("keeps a gap and the restorable window while a new archiver pod is silent or failing", async () => {
  const window = { from: now(), to: now() };
  await reasonAfter(() =>
    harness.reportArchiveState({ ...window, gap: { until: now(), gtids: "", number: 4 } }),
  );
  const { restorableTo } = harness.cluster().status!.backup!;
  expect(await reasonAfter(() => harness.startPod())).toBe("ArchiveGap");
  expect(await reasonAfter(() => harness.reportArchiveState({ problem: "no primary" }))).toBe("ArchiveGap");
  expect(harness.cluster().status?.backup?.restorableTo).toBe(restorableTo);
  expect(harness.events("ArchiveWhole")).toEqual([]);
  expect(await reasonAfter(() => harness.reportArchiveState(window))).not.toBe("ArchiveGap");
  expect(harness.events("ArchiveWhole")).toHaveLength(1);
});

test("keeps ArchiveBehind until an archiver has succeeded", async () => {
  const window = { from: now(), to: now() };
  harness.nowMs += 160_000;
  expect(await reasonAfter(() => harness.reportArchiveState({ ...window, problem: "access denied" }))).toBe(
    "ArchiveBehind",
  );
  expect(await reasonAfter(() => harness.startPod())).toBe("ArchiveBehind");
  expect(await reasonAfter(() => harness.reportArchiveState({ ...window, to: now() }))).not.toBe(
    "ArchiveBehind",
  );
});

test("keeps the error of a backup's failed attempt while the next attempt runs", async () => {
  const failed = () => harness.backup("nightly")?.status?.conditions?.find(({ type }) => type === "Failed");
  harness.createBackup("nightly");
  await harness.reconcile();
  harness.startJobs();
  harness.finishJob("nightly-00000002", { error: "Access denied." }, 1);
  await harness.reconcile();
  harness.kube.collectGarbage();
  harness.nowMs += 60_000;
  await harness.reconcile();
  harness.startJobs();
  await harness.reconcile();
  expect(harness.backup("nightly")?.status?.phase).toBe("Running");
  const message = "Attempt 1 failed: Access denied.";
  expect(failed()).toMatchObject({ status: "False", reason: "Error", message });
  harness.finishJob("nightly-00000002", SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  expect(failed()?.reason).not.toBe("Error");
});
