/** A data swap is either committed or revoked, whatever is deleted or restarted at whichever step. */
import { beforeEach, describe, expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";

let harness: RestoreTestHarness;
let originalId: string | undefined;
const readAnnotation = (key: string) => harness.cluster().metadata.annotations?.[key];
const getSwapId = (): string => harness.getRestore("back").status?.swap?.clusterId ?? "";
const deleteRestore = (): void => harness.changeRestore("back", {}, new Date(harness.nowMs).toISOString());

beforeEach(async () => {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  originalId = readAnnotation(ANNOTATION.clusterId);
  harness.createRestore("back");
  await harness.reconcileTimes(2);
  harness.startJobs();
  harness.finishJob(harness.getRestoreJobName("back"), SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  harness.openMembers("shop-1");
  await harness.reconcileTimes(2);
  harness.closeMembers();
});

/** Orders the swap, and lets the member report it. The next reconcile commits it. */
async function swap(): Promise<void> {
  await harness.reconcile();
  harness.completeDataSwap("shop-1", { opens: false });
}

describe.each<[string, () => Promise<unknown>]>([
  ["before the order", async () => undefined],
  ["after the order", () => harness.reconcile()],
  [
    "while the restoring member is away",
    () => harness.reconcile().then(() => harness.agents.members.delete("shop-1")),
  ],
  ["after the member has swapped", swap],
])("%s", (_, advance) => {
  test("deleting the restore revokes the new ID before the cluster reopens", async () => {
    await advance();
    const swapId = getSwapId();
    deleteRestore();
    await harness.reconcile();
    expect([readAnnotation(ANNOTATION.revokedClusterIds), harness.isClosed()]).toEqual([swapId, true]);
    await harness.reconcile();
    expect([readAnnotation(ANNOTATION.clusterId), harness.isClosed()]).toEqual([originalId, false]);
    expect(harness.events("Cancelled").join()).toContain("No data swap was committed");
  });

  test("a swap whose restore has vanished is revoked", async () => {
    await advance();
    const swapId = getSwapId();
    harness.kube.objects.delete("MySQLRestore retail/back");
    await harness.reconcileTimes(2);
    expect([readAnnotation(ANNOTATION.revokedClusterIds), harness.isClosed()]).toEqual([swapId, false]);
    expect(readAnnotation(ANNOTATION.clusterId)).toBe(originalId);
  });

  test("a restarted controller that has not listed the restores keeps the cluster closed", async () => {
    await advance();
    harness.openRestores.forget("retail/shop", { namespace: "retail", name: "back" });
    await harness.reconcile();
    expect([readAnnotation(ANNOTATION.revokedClusterIds), harness.isClosed()]).toEqual([undefined, true]);
  });
});

test("orders no swap until every member has stored the pending ID", async () => {
  harness.agents.updateMember("shop-2", { pendingClusterId: undefined });
  await harness.reconcile();
  expect(harness.listAgentRequests).toEqual([]);
});

test("never adopts a primary whose ID only the surviving volumes have revoked", async () => {
  await harness.reconcile();
  harness.openMembers("shop-0");
  harness.agents.updateMember("shop-0", { revokedClusterIds: [getSwapId()] });
  harness.completeDataSwap("shop-1");
  harness.kube.objects.delete("MySQLRestore retail/back");
  await harness.reconcileTimes(2);
  expect([readAnnotation(ANNOTATION.clusterId), harness.events("Recovered")]).toEqual([originalId, []]);
});

test("deleting the restore after the commit completes the swap and says where the former data is", async () => {
  await swap();
  const swapId = getSwapId();
  await harness.reconcile();
  deleteRestore();
  await harness.reconcileTimes(2);
  expect([harness.getLastIntent()?.clusterId, harness.isClosed()]).toEqual([swapId, false]);
  expect(readAnnotation(ANNOTATION.revokedClusterIds)).toBeUndefined();
  expect(harness.events("Accepted").join()).toContain("remains on shop-1 in /data/restore/former");
});

test.each([
  [
    0,
    "Cancelled",
    "The restored data is in use. The pre-restore data remains on shop-1 in /data/restore/former",
  ],
  [
    1,
    "Reverted",
    "The pre-restore data is in use. The restored data remains on shop-1 in /data/restore/undone",
  ],
] as const)(
  "deleting a revert %i reconciles after its swap emits %s",
  async (reconciles, reason, message) => {
    await swap();
    await harness.reconcileTimes(2);
    harness.openMembers("shop-1");
    await harness.reconcile();
    harness.changeRestore("back", { conclude: "revert" });
    await harness.reconcileTimes(2);
    harness.closeMembers();
    await swap();
    await harness.reconcileTimes(reconciles);
    deleteRestore();
    await harness.reconcile();
    expect(harness.events(reason).join()).toContain(message);
  },
);

test("abandons the swap if mysqld does not start on the restored data", async () => {
  await swap();
  harness.agents.updateMember("shop-1", { mysqld: "down" });
  harness.nowMs += 600_000;
  await harness.reconcileTimes(2);
  expect(harness.describeRestore("back")).toMatch(/^Failed: Abandoned the data swap: .* keeps its data\.$/);
  expect([readAnnotation(ANNOTATION.clusterId), harness.isClosed()]).toEqual([originalId, false]);
});

test("does not roll back a committed swap whose member may have accepted writes", async () => {
  await swap();
  await harness.reconcileTimes(2);
  harness.agents.updateMember("shop-1", { executed: `${getSwapId()}:9` });
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(harness.getRestore("back").status?.swap?.failure).toBeUndefined();
});

test("a revert leaves the cluster open while the scaled-in restoring member does not respond", async () => {
  await swap();
  await harness.reconcileTimes(2);
  harness.openMembers("shop-1");
  await harness.reconcile();
  harness.applySpec({ backup: SAMPLE_BACKUP_STORES, instances: 1 });
  const configuration = { term: 10, version: 1, voters: ["shop-0.1"], witnesses: [], k: 0 };
  harness.agents.updateAllMembers({ clusterId: getSwapId(), term: 10, configuration });
  harness.openMembers("shop-0");
  harness.agents.members.delete("shop-1");
  harness.changeRestore("back", { conclude: "revert" });
  await harness.reconcileTimes(2);
  expect(harness.describeRestore("back")).toContain("AwaitingConclusion: Waiting for shop-1 to respond");
});
