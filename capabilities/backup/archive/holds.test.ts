/** Tests the answers and warnings that the controller gives to the archiver's reports, through complete reconciles. */
import { beforeEach, describe, expect, test } from "vitest";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { API_VERSION } from "../../../api/kinds/names";
import { parseArchiveHolds } from "../../../api/wire/archiveHolds";
import type { StoredKubeEvent } from "../../../lib/kube/events";
import { KubeError } from "../../../lib/kube/port";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

const HOUR_MS = 3_600_000;

let harness: ArchiveTestHarness;
let folder: string;
beforeEach(async () => {
  harness = new ArchiveTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES, allowedNamespaces: ["guest"] });
  await harness.reconcile();
  harness.startPod();
  await harness.reconcile();
  folder = harness.cluster().status?.clusterId ?? "";
});

const hoursAgo = (hours: number): string => new Date(harness.nowMs - hours * HOUR_MS).toISOString();

function put(kind: string, key: string, fields: object): void {
  const [namespace, name] = key.split("/");
  const metadata = { namespace, name, labels: { [LABEL.cluster]: "shop" } };
  harness.kube.put({ apiVersion: API_VERSION, kind, metadata, ...fields });
}

function putBackup(key: string, ageHours: number, spec: object = {}, status: object = {}): string {
  const path = `${folder}/base/${key.split("/")[1]}`;
  put("MySQLBackup", key, {
    spec: { cluster: "shop", clusterNamespace: "retail", ...spec },
    status: { phase: "Succeeded", path, store: { name: "main" }, startTime: hoursAgo(ageHours), ...status },
  });
  return path;
}

const readHolds = () => parseArchiveHolds(harness.pod()?.metadata.annotations);

async function requestPruning(): Promise<readonly string[] | undefined> {
  harness.reportArchiveState({ pruneRequest: "first" });
  await harness.reconcile();
  return readHolds()?.paths;
}

describe("a request to prune", () => {
  const to = { latest: true };

  test("is answered on the pod, without a change to the Deployment", async () => {
    expect(readHolds()).toBeUndefined();
    const deployment = harness.deployment();
    await requestPruning();
    expect(readHolds()).toEqual({ request: "first", at: expect.any(String), paths: [] });
    expect(harness.deployment()).toEqual(deployment);
  });

  test("holds the owner's last physical backup in the archive's store", async () => {
    putBackup("retail/older", 9);
    const path = putBackup("retail/physical", 8);
    putBackup("guest/guest", 4);
    putBackup("retail/snapshot", 3, { method: "snapshot" }, { snapshot: "daily" });
    putBackup("retail/dump", 2, { method: "dump" });
    putBackup("retail/elsewhere", 1, {}, { store: { name: "disk" } });
    expect(await requestPruning()).toEqual([path]);
  });

  test("holds the source of a MySQLRestore until its replay has ended", async () => {
    const [old, last] = [putBackup("retail/a", 9), putBackup("retail/b", 1)];
    const spec = { cluster: "other", backup: "a", to };
    expect(await requestPruning()).toEqual([last]);
    put("MySQLRestore", "retail/undo", { spec, status: { phase: "Replaying" } });
    expect(await requestPruning()).toEqual([old, last]);
    put("MySQLRestore", "retail/undo", { spec, status: { phase: "AwaitingConclusion" } });
    expect(await requestPruning()).toEqual([last]);
  });

  test("holds the folder for a new cluster until it has a primary", async () => {
    const spec = { bootstrap: { restore: { store: "main", path: `${folder}/`, to } } };
    put("MySQLCluster", "retail/copy", { spec });
    expect(await requestPruning()).toEqual([folder]);
    put("MySQLCluster", "retail/copy", { spec, status: { term: 1 } });
    expect(await requestPruning()).toEqual([]);
  });

  test("holds the backup of a restore test", async () => {
    const paths = [putBackup("retail/a", 9), putBackup("retail/b", 1)];
    const status = { restoreTest: { current: { backup: "a", startTime: hoursAgo(0) } } };
    put("MySQLBackupSchedule", "retail/nightly", { spec: { cluster: "shop" }, status });
    expect(await requestPruning()).toEqual(paths);
  });

  test("holds nothing for a restore that replays nothing or reads another folder", async () => {
    put("MySQLRestore", "retail/plain", { spec: { cluster: "other", path: folder } });
    put("MySQLRestore", "retail/copy", { spec: { cluster: "other", path: `${folder}-copy-1`, to } });
    expect(await requestPruning()).toEqual([]);
  });

  test("is not answered while the restores cannot be listed", async () => {
    const list = harness.kube.list.bind(harness.kube);
    harness.kube.list = (query) =>
      query.kind === "MySQLRestore" ? Promise.reject(new KubeError(403, "list", "Forbidden")) : list(query);
    harness.reportArchiveState({ pruneRequest: "first" });
    await harness.reconcile();
    expect(readHolds()).toBeUndefined();
  });
});

describe("reports", () => {
  const hole = {
    gtids: "",
    firstMissing: 8,
    number: 9,
    after: "2026-11-20T01:00:00Z",
    until: "2026-11-20T02:00:00Z",
  };
  const period = `segment 8 is missing from the store or damaged, so the archive does not cover the period between ${hole.after} and ${hole.until}`;
  const findEvents = (reason: string) =>
    harness.kube.all<StoredKubeEvent>("Event").filter((event) => event.reason === reason);

  test("a hole that no backup follows in Recoverable", async () => {
    putBackup("retail/nightly", 1, {}, { endTime: hoursAgo(1) });
    await harness.sweep();
    harness.reportArchiveState({ hole, gap: hole });
    await harness.reconcile();
    expect(harness.condition("Recoverable")).toMatchObject({
      status: "False",
      reason: "ArchiveGap",
      message: expect.stringMatching(`${period}.*Create a MySQLBackup`),
    });
    expect(findEvents("ArchiveGap")).toHaveLength(1);
  });

  test("a hole that a backup follows in an event, once an hour", async () => {
    harness.reportArchiveState({ hole, from: hoursAgo(1), to: hoursAgo(0) });
    await harness.reconcileTimes(2);
    expect(findEvents("ArchiveGap")).toMatchObject([{ count: 1, message: expect.stringContaining(period) }]);
    harness.nowMs += HOUR_MS;
    await harness.reconcile();
    expect(findEvents("ArchiveGap")).toMatchObject([{ count: 2 }]);
  });

  test("an archive that is much longer than keep, with the cause", async () => {
    harness.reportArchiveState({ overdue: { since: hole.after, path: "shop/base/old" } });
    await harness.reconcile();
    const message = expect.stringContaining("because it is kept for shop/base/old");
    expect(findEvents("ArchiveNotPruned")).toMatchObject([{ type: "Warning", message }]);
  });
});

test("releases no backup on the word of an archiver whose clock is ahead", async () => {
  const needsBackup = () => harness.archiveProgress.needsBackup("retail/shop", "old", 0);
  harness.reportArchiveState({ needs: ["new"], at: hoursAgo(-720) });
  await harness.reconcile();
  expect(needsBackup()).toBeUndefined();
  harness.reportArchiveState({ needs: ["new"] });
  await harness.reconcile();
  expect(needsBackup()).toBe(false);
});

test("gives the archiver of a copy a folder of its own", async () => {
  const cluster = harness.cluster();
  const annotations = {
    ...cluster.metadata.annotations,
    [ANNOTATION.backupWriter]: `${cluster.metadata.uid}/copy-1a2b`,
  };
  harness.kube.put({ ...cluster, metadata: { ...cluster.metadata, annotations } });
  await harness.reconcile();
  expect(harness.getArchiverConfig()).toMatchObject({ clusterId: `${folder}-copy-1a2b` });
});
