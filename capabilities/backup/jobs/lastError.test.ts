/** An error of a backup or of the archive stays visible until what failed has succeeded. */
import { beforeEach, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

let w: ArchiveTestHarness;
beforeEach(async () => {
  w = new ArchiveTestHarness();
  await w.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, job: { retries: 1 } } });
  await w.run();
  w.startPod();
  w.createBackup("first");
  w.kube.put({ ...w.backup("first")!, status: { phase: "Succeeded", endTime: now() } } as KubeObject);
  await w.sweep();
  await w.run();
});

const now = (): string => new Date(w.nowMs).toISOString();
async function reasonAfter(change: () => void): Promise<string | undefined> {
  change();
  await w.run();
  return w.condition("Recoverable").reason;
}

test("reports a fork with its remedy, as a condition and as an event", async () => {
  const gap = { until: now(), gtids: "", number: 4, fork: { timeline: 2, cause: "diverged" } } as const;
  expect(await reasonAfter(() => w.reportArchiveState({ to: now(), gap }))).toBe("ArchiveGap");
  expect(w.events("ArchiveGap")).toEqual([
    expect.stringMatching(/started timeline 2 .* Create a MySQLBackup/),
  ]);
});

test("keeps a gap and the restorable window while a new archiver pod is silent or failing", async () => {
  const window = { from: now(), to: now() };
  await reasonAfter(() => w.reportArchiveState({ ...window, gap: { until: now(), gtids: "", number: 4 } }));
  const { restorableTo } = w.cluster().status!.backup!;
  expect(await reasonAfter(() => w.startPod())).toBe("ArchiveGap");
  expect(await reasonAfter(() => w.reportArchiveState({ problem: "no primary" }))).toBe("ArchiveGap");
  expect(w.cluster().status?.backup?.restorableTo).toBe(restorableTo);
  expect(w.events("ArchiveWhole")).toEqual([]);
  expect(await reasonAfter(() => w.reportArchiveState(window))).not.toBe("ArchiveGap");
  expect(w.events("ArchiveWhole")).toHaveLength(1);
});

test("keeps ArchiveBehind until an archiver has succeeded", async () => {
  const window = { from: now(), to: now() };
  w.nowMs += 160_000;
  expect(await reasonAfter(() => w.reportArchiveState({ ...window, problem: "access denied" }))).toBe(
    "ArchiveBehind",
  );
  expect(await reasonAfter(() => w.startPod())).toBe("ArchiveBehind");
  expect(await reasonAfter(() => w.reportArchiveState({ ...window, to: now() }))).not.toBe("ArchiveBehind");
});

test("keeps the error of a backup's failed attempt while the next attempt runs", async () => {
  const failed = () => w.backup("nightly")?.status?.conditions?.find(({ type }) => type === "Failed");
  w.createBackup("nightly");
  await w.run();
  w.startJobs();
  w.finishJob("nightly-00000002", { error: "Access denied." }, 1);
  await w.run();
  w.collectGarbage();
  w.nowMs += 60_000;
  await w.run();
  w.startJobs();
  await w.run();
  expect(w.backup("nightly")?.status?.phase).toBe("Running");
  expect(failed()).toMatchObject({
    status: "False",
    reason: "Error",
    message: "Attempt 1 failed: Access denied.",
  });
  w.finishJob("nightly-00000002", SUCCESSFUL_BACKUP_RESULT);
  await w.run();
  expect(failed()?.reason).not.toBe("Error");
});
