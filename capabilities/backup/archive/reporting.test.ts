/** Tests archive status, and the retention of binary logs and base backups, through complete reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let w: ArchiveTestHarness;
beforeEach(() => {
  w = new ArchiveTestHarness();
});

const startArchiver = async (more: MySQLClusterSpec["backup"] = {}): Promise<void> => {
  await w.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, ...more } });
  await w.run();
  w.startPod();
  await w.run();
};
const timestampAfter = (ms: number): string => new Date(w.nowMs + ms).toISOString();
const MINUTE = 60_000;

describe("the recovery window", () => {
  const readWindow = () => {
    const { restorableFrom, restorableTo, archiveLag } = w.cluster().status?.backup ?? {};
    return [restorableFrom, restorableTo, archiveLag];
  };

  test("is reported in the status and does not advance while the archiver is down", async () => {
    await startArchiver();
    const [from, to] = ["2026-11-20T02:00:00.5Z", timestampAfter(-10_000)];
    w.reportArchiveState({ from, to, lastCommit: to });
    await w.run();
    expect(readWindow()).toEqual(["2026-11-20T02:00:01Z", to.replace(".000", ""), "11s"]);
    w.startPod({ phase: "Pending" });
    w.nowMs += 3 * MINUTE;
    await w.run();
    expect(readWindow()).toEqual(["2026-11-20T02:00:01Z", to.replace(".000", ""), "3m"]);
    expect(w.condition("Recoverable").reason).not.toBe("ArchiveBehind");
  });

  test("stays in the status of a stopped cluster, which is not reported as behind", async () => {
    await startArchiver();
    const to = timestampAfter(-10_000);
    w.reportArchiveState({ from: to, to });
    await w.run();
    w.applySpec({ backup: SAMPLE_BACKUP_STORES, stopped: true });
    for (const name of SAMPLE_VOTER_NAMES) w.kube.objects.delete(`Pod retail/${name}-0`);
    w.agents.members.clear();
    await w.run();
    w.nowMs += 24 * 60 * MINUTE;
    await w.run();
    expect(w.condition("Recoverable").reason).not.toBe("ArchiveBehind");
    const moment = to.replace(".000", "");
    expect(readWindow()).toEqual([moment, moment, undefined]);
    expect(w.condition("Recoverable").reason).not.toBe("ArchiveBehind");
    expect(w.cluster().status?.backup?.keepingLogs).toBeUndefined();
  });

  test("advances only every five minutes on an idle cluster", async () => {
    await startArchiver();
    const lastCommit = timestampAfter(-MINUTE);
    w.reportArchiveState({ from: lastCommit, to: timestampAfter(0), lastCommit });
    await w.run();
    const first = readWindow();
    for (let i = 0; i < 8; i++) {
      w.nowMs += 30_000;
      w.reportArchiveState({ from: lastCommit, to: timestampAfter(0), lastCommit });
      await w.run();
    }
    expect(readWindow()).toEqual(first);
    w.nowMs += MINUTE;
    w.reportArchiveState({ from: lastCommit, to: timestampAfter(0), lastCommit });
    await w.run();
    expect(readWindow()[1]).not.toEqual(first[1]);
  });

  test("is absent before the first backup, and small lag changes cause no status write", async () => {
    await startArchiver();
    w.reportArchiveState({});
    w.nowMs += 3_000;
    await w.run();
    const first = readWindow();
    expect(first).toEqual([undefined, undefined, "4s"]);
    w.nowMs += 20_000;
    w.reportArchiveState({ lastCommit: timestampAfter(0) });
    await w.run();
    expect(readWindow()).toEqual(first);
  });

  test("advances at the next reconcile after a commit", async () => {
    await startArchiver();
    w.reportArchiveState({ to: timestampAfter(0), lastCommit: timestampAfter(-MINUTE) });
    await w.run();
    w.nowMs += 30_000;
    w.reportArchiveState({ to: timestampAfter(0), lastCommit: timestampAfter(-5_000) });
    const to = timestampAfter(0).replace(".000", "");
    await w.run();
    expect(readWindow()[1]).toBe(to);
  });
});

describe("the Recoverable condition", () => {
  const seconds = (moment: string): string => moment.replace(/\.\d+/, "");
  const recoverable = () => w.condition("Recoverable");
  let to: string;

  beforeEach(async () => {
    await startArchiver();
    w.createBackup("nightly");
    const endTime = timestampAfter(0);
    w.kube.put({ ...w.backup("nightly")!, status: { phase: "Succeeded", endTime } } as KubeObject);
    await w.sweep();
    to = timestampAfter(0);
    w.reportArchiveState({ from: to, to });
    await w.run();
    expect(recoverable()).toMatchObject({ status: "True" });
  });

  test("reports ArchiveGap when the archive's store has no base backup", async () => {
    w.nowMs += 4 * MINUTE;
    w.reportArchiveState({});
    await w.run();
    expect(recoverable()).toMatchObject({ status: "True" }); // The archiver has not discovered the backup yet.
    w.nowMs += 2 * MINUTE;
    w.reportArchiveState({});
    await w.run();
    const message =
      "Point-in-time recovery is unavailable because the archive's store has no base backup for the archived binary logs. Create a MySQLBackup in that store.";
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveGap", message });
  });

  const pending = (scheduled: string, message?: string) => ({
    phase: "Pending",
    conditions: [{ type: "PodScheduled", status: scheduled, ...(message !== undefined && { message }) }],
  });
  const jobPod = (nodeName: string) =>
    w.kube.put({
      apiVersion: "v1",
      kind: "Pod",
      spec: { nodeName },
      status: pending("True"),
      metadata: {
        name: "back-1-x",
        namespace: "retail",
        creationTimestamp: timestampAfter(4 * MINUTE),
        labels: {
          "porpoise.dev/cluster": "shop",
          "porpoise.dev/claim": "backups",
          "batch.kubernetes.io/job-name": "back-1",
        },
      },
    });

  test.each<[string, () => void, string]>([
    [
      "the archiver reports an error",
      () => w.reportArchiveState({ to, problem: "s3: access denied for shop-mysql" }),
      "Cause: s3: access denied for shop-mysql. Archiving resumes automatically once this is fixed.",
    ],
    [
      "the pod is missing for an unknown reason",
      () => w.kube.objects.delete(`Pod retail/${w.pod()?.metadata.name ?? ""}`),
      "Kubernetes has not created the archiver pod. See kubectl describe deployment/shop-archive.",
    ],
    [
      "the pod cannot be scheduled",
      () =>
        w.startPod({
          phase: "Pending",
          conditions: [{ type: "PodScheduled", status: "False", message: "0/3 nodes fit" }],
        }),
      "Cause: Archiver pod shop-archive-2 is not running: 0/3 nodes fit. Archiving resumes automatically once this is fixed.",
    ],
    [
      "the store is missing from the spec",
      () => {
        w.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { store: "away" } } });
        w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
      },
      "Cause: The archiver is waiting for store away to be added to spec.backup.stores. Archiving resumes automatically once this is fixed.",
    ],
    [
      "the archiver reports nothing",
      () => w.startPod(),
      "The archiver has reported no error. See kubectl logs deployment/shop-archive.",
    ],
  ])("reports ArchiveBehind when %s", async (_, happens, why) => {
    happens();
    await w.run();
    expect(recoverable()).toMatchObject({ status: "True" });
    w.nowMs += 4 * MINUTE;
    w.nowMs += MINUTE;
    await w.run();
    const message = `No binary logs have been archived since ${seconds(to)}. ${why}`;
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveBehind", message });
  });

  test("reports a lag of three minutes only while the archiver reports an error", async () => {
    w.reportArchiveState({ to, problem: "s3: access denied for shop-mysql" });
    w.nowMs += 3 * MINUTE;
    await w.run();
    expect(recoverable().status).toBe("False");
    w.reportArchiveState({ to });
    await w.run();
    expect(recoverable().status).toBe("True");
  });

  test("reports a missing Secret from the pod's events after one minute", async () => {
    w.startPod(pending("True"));
    const pod = w.pod()!;
    w.kube.put({ ...pod, metadata: { ...pod.metadata, uid: "pod-1" } });
    w.kube.put({
      apiVersion: "v1",
      kind: "Event",
      type: "Warning",
      reason: "FailedMount",
      lastTimestamp: timestampAfter(0),
      metadata: { name: "e", namespace: "retail" },
      involvedObject: { uid: "pod-1" },
      message: 'MountVolume.SetUp failed: secret "backup-key" not found',
    } as KubeObject);
    await w.run();
    w.nowMs += MINUTE;
    await w.run();
    expect(recoverable()).toMatchObject({ status: "False", reason: "ArchiveBehind" });
    expect(recoverable().message).toContain(
      'secret "backup-key" not found. Create the missing Secret or key.',
    );
  });

  test("names the Job on another node for which the archiver released the store's volume", async () => {
    w.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { store: "disk" } } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    w.startPod();
    const pod = w.pod()!;
    w.kube.put({ ...pod, spec: { nodeName: "node-1" } } as KubeObject);
    w.nowMs += 6 * MINUTE;
    jobPod("node-1");
    await w.run();
    expect(w.deployment()?.spec?.replicas).toBe(1);
    jobPod("node-2");
    await w.run();
    expect(w.deployment()?.spec?.replicas).toBe(0);
    expect(recoverable().message).toMatch(
      /\. The archiver is paused because Job back-1 needs the store's volume on another node\. It will resume automatically\.$/,
    );
  });

  test("reports ArchiveGap with a remedy when the encryption key changes", async () => {
    w.reportArchiveState({
      to,
      gap: { until: "2026-11-21T04:00:00Z", gtids: "5e0c:7-9", number: 4, isOtherKey: true },
    });
    await w.run();
    await w.run();
    const message =
      "Since 2026-11-21T04:00:00Z the archive has used a different encryption key from the backups, so no later point in time can be restored. " +
      "Create a MySQLBackup to enable point-in-time recovery from that backup onwards. Keep the previous key to restore to earlier times.";
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveGap", message });
  });

  test("reports the time range of a gap, with events when it appears and when it is resolved", async () => {
    const gap = {
      after: "2026-11-21T03:00:00Z",
      until: "2026-11-21T04:00:00Z",
      gtids: "5e0c:7-9",
      number: 4,
    };
    w.reportArchiveState({ to, gap });
    await w.run();
    await w.run();
    const message =
      "Binary logs from 2026-11-21T03:00:00Z to 2026-11-21T04:00:00Z were purged before they were archived, so no point in that " +
      "period can be restored. Create a MySQLBackup to enable point-in-time recovery from that backup onwards.";
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveGap", message });
    expect(w.events("ArchiveGap")).toEqual([message]);
    w.reportArchiveState({ to });
    await w.run();
    expect(recoverable()).toMatchObject({ status: "True" });
    expect(w.events("ArchiveWhole")).toHaveLength(1);
  });
});

test("an archiver that a quota refuses is reported before the first backup, until it runs", async () => {
  await startArchiver();
  await w.sweep();
  w.kube.objects.delete(`Pod retail/${w.pod()!.metadata.name}`);
  const conditions = [{ type: "ReplicaFailure", status: "True", message: "exceeded quota: pods" }];
  w.kube.put({ ...w.deployment()!, status: { conditions } } as KubeObject);
  w.nowMs += 2 * MINUTE;
  await w.run();
  const noBackup = "shop has no successful backup yet.";
  const message = `${noBackup} No binary logs have been archived yet. Cause: Kubernetes cannot create the archiver pod: exceeded quota: pods. Archiving resumes automatically once this is fixed.`;
  expect(w.condition("Recoverable")).toEqual({ status: "False", reason: "BackupOverdue", message });
  w.restartController();
  await w.run();
  expect(w.condition("Recoverable").message).toBe(message);
  await w.sweep();
  w.startPod();
  w.reportArchiveState({});
  await w.run();
  expect(w.condition("Recoverable").message).toBe(noBackup);
});

describe("binary logs that are not archived yet", () => {
  const purges = (name: string) =>
    w.agents.intents.get(`${name}-0.shop-instances.retail.svc`)?.at(-1)?.onlineConfig[
      "binlog_expire_logs_auto_purge"
    ];
  const disk = (name: string, free: number) =>
    w.agents.members.set(name, {
      ...w.agents.members.get(name)!,
      disk: { freeBytes: free, totalBytes: 100 },
    });

  test("are retained by every member with free space until the archiver has read them", async () => {
    await startArchiver();
    const to = timestampAfter(0);
    w.reportArchiveState({ to });
    await w.run();
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["ON", "ON", "ON"]);
    w.nowMs += 48 * 60 * MINUTE;
    await w.run();
    await w.run();
    expect(w.cluster().status?.backup?.keepingLogs).toEqual(SAMPLE_VOTER_NAMES);
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["OFF", "OFF", "OFF"]);
    expect(w.events("LogsKept")).toEqual([
      "Suspended binary log purging on shop-0, shop-1, shop-2 until archiving catches up.",
    ]);
    disk("shop-1", 9);
    await w.run();
    await w.run();
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["OFF", "ON", "OFF"]);
    expect(w.events("LogsGivenUp")).toHaveLength(1);
    w.reportArchiveState({ to: timestampAfter(0) });
    await w.run();
    await w.run();
    expect(w.cluster().status?.backup?.keepingLogs).toBeUndefined();
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["ON", "ON", "ON"]);
    expect(w.events("LogsReleased")).toHaveLength(1);
  });

  test("are purged again when archiving is disabled", async () => {
    await startArchiver();
    w.reportArchiveState({ to: timestampAfter(0) });
    await w.run();
    w.nowMs += 48 * 60 * MINUTE;
    await w.run();
    w.applySpec({});
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    await w.run();
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["ON", "ON", "ON"]);
    expect(w.events("LogsReleased")).toHaveLength(1);
  });
});

describe("the archive's base backup", () => {
  const scheduleSpec = { cluster: "shop", schedule: "0 2 * * *", keep: { last: 1 } };
  const schedule = {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackupSchedule",
    spec: scheduleSpec,
  } as const;
  const getPath = (name: string): string => `${w.cluster().status?.clusterId}/base/${name}`;
  const addScheduledBackup = (name: string, day: number) => {
    w.createBackup(name);
    const backup = w.backup(name)!;
    const startTime = `2026-11-${day}T02:00:00Z`;
    const labels = { ...backup.metadata.labels, "porpoise.dev/schedule": "nightly" };
    const status = { phase: "Succeeded", path: getPath(name), startTime, endTime: startTime };
    w.kube.put({ ...backup, metadata: { ...backup.metadata, labels }, status } as KubeObject);
  };
  const left = () => w.kube.all("MySQLBackup").map(({ metadata }) => metadata.name);

  test("is exempt from schedule retention, as are all backups until the archiver identifies it", async () => {
    w.kube.put({
      ...schedule,
      metadata: { name: "nightly", namespace: "retail", generation: 1 },
    });
    await startArchiver();
    [18, 19, 20].forEach((day) => addScheduledBackup(`of-${day}`, day));
    const failed = { phase: "Failed", path: "c/base/x", endTime: timestampAfter(-MINUTE) };
    w.createBackup("failed", { expires: "1s" });
    w.kube.put({ ...w.backup("failed")!, status: failed } as KubeObject);
    await w.sweep();
    await w.sweep();
    expect(left()).toEqual(["of-18", "of-19", "of-20"]);
    w.reportArchiveState({ needs: [getPath("of-19")] });
    await w.run();
    await w.sweep();
    await w.sweep();
    expect(left()).toEqual(["of-19", "of-20"]);
    w.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } });
    await w.sweep();
    await w.sweep();
    expect(left()).toEqual(["of-20"]);
  });
});
