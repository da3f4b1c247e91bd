/**
 * Tests which scheduled run is due and which backups expire, as pure decisions and through the controller.
 */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule, MySQLBackupScheduleSpec } from "../../../api/kinds/mysqlbackupschedule";
import { KubeError } from "../../../lib/kube/port";
import { BackupTestHarness } from "../../../test/kit/controller/backupHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { parseCronSchedule } from "../../../api/kinds/cronSchedule";
import { decideBackupSchedule, computeBackupOverdueCutoff, describeExpiry } from "./schedule";

const at = (time: string): Date => new Date(`2026-11-${time}Z`);
const schedule = (
  spec: Partial<MySQLBackupScheduleSpec> = {},
  status: MySQLBackupSchedule["status"] = { observedGeneration: 1, nextRun: "2026-11-21T02:30:00Z" },
): MySQLBackupSchedule => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLBackupSchedule",
  metadata: {
    name: "nightly",
    namespace: "retail",
    uid: "s1",
    generation: 1,
    creationTimestamp: "2026-11-01T00:00:00Z",
  },
  spec: { cluster: "shop", schedule: "30 2 * * *", ...spec },
  status,
});
const backupOnDay = (day: number, phase = "Succeeded"): MySQLBackup => {
  const date = `2026-11-${String(day).padStart(2, "0")}`;
  const time = `${date}T02:30:05Z`;
  const ended = phase === "Succeeded" || phase === "Failed";
  return {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackup",
    spec: { cluster: "shop" },
    metadata: {
      name: `nightly-${date.replaceAll("-", "")}0230`,
      namespace: "retail",
      creationTimestamp: time,
    },
    status: {
      phase,
      ...(ended && { path: `5e0c/base/${date}` }),
      startTime: time,
      ...(ended && { endTime: `${date}T02:40:00Z` }),
    } as MySQLBackup["status"],
  };
};
const decide = (one: MySQLBackupSchedule, own: readonly MySQLBackup[], now: Date) =>
  decideBackupSchedule(one, own, { cron: parseCronSchedule(one.spec), now });

describe("schedule timing", () => {
  test.each<[string, Partial<MySQLBackupScheduleSpec>, Date, string | undefined]>([
    ["creates no backup before the scheduled time", {}, at("21T02:29:59"), undefined],
    ["creates a backup at the scheduled time", {}, at("21T02:30:10"), "nightly-202611210230"],
    [
      "creates a late backup within startDeadline",
      { startDeadline: "2h" },
      at("21T04:00:00"),
      "nightly-202611210230",
    ],
    ["skips a backup after startDeadline", { startDeadline: "1h" }, at("21T04:00:00"), undefined],
    [
      "uses the schedule's time zone",
      { schedule: "30 3 * * *", timeZone: "Europe/Berlin" },
      at("21T02:30:10"),
      "nightly-202611210230",
    ],
    ["creates no backup while suspended", { suspend: true }, at("21T02:30:10"), undefined],
  ])("%s", (_, spec, now, name) =>
    expect(decide(schedule(spec), [], now).toCreate?.metadata.name).toBe(name),
  );

  test("with immediate, creates the first backup straight away and only once", () => {
    const first = decide(schedule({ immediate: true }, {}), [], at("21T12:00:00"));
    expect(first.toCreate?.metadata.name).toBe("nightly-202611010000");
    const next = decide(schedule({ immediate: true }, first.status), [], at("21T12:00:30"));
    expect(next.toCreate).toBeUndefined();
    expect(next.status.nextRun).toBe("2026-11-22T02:30:00Z");
  });

  test("applies a changed schedule only to future runs", () => {
    const changed = {
      ...schedule({ schedule: "0 12 * * *" }),
      metadata: { ...schedule().metadata, generation: 2 },
    };
    const { toCreate, status } = decide(changed, [], at("21T13:00:00"));
    expect([toCreate, status.nextRun]).toEqual([undefined, "2026-11-22T12:00:00Z"]);
  });

  test("reports a schedule that never matches a date", () => {
    const { status } = decide(schedule({ schedule: "0 0 30 2 *" }), [], at("21T13:00:00"));
    const message =
      "spec.schedule: 0 0 30 2 * never matches a date. Use a cron expression such as 30 2 * * *.";
    expect(status).toMatchObject({
      phase: "Failed",
      conditions: [
        { type: "Ready", status: "False", reason: "Refused", message },
        { type: "Stalled", status: "True", reason: "Refused", message },
      ],
    });
  });
});

describe("B7: missed runs do not accumulate", () => {
  test("runs only the latest of two weeks of missed hourly runs", () => {
    const hourly = schedule(
      { schedule: "0 * * * *", startDeadline: "2h" },
      { observedGeneration: 1, nextRun: "2026-11-07T00:00:00Z" },
    );
    const { toCreate, status } = decide(hourly, [], at("21T12:20:00"));
    expect(toCreate?.metadata.name).toBe("nightly-202611211200");
    expect(status).toMatchObject({ lastRun: "2026-11-21T12:00:00Z", nextRun: "2026-11-21T13:00:00Z" });
  });

  test("with concurrency: forbid, skips a run with an event while the previous backup is running", () => {
    const { toCreate, events, status } = decide(schedule(), [backupOnDay(20, "Running")], at("21T02:30:10"));
    expect(toCreate).toBeUndefined();
    const message =
      "Skipped the backup scheduled for 2026-11-21T02:30:00Z: backup nightly-202611200230 has not finished.";
    expect(events).toEqual([{ reason: "Missed", message }]);
    expect(status.nextRun).toBe("2026-11-22T02:30:00Z");
  });

  test("with concurrency: queue, queues at most one backup", () => {
    const queue = schedule({ concurrency: "queue" });
    const begun = { ...backupOnDay(20, "Running"), status: { phase: "Running", path: "x" } } as MySQLBackup;
    expect(decide(queue, [begun], at("21T02:30:10")).toCreate).toBeDefined();
    expect(decide(queue, [begun, backupOnDay(19, "Pending")], at("21T02:30:10")).toCreate).toBeUndefined();
  });
});

describe("B10: backup retention", () => {
  const all = [15, 16, 17, 18, 19, 20].map((day) => backupOnDay(day));
  const gone = (keep: MySQLBackupScheduleSpec["keep"], own = all) =>
    decide(schedule({ keep }), own, at("21T02:00:00")).toDelete.map(({ metadata }) =>
      metadata.name.slice(14, 16),
    );

  test.each<[string, MySQLBackupScheduleSpec["keep"], string[]]>([
    ["keeps all backups without a rule", undefined, []],
    ["expires backups by count", { last: 4 }, ["15", "16"]],
    ["expires backups by age", { for: "3d" }, ["15", "16", "17"]],
    ["keeps a backup that matches either rule", { last: 2, for: "4d" }, ["15", "16"]],
    ["keeps one backup per week", { weekly: 1 }, ["15", "16", "17", "18", "19"]],
  ])("%s", (_, keep, names) => expect(gone(keep)).toEqual(names));

  test("keeps a backup with expires: never, even if it failed", () => {
    const wanted = (one: MySQLBackup): MySQLBackup => ({ ...one, spec: { ...one.spec, expires: "never" } });
    const failed = [11, 12, 13, 14].map((day) => backupOnDay(day, "Failed"));
    expect(gone({ last: 1 }, [wanted(backupOnDay(15)), backupOnDay(16), backupOnDay(20)])).toEqual(["16"]);
    expect(gone(undefined, [wanted(backupOnDay(10, "Failed")), ...failed])).toEqual(["11"]);
  });

  test("keeps the last successful backup when later backups have failed", () => {
    expect(
      gone({ for: "1d" }, [backupOnDay(10), backupOnDay(19, "Failed"), backupOnDay(20, "Failed")]),
    ).toEqual([]);
  });

  test("keeps the three newest failed backups", () => {
    const failed = [16, 17, 18, 19, 20].map((day) => backupOnDay(day, "Failed"));
    expect(gone(undefined, failed)).toEqual(["17", "16"]);
  });

  test("names the expired backups in one event", () => {
    const { toDelete } = decide(schedule({ keep: { last: 4 } }), all, at("21T02:00:00"));
    expect(describeExpiry(toDelete)).toEqual([
      { reason: "Expired", message: "Deleting expired backups: nightly-202611150230, nightly-202611160230." },
    ]);
  });
});

test("expects a successful backup since the second most recent run", () => {
  const clock = parseCronSchedule(schedule().spec);
  expect(computeBackupOverdueCutoff(schedule(), clock, at("21T12:00:00"))).toEqual(at("20T02:30:00"));
  expect(computeBackupOverdueCutoff(schedule({ suspend: true }), clock, at("21T12:00:00"))).toBeUndefined();
  const young = {
    ...schedule(),
    metadata: { ...schedule().metadata, creationTimestamp: "2026-11-20T12:00:00Z" },
  };
  expect(computeBackupOverdueCutoff(young, clock, at("21T12:00:00"))).toBeUndefined();
});

describe("the schedule controller", () => {
  let harness: BackupTestHarness;
  beforeEach(() => {
    harness = new BackupTestHarness();
    harness.nowMs = at("21T02:30:05").getTime();
  });
  const clusterWithStore = buildSampleCluster({
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  });
  const stored = () =>
    harness.kube.find("MySQLBackupSchedule retail/nightly") as unknown as MySQLBackupSchedule;

  test("creates a MySQLBackup with the schedule's name and template", async () => {
    harness.kube.put(clusterWithStore);
    harness.kube.put(schedule({ template: { store: "main", expires: "90d" } }));
    await harness.sweep();
    expect(harness.backup("nightly-202611210230")).toMatchObject({
      metadata: { labels: { "porpoise.dev/schedule": "nightly", "porpoise.dev/cluster": "shop" } },
      spec: { cluster: "shop", store: "main", expires: "90d" },
    });
    expect(stored().status).toMatchObject({ phase: "Active", lastRun: "2026-11-21T02:30:00Z" });
  });

  test("is not Ready until its cluster and store exist, or after the cluster is deleted", async () => {
    const sweep = async (): Promise<string> => {
      await harness.sweep();
      const ready = stored().status?.conditions?.find(({ type }) => type === "Ready");
      return `${stored().status?.phase} ${ready?.status} ${ready?.reason}: ${ready?.message}`;
    };
    const noCluster = "Pending False ClusterMissing: Waiting for cluster shop, which does not exist.";
    harness.kube.put(schedule({}, { observedGeneration: -1 }));
    expect(await sweep()).toBe(noCluster);
    harness.kube.put(buildSampleCluster());
    expect(await sweep()).toBe(
      "Pending False NoStore: Waiting for a store to be added to spec.backup.stores of cluster shop.",
    );
    harness.kube.put(buildSampleCluster({ backup: { stores: [{ name: "main", ref: { name: "vault" } }] } }));
    expect(await sweep()).toBe(
      "Pending False NoStore: Waiting for MySQLBackupStore vault, which does not exist.",
    );
    const metadata = { name: "vault", namespace: "retail" };
    const store = {
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLBackupStore",
      metadata,
      spec: { pvc: { claimName: "backups" } },
    };
    harness.kube.put(store);
    expect(await sweep()).toBe("Active True AsExpected: The schedule is active.");
    harness.kube.objects.delete("MySQLCluster retail/shop");
    expect(await sweep()).toBe(noCluster);
  });

  test("B6: recognises a backup that it created before a status write failed", async () => {
    harness.kube.put(schedule());
    const { patchStatus } = harness.kube;
    harness.kube.patchStatus = () => Promise.reject(new KubeError(500, "patch status", "away"));
    await harness.sweep();
    expect(stored().status?.lastRun).toBeUndefined();
    harness.kube.patchStatus = patchStatus;
    await harness.sweep();
    expect(stored().status?.lastRun).toBe("2026-11-21T02:30:00Z");
    expect(harness.kube.all("MySQLBackup")).toHaveLength(1);
  });

  test("deletes expired backups and reports the time of the last success", async () => {
    harness.kube.putStatus(buildSampleCluster(), { clusterId: "5e0c" });
    harness.kube.put(
      schedule({ keep: { last: 1 } }, { observedGeneration: 1, nextRun: "2026-11-22T02:30:00Z" }),
    );
    for (const backup of [backupOnDay(18), backupOnDay(17)]) {
      const labels = { "porpoise.dev/schedule": "nightly" };
      harness.kube.put({ ...backup, metadata: { ...backup.metadata, labels } });
    }
    await harness.sweep();
    expect(harness.kube.all("MySQLBackup").map(({ metadata }) => metadata.name)).toEqual([
      "nightly-202611180230",
    ]);
    expect(harness.kube.calls).toContain("delete MySQLBackup retail/nightly-202611170230");
    expect(stored().status?.lastSuccess).toBe("2026-11-18T02:40:00Z");
    const endedSeconds = at("18T02:40:00").getTime() / 1_000;
    expect(harness.historyCache.listLastSuccessTimes()).toEqual([{ cluster: "retail/shop", endedSeconds }]);
    expect(harness.historyCache.summarise("retail/shop", () => true).expectedSinceMs).toBe(
      at("20T02:30:00").getTime(),
    );
  });

  test.each([
    [{ schedule: "*/90 * * * *" }, /^spec\.schedule: steps cannot be greater .*; got \*\/90 \* \* \* \*\./],
    [{ timeZone: "Europe/Berlim" }, /^spec\.timeZone: unknown time zone; got Europe\/Berlim\./],
  ])("reports an invalid schedule that bypassed admission: %o", async (spec, message) => {
    harness.kube.put(schedule(spec, undefined));
    await harness.sweep();
    expect(stored().status).toMatchObject({
      phase: "Failed",
      conditions: [
        { type: "Ready", status: "False", reason: "Refused", message: expect.stringMatching(message) },
        { type: "Stalled", status: "True", reason: "Refused", message: expect.stringMatching(message) },
      ],
    });
    const { calls } = harness.kube;
    const before = calls.length;
    await harness.sweep();
    expect(calls).toHaveLength(before);
  });

  test("reports a skipped run in the status", async () => {
    harness.kube.put(clusterWithStore);
    harness.kube.put(schedule());
    const labels = { "porpoise.dev/schedule": "nightly" };
    const open = backupOnDay(20, "Running");
    harness.kube.put({ ...open, metadata: { ...open.metadata, labels } });
    await harness.sweep();
    expect(stored().status?.conditions?.[0]?.message).toBe(
      "The schedule is active. Skipped the backup scheduled for 2026-11-21T02:30:00Z: backup nightly-202611200230 has not finished.",
    );
  });

  test("reports a rejected backup once and still schedules the next run", async () => {
    harness.kube.put(schedule());
    harness.kube.create = async (object) => {
      if (object.kind === "MySQLBackup") throw new KubeError(422, "create", "spec.store: no");
      return harness.kube.write(object);
    };
    await harness.sweep();
    await harness.sweep();
    const message = "Failed to create MySQLBackup nightly-202611210230: create: spec.store: no";
    expect(harness.events("Failed")).toEqual([message]);
    expect(stored().status).toMatchObject({
      phase: "Failed",
      nextRun: "2026-11-22T02:30:00Z",
      conditions: [{ message }, { type: "Stalled", status: "True", message }],
    });
  });
});
