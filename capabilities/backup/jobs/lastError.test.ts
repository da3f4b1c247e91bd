/** An error of a backup or of the archive stays visible until what failed has succeeded. */
import { beforeEach, expect, test } from "vitest";
import type { KubeObject } from "../../../kube/objects";
import { PlayedArchive } from "../../../testkit/controller/playedArchive";
import { GOOD_RESULT, STORES } from "../../../testkit/controller/playedBackups";

let w: PlayedArchive;
beforeEach(async () => {
  w = new PlayedArchive();
  await w.ready({ backup: { ...STORES, job: { retries: 1 } } });
  await w.run();
  w.startPod();
  w.ask("first");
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
  expect(await reasonAfter(() => w.says({ to: now(), gap }))).toBe("ArchiveGap");
  expect(w.events("ArchiveGap")).toEqual([
    expect.stringMatching(/started timeline 2 .* Create a MySQLBackup/),
  ]);
});

test("keeps a gap and the restorable window while a new archiver pod is silent or failing", async () => {
  const window = { from: now(), to: now() };
  await reasonAfter(() => w.says({ ...window, gap: { until: now(), gtids: "", number: 4 } }));
  const { restorableTo } = w.cluster().status!.backup!;
  expect(await reasonAfter(() => w.startPod())).toBe("ArchiveGap");
  expect(await reasonAfter(() => w.says({ problem: "no primary" }))).toBe("ArchiveGap");
  expect(w.cluster().status?.backup?.restorableTo).toBe(restorableTo);
  expect(w.events("ArchiveWhole")).toEqual([]);
  expect(await reasonAfter(() => w.says(window))).not.toBe("ArchiveGap");
  expect(w.events("ArchiveWhole")).toHaveLength(1);
});

test("keeps ArchiveBehind until an archiver has succeeded", async () => {
  const window = { from: now(), to: now() };
  w.nowMs += 160_000;
  expect(await reasonAfter(() => w.says({ ...window, problem: "access denied" }))).toBe("ArchiveBehind");
  expect(await reasonAfter(() => w.startPod())).toBe("ArchiveBehind");
  expect(await reasonAfter(() => w.says({ ...window, to: now() }))).not.toBe("ArchiveBehind");
});

test("keeps the error of a backup's failed attempt while the next attempt runs", async () => {
  const failed = () => w.backup("nightly")?.status?.conditions?.find(({ type }) => type === "Failed");
  w.ask("nightly");
  await w.run();
  w.startJobs();
  w.end("nightly-00000002", { error: "Access denied." }, 1);
  await w.run();
  w.collect();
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
  w.end("nightly-00000002", GOOD_RESULT);
  await w.run();
  expect(failed()?.reason).not.toBe("Error");
});
