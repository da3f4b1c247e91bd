/** Tests archive status, and the retention of binary logs and base backups, through complete reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let harness: ArchiveTestHarness;
beforeEach(() => {
  harness = new ArchiveTestHarness();
});

const startArchiver = async (more: MySQLClusterSpec["backup"] = {}): Promise<void> => {
  await harness.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, ...more } });
  await harness.reconcile();
  harness.startPod();
  await harness.reconcile();
};
const timestampAfter = (ms: number): string => new Date(harness.nowMs + ms).toISOString();
const MINUTE = 60_000;

describe("the recovery window", () => {
  const readWindow = () => {
    const { restorableFrom, restorableTo, archiveLag } = harness.cluster().status?.backup ?? {};
    return [restorableFrom, restorableTo, archiveLag];
  };

  test("is reported in the status and does not advance while the archiver is down", async () => {
    await startArchiver();
    const [from, to] = ["2026-11-20T02:00:00.5Z", timestampAfter(-10_000)];
    harness.reportArchiveState({ from, to, lastCommit: to });
    await harness.reconcile();
    expect(readWindow()).toEqual(["2026-11-20T02:00:01Z", to.replace(".000", ""), "11s"]);
    harness.startPod({ phase: "Pending" });
    harness.nowMs += 3 * MINUTE;
    await harness.reconcile();
    expect(readWindow()).toEqual(["2026-11-20T02:00:01Z", to.replace(".000", ""), "3m"]);
    expect(harness.condition("Recoverable").reason).not.toBe("ArchiveBehind");
  });

  test("stays in the status of a stopped cluster, which is not reported as behind", async () => {
    await startArchiver();
    const to = timestampAfter(-10_000);
    harness.reportArchiveState({ from: to, to });
    await harness.reconcile();
    harness.applySpec({ backup: SAMPLE_BACKUP_STORES, stopped: true });
    for (const name of SAMPLE_VOTER_NAMES) harness.kube.objects.delete(`Pod retail/${name}-0`);
    harness.agents.members.clear();
    await harness.reconcile();
    harness.nowMs += 24 * 60 * MINUTE;
    await harness.reconcile();
    expect(harness.condition("Recoverable").reason).not.toBe("ArchiveBehind");
    const moment = to.replace(".000", "");
    expect(readWindow()).toEqual([moment, moment, undefined]);
    expect(harness.condition("Recoverable").reason).not.toBe("ArchiveBehind");
    expect(harness.cluster().status?.backup?.keepingLogs).toBeUndefined();
  });

  test("advances only every five minutes on an idle cluster", async () => {
    await startArchiver();
    const lastCommit = timestampAfter(-MINUTE);
    harness.reportArchiveState({ from: lastCommit, to: timestampAfter(0), lastCommit });
    await harness.reconcile();
    const first = readWindow();
    for (let i = 0; i < 8; i++) {
      harness.nowMs += 30_000;
      harness.reportArchiveState({ from: lastCommit, to: timestampAfter(0), lastCommit });
      await harness.reconcile();
    }
    expect(readWindow()).toEqual(first);
    harness.nowMs += MINUTE;
    harness.reportArchiveState({ from: lastCommit, to: timestampAfter(0), lastCommit });
    await harness.reconcile();
    expect(readWindow()[1]).not.toEqual(first[1]);
  });

  test("is absent before the first backup, and small lag changes cause no status write", async () => {
    await startArchiver();
    harness.reportArchiveState({});
    harness.nowMs += 3_000;
    await harness.reconcile();
    const first = readWindow();
    expect(first).toEqual([undefined, undefined, "4s"]);
    harness.nowMs += 20_000;
    harness.reportArchiveState({ lastCommit: timestampAfter(0) });
    await harness.reconcile();
    expect(readWindow()).toEqual(first);
  });

  test("advances at the next reconcile after a commit", async () => {
    await startArchiver();
    harness.reportArchiveState({ to: timestampAfter(0), lastCommit: timestampAfter(-MINUTE) });
    await harness.reconcile();
    harness.nowMs += 30_000;
    harness.reportArchiveState({ to: timestampAfter(0), lastCommit: timestampAfter(-5_000) });
    const to = timestampAfter(0).replace(".000", "");
    await harness.reconcile();
    expect(readWindow()[1]).toBe(to);
  });
});

describe("the Recoverable condition", () => {
  const seconds = (moment: string): string => moment.replace(/\.\d+/, "");
  const recoverable = () => harness.condition("Recoverable");
  let to: string;

  beforeEach(async () => {
    await startArchiver();
    harness.createBackup("nightly");
    const endTime = timestampAfter(0);
    harness.kube.putStatus(harness.backup("nightly")!, { phase: "Succeeded", endTime });
    await harness.sweep();
    to = timestampAfter(0);
    harness.reportArchiveState({ from: to, to });
    await harness.reconcile();
    expect(recoverable()).toMatchObject({ status: "True" });
  });

  test("reports ArchiveGap when the archive's store has no base backup", async () => {
    harness.nowMs += 4 * MINUTE;
    harness.reportArchiveState({});
    await harness.reconcile();
    expect(recoverable()).toMatchObject({ status: "True" }); // The archiver has not discovered the backup yet.
    harness.nowMs += 2 * MINUTE;
    harness.reportArchiveState({});
    await harness.reconcile();
    const message =
      "Point-in-time recovery is unavailable because the archive's store has no base backup for the archived binary logs. Create a MySQLBackup in that store.";
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveGap", message });
  });

  const pending = (scheduled: string, message?: string) => ({
    phase: "Pending",
    conditions: [{ type: "PodScheduled", status: scheduled, ...(message !== undefined && { message }) }],
  });
  const jobPod = (nodeName: string) =>
    harness.kube.put({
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
      () => harness.reportArchiveState({ to, problem: "s3: access denied for shop-mysql" }),
      "Cause: s3: access denied for shop-mysql. Archiving resumes automatically once this is fixed.",
    ],
    [
      "the pod is missing for an unknown reason",
      () => harness.kube.objects.delete(`Pod retail/${harness.pod()?.metadata.name ?? ""}`),
      "Kubernetes has not created the archiver pod. See kubectl describe deployment/shop-archive -n retail.",
    ],
    [
      "the pod cannot be scheduled",
      () =>
        harness.startPod({
          phase: "Pending",
          conditions: [{ type: "PodScheduled", status: "False", message: "0/3 nodes fit" }],
        }),
      "Cause: Archiver pod shop-archive-2 is not running: 0/3 nodes fit. Archiving resumes automatically once this is fixed.",
    ],
    [
      "the store is missing from the spec",
      () => {
        harness.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { store: "away" } } });
        harness.simulateHealthyMembers();
      },
      "Cause: The archiver is waiting for store away to be added to spec.backup.stores. Archiving resumes automatically once this is fixed.",
    ],
    [
      "the archiver reports nothing",
      () => harness.startPod(),
      "The archiver has reported no error. See kubectl logs deployment/shop-archive -n retail.",
    ],
  ])("reports ArchiveBehind when %s", async (_, arrange, reason) => {
    arrange();
    await harness.reconcile();
    expect(recoverable()).toMatchObject({ status: "True" });
    harness.nowMs += 4 * MINUTE;
    harness.nowMs += MINUTE;
    await harness.reconcile();
    const message = `No binary logs have been archived since ${seconds(to)}. ${reason}`;
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveBehind", message });
  });

  test("reports a lag of three minutes only while the archiver reports an error", async () => {
    harness.reportArchiveState({ to, problem: "s3: access denied for shop-mysql" });
    harness.nowMs += 3 * MINUTE;
    await harness.reconcile();
    expect(recoverable().status).toBe("False");
    harness.reportArchiveState({ to });
    await harness.reconcile();
    expect(recoverable().status).toBe("True");
  });

  test("reports a missing Secret from the pod's events after one minute", async () => {
    harness.startPod(pending("True"));
    const pod = harness.pod()!;
    harness.kube.update(pod, { metadata: { uid: "pod-1" } });
    harness.kube.putAt("Event retail/e", {
      type: "Warning",
      reason: "FailedMount",
      lastTimestamp: timestampAfter(0),
      involvedObject: { uid: "pod-1" },
      message: 'MountVolume.SetUp failed: secret "backup-key" not found',
    });
    await harness.reconcile();
    harness.nowMs += MINUTE;
    await harness.reconcile();
    expect(recoverable()).toMatchObject({ status: "False", reason: "ArchiveBehind" });
    expect(recoverable().message).toContain(
      'secret "backup-key" not found. Create the missing Secret or key.',
    );
  });

  test("names the Job on another node for which the archiver released the store's volume", async () => {
    harness.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { store: "disk" } } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    harness.startPod();
    const pod = harness.pod()!;
    harness.kube.put({ ...pod, spec: { nodeName: "node-1" } } as KubeObject);
    harness.nowMs += 6 * MINUTE;
    jobPod("node-1");
    await harness.reconcile();
    expect(harness.deployment()?.spec?.replicas).toBe(1);
    jobPod("node-2");
    await harness.reconcile();
    expect(harness.deployment()?.spec?.replicas).toBe(0);
    expect(recoverable().message).toMatch(
      /\. The archiver is paused because Job back-1 needs the store's volume on another node\. It will resume automatically\.$/,
    );
  });

  test("reports ArchiveGap with a remedy when the encryption key changes", async () => {
    harness.reportArchiveState({
      to,
      gap: { until: "2026-11-21T04:00:00Z", gtids: "5e0c:7-9", number: 4, isOtherKey: true },
    });
    await harness.reconcileTimes(2);
    const message =
      "Since 2026-11-21T04:00:00Z the archive has used a different encryption key from the backups, so no later point in time can be restored. " +
      "Create a MySQLBackup to enable point-in-time recovery from that backup onwards. Keep the previous key to restore to earlier times.";
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveGap", message });
  });

  test("reports ArchiveGap with a remedy when the newest backup has another key than the archiver", async () => {
    harness.reportArchiveState({ from: to, to, backupWithOtherKey: "shop/base/1" });
    await harness.reconcileTimes(2);
    expect(recoverable()).toMatchObject({
      reason: "ArchiveGap",
      message: expect.stringMatching(
        /shop\/base\/1, has a different encryption key.*kubectl delete pod -n retail/,
      ),
    });
  });

  test("reports the time range of a gap, with events when it appears and when it is resolved", async () => {
    const gap = {
      after: "2026-11-21T03:00:00Z",
      until: "2026-11-21T04:00:00Z",
      gtids: "5e0c:7-9",
      number: 4,
    };
    harness.reportArchiveState({ to, gap });
    await harness.reconcileTimes(2);
    const message =
      "Binary logs from 2026-11-21T03:00:00Z to 2026-11-21T04:00:00Z were purged before they were archived, so no point in that " +
      "period can be restored. Create a MySQLBackup to enable point-in-time recovery from that backup onwards.";
    expect(recoverable()).toEqual({ status: "False", reason: "ArchiveGap", message });
    expect(harness.events("ArchiveGap")).toEqual([message]);
    harness.reportArchiveState({ to });
    await harness.reconcile();
    expect(recoverable()).toMatchObject({ status: "True" });
    expect(harness.events("ArchiveWhole")).toHaveLength(1);
  });
});

test("an archiver that a quota refuses is reported before the first backup, until it runs", async () => {
  await startArchiver();
  await harness.sweep();
  harness.kube.objects.delete(`Pod retail/${harness.pod()!.metadata.name}`);
  const conditions = [{ type: "ReplicaFailure", status: "True", message: "exceeded quota: pods" }];
  harness.kube.putStatus(harness.deployment()!, { conditions });
  harness.nowMs += 2 * MINUTE;
  await harness.reconcile();
  const noBackup = "shop has no successful backup yet.";
  const message = `${noBackup} No binary logs have been archived yet. Cause: Kubernetes cannot create the archiver pod: exceeded quota: pods. Archiving resumes automatically once this is fixed.`;
  expect(harness.condition("Recoverable")).toEqual({ status: "False", reason: "BackupOverdue", message });
  harness.restartController();
  await harness.reconcile();
  expect(harness.condition("Recoverable").message).toBe(message);
  await harness.sweep();
  harness.startPod();
  harness.reportArchiveState({});
  await harness.reconcile();
  expect(harness.condition("Recoverable").message).toBe(noBackup);
});

describe("binary logs that are not archived yet", () => {
  const purges = (name: string) =>
    harness.agents.intents.get(`${name}-0.shop-instances.retail.svc`)?.at(-1)?.onlineConfig[
      "binlog_expire_logs_auto_purge"
    ];
  const disk = (name: string, free: number) =>
    harness.agents.updateMember(name, { disk: { freeBytes: free, totalBytes: 100 } });

  test("are retained by every member with free space until the archiver has read them", async () => {
    await startArchiver();
    const to = timestampAfter(0);
    harness.reportArchiveState({ to });
    await harness.reconcile();
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["ON", "ON", "ON"]);
    harness.nowMs += 48 * 60 * MINUTE;
    await harness.reconcileTimes(2);
    expect(harness.cluster().status?.backup?.keepingLogs).toEqual(SAMPLE_VOTER_NAMES);
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["OFF", "OFF", "OFF"]);
    expect(harness.events("LogsKept")).toEqual([
      "Suspended binary log purging on shop-0, shop-1, shop-2 until archiving catches up.",
    ]);
    disk("shop-1", 9);
    await harness.reconcileTimes(2);
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["OFF", "ON", "OFF"]);
    expect(harness.events("LogsGivenUp")).toHaveLength(1);
    harness.reportArchiveState({ to: timestampAfter(0) });
    await harness.reconcileTimes(2);
    expect(harness.cluster().status?.backup?.keepingLogs).toBeUndefined();
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["ON", "ON", "ON"]);
    expect(harness.events("LogsReleased")).toHaveLength(1);
  });

  test("are purged again when archiving is disabled", async () => {
    await startArchiver();
    harness.reportArchiveState({ to: timestampAfter(0) });
    await harness.reconcile();
    harness.nowMs += 48 * 60 * MINUTE;
    await harness.reconcile();
    harness.applySpec({});
    harness.simulateHealthyMembers();
    await harness.reconcileTimes(2);
    expect(SAMPLE_VOTER_NAMES.map(purges)).toEqual(["ON", "ON", "ON"]);
    expect(harness.events("LogsReleased")).toHaveLength(1);
  });
});

describe("the archive's base backup", () => {
  const scheduleSpec = { cluster: "shop", schedule: "0 2 * * *", keep: { last: 1 } };
  const schedule = {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackupSchedule",
    spec: scheduleSpec,
  } as const;
  const getPath = (name: string): string => `${harness.cluster().status?.clusterId}/base/${name}`;
  const addScheduledBackup = (name: string, day: number) => {
    harness.createBackup(name);
    const backup = harness.backup(name)!;
    const startTime = `2026-11-${day}T02:00:00Z`;
    const labels = { ...backup.metadata.labels, "porpoise.dev/schedule": "nightly" };
    const status = { phase: "Succeeded", path: getPath(name), startTime, endTime: startTime };
    harness.kube.put({ ...backup, metadata: { ...backup.metadata, labels }, status } as KubeObject);
  };
  const left = () => harness.listLiveBackupNames();

  test("is exempt from schedule retention, as are all backups until the archiver identifies it", async () => {
    harness.kube.put({ ...schedule, metadata: { name: "nightly", namespace: "retail", generation: 1 } });
    await startArchiver();
    [18, 19, 20].forEach((day) => addScheduledBackup(`of-${day}`, day));
    const failed = { phase: "Failed", path: "c/base/x", endTime: timestampAfter(-MINUTE) };
    harness.createBackup("failed", { expires: "1s" });
    harness.kube.putStatus(harness.backup("failed")!, failed);
    await harness.sweep();
    await harness.sweep();
    expect(left()).toEqual(["of-18", "of-19", "of-20"]);
    harness.reportArchiveState({ needs: [getPath("of-19")] });
    await harness.reconcile();
    await harness.sweep();
    await harness.sweep();
    expect(left()).toEqual(["of-19", "of-20"]);
    harness.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } });
    await harness.sweep();
    await harness.sweep();
    expect(left()).toEqual(["of-20"]);
  });
});
