/** Tests how the controller follows a cluster into a new history. */
import { beforeEach, describe, expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupScheduleSpec } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import {
  buildDailyBackup as backup,
  buildIdleSchedule,
  buildServingCluster as cluster,
  onDay,
} from "../../../test/kit/controller/retentionFixtures";
import { chooseBase } from "./chooseBase";
import { BackupHistoryCache } from "./historyCache";
import { buildTimelineStatus, findHistoryWithoutBackup } from "./newHistory";

const now = new Date(onDay(20));
const OLD = backup("old", 1);
const forked = cluster("real", { backup: { timelineStarts: [onDay(2)] } });
const copy: MySQLCluster = {
  ...cluster("real"),
  metadata: { name: "shop", namespace: "retail", uid: "2", annotations: { [ANNOTATION.backupWriter]: "1" } },
};
const inNew = (more: Parameters<typeof backup>[2] = {}) => backup("new", 3, { folder: "new", ...more });

test.each<[string, MySQLCluster, MySQLBackup[], string | undefined, Partial<MySQLBackupScheduleSpec>?]>([
  ["a re-created cluster", cluster("new"), [OLD], "new"],
  ["a restored cluster", cluster("new", { formerClusterIds: ["real"] }), [], "new"],
  ["a new timeline", forked, [OLD], `real@${onDay(2)}`],
  ["a copy", copy, [], "real-copy-2"],
  ["a history that has only a dump", cluster("new"), [OLD, inNew({ spec: { method: "dump" } })], "new"],
  ["a history that has only a guest's backup", cluster("new"), [OLD, inNew({ namespace: "guest" })], "new"],
  ["no brand-new cluster", cluster("new"), [], undefined],
  ["no history that has a backup", cluster("new"), [OLD, inNew()], undefined],
  ["no history that is being backed up", cluster("new"), [OLD, { ...inNew(), status: {} }], undefined],
  ["no cluster without a primary", cluster("new", { primary: undefined }), [OLD], undefined],
  ["no stopped cluster", cluster("new", {}, { stopped: true }), [OLD], undefined],
  ["nothing while suspended", cluster("new"), [OLD], undefined, { suspend: true }],
  ["nothing with partial dumps", cluster("new"), [OLD], undefined, { template: { databases: ["app"] } }],
])("ahead of its next run, a schedule backs up %s", (_, ...[target, backups, history, spec = {}]) =>
  expect(findHistoryWithoutBackup(buildIdleSchedule(spec), target, backups, now)).toBe(history),
);

describe("the schedule controller", () => {
  let harness: BackupTestHarness;
  beforeEach(() => {
    harness = new BackupTestHarness();
    harness.nowMs = now.getTime();
    [buildIdleSchedule(), OLD, cluster("second")].forEach((object) => harness.kube.put(object));
  });
  /** Sweeps, fails any new backup, and returns the number of backups. */
  async function sweepAfterMinutes(minutes: number): Promise<number> {
    harness.nowMs += minutes * 60_000;
    await harness.sweep();
    const all = harness.kube.all("MySQLBackup") as unknown as MySQLBackup[];
    for (const one of all) if (!one.status) harness.kube.putStatus(one, { phase: "Failed" });
    return all.length;
  }

  test("makes one attempt for each history, and at most one in 15 minutes", async () => {
    expect(await sweepAfterMinutes(0)).toBe(2);
    expect(harness.events("Started")).toEqual([
      expect.stringContaining("nightly-202611200230 ahead of the schedule"),
    ]);
    harness.kube.put(cluster("third"));
    expect(await sweepAfterMinutes(14)).toBe(2);
    expect(await sweepAfterMinutes(1)).toBe(3);
    harness.restartController();
    expect(await sweepAfterMinutes(60)).toBe(3);
  });
});

test("the status keeps the timelines that the archiver no longer reports", () => {
  const fork = { timeline: 3, cause: "diverged" } as const;
  const gap = { gtids: "", number: 9, after: onDay(4), until: onDay(5), fork };
  const state = { at: onDay(5), bytes: 0, gap, timelineStarts: [onDay(5, "02:30:00.000")] };
  const status = buildTimelineStatus({ timelineStarts: [onDay(2)] }, state);
  expect(status).toEqual({ timelineStarts: [onDay(2), onDay(5)], timelineEnds: [onDay(4)] });
  expect(buildTimelineStatus(status)).toEqual(status);
});

test("a backup of a former timeline is neither the last good backup nor a differential backup's base", () => {
  const store = { name: "disk", pvc: { claimName: "backups" } };
  const full = backup("old", 1, { status: { type: "full", store, location: "pvc://backups/real/base/old" } });
  const results = [[], [onDay(2)]].map((timelineStarts) => {
    const history = { folder: "real", timelineStarts };
    const cache = new BackupHistoryCache();
    cache.replaceAll([full]);
    cache.setHistory("retail/shop", history);
    const spec = { cluster: "shop", type: "differential" } as const;
    const { base } = chooseBase({ spec }, [full], { history, store, storeLocation: store, now });
    return [cache.summarise("retail/shop", () => true).lastSuccessful?.name, base?.metadata.name];
  });
  expect(results).toEqual([
    ["old", "old"],
    [undefined, undefined],
  ]);
});

test.each([
  ["allowedNamespaces", true],
  ["trustedNamespaces", undefined],
])("the Job of a backup from one of the %s has isGuest: %s", async (list, isGuest) => {
  const harness = new BackupTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES, [list]: ["other"] });
  harness.createBackup("theirs", {}, "other");
  await harness.reconcile();
  expect(harness.jobs().map((job) => harness.getJobConfig(job)["isGuest"])).toEqual([isGuest]);
});
