/** Tests a rebuild with `from: backup`, in which a Job restores the volume before the pod starts. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLBackup } from "../../api/kinds/mysqlbackup";
import { JOB_PROGRESS_ANNOTATION } from "../../api/wire/jobProgress";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../test/kit/controller/backupHarness";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import type { StatefulSet } from "../../lib/kube/objects";
import { chooseRebuildBackup } from "./chooseBackup";

const UUID = "5e0c0000-0000-4000-8000-000000000001";
const CLAIM = "PersistentVolumeClaim retail/data-shop-2-0";
let harness: OperationTestHarness;
let clusterId: string;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  clusterId = harness.cluster().status?.clusterId ?? "";
  const metadata = { name: "data-shop-2-0", namespace: "retail", uid: "old" };
  harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  harness.kube.put(backup("nightly", {}));
});

function backup(name: string, status: object): MySQLBackup {
  const path = `${clusterId}/base/${name}`;
  const good = { phase: "Succeeded", path, gtid: `${UUID}:1-2000`, store: SAMPLE_BACKUP_STORES.stores?.[0] };
  return {
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackup",
    spec: { cluster: "shop" },
    metadata: { name, namespace: "retail", labels: { "porpoise.dev/cluster": "shop" } },
    status: { endTime: "2026-11-21T02:30:00Z", ...good, ...status },
  } as MySQLBackup;
}

const set = () => harness.kube.find<StatefulSet>("StatefulSet retail/shop-2")!;
const jobName = () => harness.jobs()[0]?.metadata.name ?? "none";

/** Starts the rebuild and simulates Kubernetes deleting the pod and its old volume. */
async function startRebuild(): Promise<void> {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"], from: "backup" } });
  await harness.reconcile();
  expect(set().spec?.replicas).toBe(0);
  harness.kube.objects.delete("Pod retail/shop-2-0");
  harness.agents.members.delete("shop-2");
  await harness.reconcile();
}

/** Simulates Kubernetes creating the missing objects and the primary adding the new member as a voter. */
function joinNewMember(): void {
  harness.syncStatefulSets();
  const { metadata } = harness.kube.find(CLAIM) ?? {
    metadata: { name: "data-shop-2-0", namespace: "retail" },
  };
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { ...metadata, uid: "new" } };
  harness.kube.put(claim);
  const voters = ["shop-0.1", "shop-1.1", "shop-2.2"];
  const { configuration } = harness.agents.members.get("shop-0")!;
  for (const [name, member] of [
    ...harness.agents.members,
    ["shop-2", harness.agents.members.get("shop-1")!] as const,
  ])
    harness.agents.members.set(name, {
      ...member,
      ...(name === "shop-2" && { name, memberId: "shop-2.2" }),
      configuration: { ...configuration!, voters },
    });
}

test("a rebuild from a backup starts the pod only after a Job has restored the new volume", async () => {
  await startRebuild();
  expect(harness.kube.find(CLAIM)?.metadata.annotations).toEqual({ "porpoise.dev/restored": "begun" });
  const [job] = harness.jobs();
  expect(harness.getJobConfig(job)).toMatchObject({ path: `${clusterId}/base/nightly`, joins: true });
  const volumes = job?.spec?.template.spec?.volumes ?? [];
  expect(volumes).toContainEqual({ name: "data", persistentVolumeClaim: { claimName: "data-shop-2-0" } });
  expect(job?.spec?.template.spec?.affinity).toEqual(set().spec?.template.spec?.affinity);
  harness.startJobs();
  await harness.reconcile();
  expect(set().spec?.replicas).toBe(0);
  expect(harness.steps("act")).toEqual(["empty shop-2 Succeeded", "restore shop-2 Running"]);
  expect(harness.getProgressMessage("act")).toMatch(
    /^Waiting for the volume of shop-2: Restoring s3:.*nightly/,
  );
  harness.finishJob(jobName(), SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcileTimes(2);
  expect(set().spec?.replicas).toBe(1);
  expect(harness.jobs()).toEqual([]);
  joinNewMember();
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    result: "Rebuilt shop-2 from backup nightly and the primary's binary logs.",
  });
});

test("a failed restore deletes the partial volume, emits an event and falls back to cloning", async () => {
  await startRebuild();
  harness.startJobs();
  harness.finishJob(jobName(), { error: "data.0000.tar.zst is broken." }, 1);
  await harness.reconcile();
  expect(harness.kube.find(CLAIM)).toBeUndefined();
  expect(harness.events("CloneFailed")).toEqual([
    "Failed to restore shop-2 from backup nightly: data.0000.tar.zst is broken. Cloning another instance instead.",
  ]);
  await harness.reconcile();
  expect(set().spec?.replicas).toBe(1);
  joinNewMember();
  await harness.reconcile();
  expect(harness.status("act").result).toBe("Rebuilt shop-2 by cloning another instance.");
});

test("falls back to cloning when the restore Job has not started after 15 minutes", async () => {
  await startRebuild();
  const [job] = harness.jobs();
  const creationTimestamp = new Date(harness.nowMs).toISOString();
  harness.kube.update(job, { metadata: { creationTimestamp } });
  harness.startJobs({ phase: "Pending" });
  harness.nowMs += 890_000;
  await harness.reconcile();
  expect(set().spec?.replicas).toBe(0);
  harness.nowMs += 20_000;
  await harness.reconcile();
  expect(harness.events("CloneFailed")[0]).toMatch(
    /timed out before starting, while waiting for pod \S+ to start/,
  );
});

test("finishes the restore and starts the pod even if the operation is deleted", async () => {
  await startRebuild();
  harness.kube.objects.delete("MySQLOperation retail/act");
  harness.restartController();
  await harness.sweep();
  harness.startJobs();
  harness.finishJob(jobName(), SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcileTimes(2);
  expect(set().spec?.replicas).toBe(1);
});

test("keeps the volume when no backup is recent enough", async () => {
  const primary = harness.agents.members.get("shop-0")!;
  harness.agents.members.set("shop-0", { ...primary, purged: `${UUID}:1-2001` });
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"], from: "backup" } });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result:
      "The newest backup, nightly, is too old: the primary has purged the binary logs that are needed to catch up from it. Take a new backup, or set rebuild.from: clone.",
  });
  expect(harness.kube.find(CLAIM)?.metadata.uid).toBe("old");
});

describe("chooseRebuildBackup", () => {
  const choose = (all: MySQLBackup[], primaryPurgedGtids?: string) =>
    chooseRebuildBackup(all, {
      cluster: harness.cluster(),
      ...(primaryPurgedGtids !== undefined && { primaryPurgedGtids }),
    });

  test.each<[string, () => MySQLBackup[], string | undefined, object]>([
    [
      "chooses the newest successful backup",
      () => [backup("a", {}), backup("b", { endTime: "2026-11-22T02:30:00Z" })],
      `${UUID}:1-9`,
      { name: "b" },
    ],
    [
      "skips a failed backup",
      () => [backup("a", {}), backup("b", { endTime: "2026-11-22T02:30:00Z", phase: "Failed" })],
      "",
      { name: "a" },
    ],
    [
      "skips a backup of an earlier cluster with the same name",
      () => [backup("a", { path: "7d3c/base/a" })],
      "",
      {
        refusal:
          "shop has no successful physical backup in its namespace. Take a new backup, or set rebuild.from: clone.",
      },
    ],
    [
      "accepts a backup whose GTID set is not in its status",
      () => [backup("a", { gtid: undefined })],
      `${UUID}:1-9`,
      { name: "a" },
    ],
    [
      "skips a backup with a malformed GTID set",
      () => [backup("a", { gtid: "all" })],
      "",
      { refusal: expect.stringMatching(/^The newest backup, a, is too old/) as string },
    ],
    [
      "accepts a backup when an older agent does not report purged GTIDs",
      () => [backup("a", {})],
      undefined,
      { name: "a" },
    ],
  ])("%s", (_, all, purged, choice) => {
    expect(choose(all(), purged)).toEqual(choice);
  });
});

test("a rebuild without a timeout continues for hours while its Job restores data", async () => {
  await startRebuild();
  harness.startJobs();
  for (const bytes of [1, 2, 3]) {
    const pod = harness.findJobPod(jobName())!;
    const progress = JSON.stringify({ phase: "copying", bytes, totalBytes: 9, bytesPerSecond: 1 });
    harness.kube.put({
      ...pod,
      metadata: { ...pod.metadata, annotations: { [JOB_PROGRESS_ANNOTATION]: progress } },
    });
    harness.nowMs += 3_000_000;
    await harness.reconcile();
  }
  expect(harness.status("act").phase).toBe("Running");
});
