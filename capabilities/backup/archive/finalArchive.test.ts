/** A deleted cluster closes to clients and archives its last commits before its pods and volumes go. */
import { beforeEach, describe, expect, test, vi } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { KubeError } from "../../../lib/kube/port";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

const SPEC: MySQLClusterSpec = { backup: SAMPLE_BACKUP_STORES, deletion: { volumes: "delete" } };
const CLEANUP = "porpoise.dev/cleanup";
const UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
const upTo = (last: number): string => `${UUID}:1-${last}`;

let harness: ArchiveTestHarness;
let isToldToClose: () => boolean | undefined;

beforeEach(async () => {
  harness = new ArchiveTestHarness();
  const putIntent = vi.spyOn(harness.agents, "putIntent");
  isToldToClose = () => putIntent.mock.calls.at(-1)?.[2].stopped;
  await harness.createReadyCluster(SPEC);
  await harness.reconcile();
  harness.startPod();
  harness.reportArchiveState({ gtids: upTo(290), from: "2026-11-21T11:00:00Z", to: "2026-11-21T11:59:30Z" });
  await harness.reconcile();
});

function deleteCluster(finalizers = [CLEANUP], annotations = {}): void {
  const deletionTimestamp = new Date(harness.nowMs).toISOString();
  harness.kube.update(harness.cluster(), { metadata: { deletionTimestamp, finalizers, annotations } });
}

function closeMembers(last: number, more: Partial<MemberStatus> = {}): void {
  for (const name of SAMPLE_VOTER_NAMES)
    harness.agents.updateMember(name, {
      role: "replica",
      closed: true,
      executed: upTo(last),
      received: "",
      ...more,
    });
}

async function runFor(seconds: number): Promise<void> {
  await harness.reconcile();
  harness.nowMs += (seconds - 3) * 1_000;
  await harness.reconcileTimes(3);
}

const isTornDown = (): boolean => harness.listStatefulSetNames().length === 0;
const getSourceHost = () => (harness.getArchiverConfig()["source"] as { host: string }).host;

test("closes the primary and archives its last commits before the teardown", async () => {
  deleteCluster();
  await runFor(10);
  expect(isToldToClose()).toBe(true);
  expect(harness.cluster().status?.phase).toBe("Deleting");
  expect(harness.condition("Reconciling")).toMatchObject({
    reason: "FinalArchive",
    message: expect.stringContaining("waiting for shop-0 to close to clients"),
  });
  expect(getSourceHost()).toBe("shop-primary.retail.svc");

  closeMembers(453);
  await harness.reconcile();
  expect(harness.getArchiverConfig()).toMatchObject({
    source: { host: "shop-0-0.shop-instances.retail.svc", port: 3306, isClosed: true },
    intervalMs: 1_000,
  });
  harness.startPod();
  harness.reportArchiveState({ gtids: upTo(452) });
  await runFor(10);
  expect(isTornDown()).toBe(false);

  harness.reportArchiveState({ gtids: upTo(453) });
  await harness.reconcileTimes(2);
  expect(isTornDown()).toBe(true);
  expect(harness.events("Succeeded")).toEqual([expect.stringContaining("archived its last commits")]);
  expect(harness.events("ArchiveIncomplete")).toEqual([]);
});

test("deletes an idle cluster within five reconciles, without replacing its archiver", async () => {
  deleteCluster();
  await harness.reconcile();
  closeMembers(290);
  await harness.reconcileTimes(4);
  expect(isTornDown()).toBe(true);
  expect(getSourceHost()).toBe("shop-primary.retail.svc");
});

test("does not rely on the GTIDs that the members report at the moment of closing", async () => {
  deleteCluster();
  closeMembers(290);
  await harness.reconcile();
  closeMembers(291);
  await runFor(10);
  expect(isTornDown()).toBe(false);
});

test("does not wait if the archiver finds that an empty archive needs no segment", async () => {
  harness.reportArchiveState({});
  deleteCluster();
  closeMembers(290);
  await runFor(10);
  expect(isTornDown()).toBe(false);
  harness.startPod();
  harness.reportArchiveState({});
  await runFor(3);
  expect(isTornDown()).toBe(true);
});

test("waits for every writer of a multi-primary group, and for the commits of each", async () => {
  deleteCluster();
  closeMembers(290);
  harness.agents.updateMember("shop-2", { closed: false });
  await harness.reconcile();
  expect(harness.condition("Reconciling").message).toContain("shop-2 to close to clients");
  harness.agents.updateMember("shop-2", { closed: true, executed: upTo(291) });
  await runFor(10);
  expect(isTornDown()).toBe(false);
});

test("reads the new primary if a failover preceded the closing", async () => {
  deleteCluster();
  closeMembers(300, { term: 2 });
  harness.agents.updateMember("shop-2", { executed: upTo(310) });
  await harness.reconcile();
  expect(getSourceHost()).toMatch(/^shop-2-0\./);
});

describe("gives up with an event", () => {
  test("after a minute if the store fails, and names the missing transactions", async () => {
    deleteCluster();
    closeMembers(453);
    await harness.reconcile();
    harness.startPod();
    harness.reportArchiveState({ gtids: upTo(290), problem: "s3: access denied" });
    await runFor(50);
    expect(isTornDown()).toBe(false);
    await runFor(12);
    expect(isTornDown()).toBe(true);
    expect(harness.events("ArchiveIncomplete")).toEqual([
      `Deleting shop before its last commits were archived. The archive lacks the transactions ${UUID}:291-453. Gave up waiting for the archiver to read the binary logs of shop-0 (s3: access denied).`,
    ]);
  });

  test("after a minute if the primary is lost, having archived the most advanced replica", async () => {
    deleteCluster();
    closeMembers(300);
    harness.agents.updateMember("shop-2", { received: upTo(310) });
    harness.agents.members.delete("shop-0");
    await runFor(62);
    expect(getSourceHost()).toMatch(/^shop-2-0\./);
    expect(isTornDown()).toBe(true);
    expect(harness.events("ArchiveIncomplete").join()).toMatch(
      /Commits after 2026-11-21T11:59:30Z may be missing from the archive\. Gave up waiting for shop-0, /,
    );
  });

  test("after a minute if the members have restarted on empty volumes", async () => {
    deleteCluster();
    closeMembers(1, { executed: "", clusterId: undefined });
    await runFor(62);
    expect(harness.events("ArchiveIncomplete")).toHaveLength(1);
  });

  test("after a minute if every reconcile fails", async () => {
    deleteCluster();
    const list = harness.kube.list.bind(harness.kube);
    vi.spyOn(harness.kube, "list").mockImplementation((query) =>
      query.kind === "Secret" ? Promise.reject(new KubeError(403, "list Secret", "forbidden")) : list(query),
    );
    await runFor(62);
    expect(isTornDown()).toBe(true);
    expect(harness.events("ArchiveIncomplete").join()).toContain("list Secret: forbidden");
  });

  test("at once if the cluster is stopped and keeps its volumes", async () => {
    harness.applySpec({ ...SPEC, stopped: true, deletion: { volumes: "retain" } });
    deleteCluster();
    await harness.reconcile();
    expect(harness.events("ArchiveIncomplete").join()).toContain("They remain on the retained volumes.");
  });
});

describe("with finalBackup", () => {
  beforeEach(() => {
    harness.applySpec({ ...SPEC, deletion: { volumes: "delete", finalBackup: true } });
    deleteCluster([CLEANUP], { [ANNOTATION.finalBackup]: "shop-final-202611211200" });
    closeMembers(453);
  });

  test("waits without a limit until finalBackup is disabled, and then still waits for the pods", async () => {
    await runFor(3_600);
    expect(isTornDown()).toBe(false);
    expect(harness.condition("Stalled")).toMatchObject({
      status: "True",
      reason: "FinalArchive",
      message: expect.stringContaining("Set spec.deletion.finalBackup: false"),
    });
    harness.applySpec(SPEC);
    await runFor(3);
    expect(isTornDown()).toBe(true);
    expect(harness.kube.all("PersistentVolumeClaim")).toHaveLength(3);
  });

  test("does not block the deletion of the namespace", async () => {
    await harness.reconcile();
    const why = "unable to create new content in namespace retail because it is being terminated";
    vi.spyOn(harness.kube, "dryRunCreate").mockRejectedValue(new KubeError(403, "create Event", why));
    await harness.reconcileTimes(2);
    expect(isTornDown()).toBe(true);
  });
});

test("closes a paused cluster", async () => {
  harness.applySpec({ ...SPEC, paused: true });
  deleteCluster();
  await harness.reconcile();
  expect(isToldToClose()).toBe(true);
});

test("starts the pods of a stopped cluster, closed to clients, before its volumes are deleted", async () => {
  harness.applySpec({ ...SPEC, stopped: true });
  closeMembers(453, { generation: harness.cluster().metadata.generation });
  await runFor(5);
  const listReplicas = () =>
    harness.kube.all("StatefulSet").map((set) => (set as { spec?: { replicas: number } }).spec?.replicas);
  expect(listReplicas()).toContain(0);
  deleteCluster();
  await harness.reconcile();
  expect(listReplicas()).toEqual([1, 1, 1]);
  expect(isToldToClose()).toBe(true);
});

test("keeps the volumes from a foreground deletion, and recreates what it has removed", async () => {
  expect(harness.kube.find("StatefulSet retail/shop-0")).toMatchObject({
    spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain" } },
  });
  expect(harness.kube.find("Secret retail/shop-system")?.metadata.ownerReferences).toEqual([]);
  deleteCluster([CLEANUP, "foregroundDeletion"]);
  harness.kube.objects.delete("StatefulSet retail/shop-0");
  harness.kube.objects.delete("Deployment retail/shop-archive");
  closeMembers(453);
  await runFor(5);
  expect(harness.cluster().metadata.finalizers).toEqual([CLEANUP]);
  expect(harness.listStatefulSetNames()).toHaveLength(3);
  expect(harness.deployment()?.spec?.replicas).toBe(1);
});

test("opens again when protection is turned on, and forgets the wait", async () => {
  deleteCluster();
  await harness.reconcile();
  harness.applySpec({ ...SPEC, deletion: { protect: true } });
  await runFor(3);
  expect(isToldToClose()).toBeUndefined();
  expect(harness.cluster().metadata.annotations).not.toHaveProperty([ANNOTATION.finalArchive]);
});

test("does not delay the deletion of a cluster without an archive", async () => {
  harness.applySpec({ ...SPEC, backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } });
  deleteCluster();
  await harness.reconcile();
  expect(isTornDown()).toBe(true);
});
