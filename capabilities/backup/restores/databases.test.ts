/**
 * Tests restores of individual databases: the cluster stays available, and the pre-restore data remains until
 * the restore is concluded.
 */
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { expectToMatchGoldenFile } from "../../../test/kit/controller/fakes";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";

let harness: RestoreTestHarness;
beforeEach(async () => {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

const users = (): KubeObject[] => harness.kube.all("MySQLUser");
const jobs = (): string[] => harness.jobs().map(({ metadata }) => metadata.name);

/** Simulates the MySQLUser controller. */
async function markUsersReady(): Promise<void> {
  const conditions = [{ type: "Ready", status: "True", reason: HEALTHY_REASON, message: "It is in MySQL." }];
  for (const user of users()) harness.kube.putStatus(user, { conditions });
  await harness.reconcile();
}

async function finishJob(answer: object, exitCode = 0): Promise<void> {
  harness.startJobs();
  harness.finishJob(jobs()[0] ?? "", answer, exitCode);
  await harness.reconcile();
}

/** Advances a restore until the databases are loaded and about to be swapped in. */
async function loadDatabases(): Promise<void> {
  harness.createRestore("back", { databases: ["shop", "orders"] });
  await harness.reconcileTimes(2);
  await markUsersReady();
  await finishJob(SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
}

async function loadAndSwap(): Promise<void> {
  await loadDatabases();
  await finishJob({ refused: [] });
}

test("reports that it waits for the deletion of its previous account", async () => {
  harness.createRestore("back", { databases: ["shop"] });
  await harness.reconcileTimes(2);
  for (const user of users())
    harness.kube.put({ ...user, metadata: { ...user.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
  await markUsersReady();
  expect(harness.describeRestore("back")).toBe(
    "Preparing: Waiting for the previous MySQLUser back-00000001 to be deleted.",
  );
  expect(jobs()).toEqual([]);
});

test("loads the databases alongside the current ones with a Job that has its own MySQL account", async () => {
  harness.createRestore("back", { databases: ["shop", "orders"], to: { latest: true }, skipGtids: "a:1" });
  await harness.reconcileTimes(2);
  expect(harness.describeRestore("back")).toBe(
    "Preparing: Waiting for MySQLUser back-00000001 to become ready.",
  );
  expect(jobs()).toEqual([]);
  await markUsersReady();
  expect(harness.describeRestore("back")).toBe("Preparing: Restoring s3://shop-mysql/prod/5e0c/base/x.");
  expectToMatchGoldenFile(
    [...users().map(({ spec }) => spec), ...harness.getNormalisedJobs()],
    join(__dirname, "testdata/databases.yaml"),
  );
  expect([harness.isClosed(), harness.listAgentRequests]).toEqual([false, []]);
});

test("passes holdEvents to the Job, and keeps its warnings after the swap", async () => {
  const warnings = ["Events are held."];
  harness.createRestore("back", { databases: ["shop"], holdEvents: false, acceptDifferences: ["rows"] });
  await harness.reconcileTimes(2);
  await markUsersReady();
  expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({
    holdEvents: false,
    acceptDifferences: ["rows"],
  });
  await finishJob({ ...SUCCESSFUL_BACKUP_RESULT, warnings });
  await harness.reconcile();
  await finishJob({ refused: [] });
  expect(harness.kube.all("MySQLRestore")).toMatchObject([
    { status: { phase: "AwaitingConclusion", warnings } },
  ]);
  expect(harness.events("RestoreWarning")).toEqual([expect.stringContaining("Events are held.")]);
});

test("a difference fails the restore before the swap, and the message has the field and the flag", async () => {
  harness.createRestore("back", { databases: ["shop"] });
  await harness.reconcileTimes(2);
  await markUsersReady();
  await finishJob({ error: "the data differs.", differences: ["rows", "constraints"] }, 1);
  await harness.reconcile();
  expect(jobs()).toEqual(["giveup-back-00000001"]);
  await finishJob({ refused: [] });
  expect(harness.describeRestore("back")).toMatch(
    /^Failed: .*spec\.acceptDifferences: \[rows, constraints\] \(--accept-differences=rows,constraints\)/,
  );
});

test.each([
  [{}, false],
  [{ conclude: "revert" }, false],
  [{ conclude: "accept", holdEvents: true }, false],
  [{ conclude: "accept" }, true],
  [{ holdEvents: false }, true],
] as const)("after the change %j, whether the events are released is %s", async (change, isReleased) => {
  await loadAndSwap();
  harness.changeRestore("back", change);
  await harness.reconcileTimes(2);
  expect(harness.getLastIntent()?.releasedHolds).toEqual(isReleased ? ["00000001"] : undefined);
});

test("the cluster reports held events, also without a primary, and stays ready", async () => {
  const heldEvents = [{ hold: "00000001", count: 12, examples: ["shop.purge"] }];
  harness.agents.updateAllMembers({ heldEvents });
  await harness.reconcile();
  expect(harness.condition("Ready").status).toBe("True");
  harness.agents.members.clear();
  await harness.reconcile();
  expect(harness.cluster().status?.heldEvents).toEqual(heldEvents);
  expect(harness.condition("EventsReleased")).toMatchObject({
    status: "False",
    reason: "HeldAfterRestore",
    message: expect.stringMatching(
      /12 scheduled events: shop.purge and others.* shop -n retail --release-events$/,
    ),
  });
});

test("the condition disappears when the primary holds no more events", async () => {
  for (const heldEvents of [[{ hold: "bootstrap", count: 1, examples: ["shop.purge"] }], []]) {
    harness.agents.updateAllMembers({ heldEvents });
    await harness.reconcile();
    expect(harness.condition("EventsReleased").status).toBe(heldEvents.length > 0 ? "False" : undefined);
  }
});

test("swaps the databases, removes the account and awaits the conclusion", async () => {
  await loadDatabases();
  expect(jobs()).toEqual(["take-back-00000001"]);
  expect(harness.describeRestore("back")).toMatch(
    /^Preparing: Waiting for Job take-back-00000001 to swap in the restored databases/,
  );
  await finishJob({ refused: ["view shop.odd: no such table"] });
  expect(harness.describeRestore("back")).toMatch(
    /^AwaitingConclusion: Restored databases shop, orders as of \S+\. .*in porpoise_former_00000001_shop, porpoise_former_00000001_orders; .* MySQL could not recreate: view shop.odd: no such table.$/,
  );
  expect([users(), jobs(), harness.isClosed(), harness.listAgentRequests]).toEqual([[], [], false, []]);
  await harness.reconcileTimes(2);
  expect(jobs()).toEqual([]);
});

test.each([
  ["accept", "Accepted: Accepted the restore of databases shop, orders and deleted the pre-restore data."],
  ["revert", "Reverted: Reverted databases shop, orders to the pre-restore data."],
] as const)("concludes a database restore with %s and cleans up", async (conclude, expectedMessage) => {
  await loadAndSwap();
  harness.changeRestore("back", { conclude });
  await harness.reconcile();
  await markUsersReady();
  expect(harness.jobs().map((job) => harness.getJobConfig(job))).toEqual([
    { step: conclude, id: "00000001", login: "/etc/porpoise/login" },
  ]);
  await finishJob({ refused: [] });
  expect([harness.describeRestore("back"), users(), jobs()]).toEqual([expectedMessage, [], []]);
});

test.each([
  [
    undefined,
    /pre-restore data in porpoise_former_00000001_app; /,
    "Reverted tables app.orders, app.items to the pre-restore data.",
  ],
  [
    "copy",
    /as of \S+ into database copy\. /,
    "Reverted the restore and dropped the copies of tables app.orders, app.items in database copy.",
  ],
])("restores tables into %s without closing the cluster, and reverts", async (into, awaiting, reverted) => {
  const tables = ["orders", "items"].map((name) => ({ database: "app", name }));
  harness.createRestore("back", { tables, ...(into !== undefined && { into }) });
  await harness.reconcileTimes(2);
  await markUsersReady();
  expect(harness.jobs().map((job) => harness.getJobConfig(job))).toMatchObject([
    { databases: [], selection: { tables, ...(into !== undefined && { into }) } },
  ]);
  await finishJob(SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  await finishJob({ refused: [] });
  expect(harness.describeRestore("back")).toMatch(awaiting);
  harness.changeRestore("back", { conclude: "revert" });
  await harness.reconcile();
  await markUsersReady();
  expect(harness.describeRestore("back")).toContain(into === undefined ? "to swap" : "to drop the copy");
  await finishJob({ refused: [] });
  expect([harness.describeRestore("back"), harness.isClosed(), harness.listAgentRequests]).toEqual([
    `Reverted: ${reverted}`,
    false,
    [],
  ]);
});

test("reports why a database restore failed and leaves nothing behind", async () => {
  harness.createRestore("back", { databases: ["sales"] });
  await harness.reconcileTimes(2);
  await markUsersReady();
  await finishJob({ error: "there is no database sales; there are: shop" }, 1);
  await harness.reconcile();
  expect(jobs()).toEqual(["giveup-back-00000001"]);
  await finishJob({ refused: [] });
  expect(harness.describeRestore("back")).toBe(
    "Failed: Failed to restore database sales: there is no database sales; there are: shop. The current data is unchanged.",
  );
  expect([users(), jobs()]).toEqual([[], []]);
});

test("retries the swap when tables are busy", async () => {
  await loadDatabases();
  await finishJob(
    { error: "shop cannot be exchanged: connection 7 of web@10.0.0.1 has a transaction on shop.t" },
    1,
  );
  expect(harness.describeRestore("back")).toMatch(
    /^Preparing: Waiting for a retry after this error: shop cannot be exchanged: connection 7/,
  );
  harness.nowMs += 61_000;
  await harness.reconcileTimes(2);
  expect(jobs()).toEqual(["take-back-00000001"]);
  harness.kube.collectGarbage();
  harness.startJobs();
  await harness.reconcile();
  expect(harness.describeRestore("back")).toMatch(/The previous attempt failed: .* connection 7/);
});

test("reports the time of the backup's data, not that of its start", async () => {
  const dataAt = "2026-11-21T12:03:00Z";
  harness.createRestore("back", { databases: ["shop"] });
  await harness.reconcileTimes(2);
  await markUsersReady();
  await finishJob({ ...SUCCESSFUL_BACKUP_RESULT, dataAt });
  expect(harness.getRestore("back").status?.restoredTo).toBe(dataAt);
});

test("drops the loaded data if deleted before the swap, and reports where the pre-restore data is if deleted after it", async () => {
  await loadDatabases();
  const gone = new Date(harness.nowMs).toISOString();
  await finishJob({ error: "busy" }, 1);
  harness.changeRestore("back", {}, gone);
  await harness.reconcile();
  expect(jobs()).toContain("giveup-back-00000001");
  harness.startJobs();
  harness.finishJob("giveup-back-00000001", { refused: [] });
  await harness.reconcile();
  expect([harness.getRestore("back")?.metadata.finalizers ?? [], users()]).toEqual([[], []]);

  harness.createRestore("later", { databases: ["shop"] });
  await harness.reconcileTimes(2);
  await markUsersReady();
  harness.startJobs();
  harness.finishJob("later-00000002", SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcileTimes(2);
  harness.startJobs();
  harness.finishJob("take-later-00000002", { refused: [] });
  await harness.reconcile();
  harness.changeRestore("later", {}, gone);
  await harness.reconcile();
  expect(harness.events("Accepted").at(-1)).toContain(
    "The pre-restore data remains in porpoise_former_00000002_shop.",
  );
});

test("removes the restore's account when the cluster is deleted", async () => {
  await loadDatabases();
  expect(users()).toHaveLength(1);
  harness.kube.objects.delete("MySQLCluster retail/shop");
  await harness.reconcile();
  expect([harness.describeRestore("back"), users()]).toEqual([
    expect.stringMatching(/^Failed: Cluster shop was deleted\. .* porpoise\.restore_00000001_served exists/),
    [],
  ]);
});

test.each([
  ["swap", {}, "Cancelled", "No data swap was committed"],
  ["swap", { live: true }, "Accepted", "The restored data is in use"],
  ["revert", { live: true }, "Cancelled", "the empty databases whose names contain 00000001"],
  ["revert", { live: true }, "Cancelled", "cancelled its revert. The restored data is in use"],
  ["revert", {}, "Reverted", "The revert was committed"],
] as const)(
  "deletion ends a waiting %s, and reports the result %j",
  async (step, result, reason, message) => {
    await loadDatabases();
    if (step === "revert") {
      await finishJob({ refused: [] });
      harness.changeRestore("back", { conclude: "revert" });
      await harness.reconcile();
      await markUsersReady();
    }
    harness.startJobs();
    await harness.reconcile();
    expect(harness.describeRestore("back")).toMatch(/Open transactions .* delete this MySQLRestore/);
    harness.changeRestore("back", {}, new Date(harness.nowMs).toISOString());
    await harness.reconcile();
    expect(jobs()).toEqual(["giveup-back-00000001"]);
    await finishJob({ refused: [], ...result });
    expect([harness.getRestore("back"), jobs(), users()]).toEqual([undefined, [], []]);
    expect(harness.events(reason).join()).toContain(message);
  },
);

test("the next restore waits until the swap of a deleted one has been cancelled", async () => {
  await loadDatabases();
  harness.changeRestore("back", {}, new Date(harness.nowMs).toISOString());
  harness.createRestore("again", { databases: ["shop"] });
  await harness.reconcile();
  expect(harness.describeRestore("again")).toMatch(/^Pending: Waiting for the cleanup of .* back/);
  await finishJob({ refused: [] });
  expect(harness.describeRestore("again")).toMatch(/^Preparing/);
});

test.each(["paused", "stopped"])(
  "a restore deleted on a %s cluster runs its cleanup Job afterwards, however late",
  async (field) => {
    await loadDatabases();
    harness.applySpec({ backup: SAMPLE_BACKUP_STORES, [field]: true });
    harness.changeRestore("back", {}, new Date(harness.nowMs).toISOString());
    await harness.reconcile();
    expect(jobs()).toEqual([]);
    expect(harness.describeRestore("back")).toMatch(/Waiting for cluster shop to be .* triggers/);
    harness.nowMs += 3_600_000;
    harness.applySpec({ backup: SAMPLE_BACKUP_STORES });
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("back")).toContain("Cleaning up");
    expect(jobs()).toEqual(["giveup-back-00000001"]);
    await finishJob({ refused: [] });
    expect([harness.getRestore("back"), jobs(), users()]).toEqual([undefined, [], []]);
  },
);

test("a pause restarts the time limit of a deleted restore's cleanup", async () => {
  await loadDatabases();
  harness.changeRestore("back", {}, new Date(harness.nowMs).toISOString());
  await harness.reconcile();
  for (const paused of [true, false]) {
    harness.nowMs += 3_600_000;
    harness.applySpec({ backup: SAMPLE_BACKUP_STORES, paused });
    await harness.reconcile();
  }
  expect(harness.describeRestore("back")).toContain("Cleaning up");
  harness.nowMs += 3_600_000;
  await harness.reconcile();
  expect(harness.getRestore("back")).toBeUndefined();
  expect(harness.events("Failed").join()).toContain("triggers");
});

test.each([
  [{ into: "copy" }, true, "AwaitingConclusion", []],
  [{ into: "copy" }, false, "Preparing", ["take-back-00000001"]],
  [{}, undefined, "Preparing", ["take-back-00000001"]],
])("the Job that loads the tables of %j swaps them in: %s", async (spec, isSwappedIn, phase, jobs) => {
  await startTableRestore({}, spec);
  const { swapsIn } = harness.getJobConfig(harness.jobs()[0]) as { swapsIn?: true };
  expect(swapsIn).toBe("into" in spec || undefined);
  await finishJob({ ...SUCCESSFUL_BACKUP_RESULT, isSwappedIn });
  await harness.reconcile();
  expect(harness.getRestore("back")?.status).toMatchObject({ phase, restoredTo: expect.any(String) });
  expect(harness.jobs().map(({ metadata }) => metadata.name)).toEqual(jobs);
});

const GIB = 2 ** 30;

function describeLoadJob(): { readonly selective?: object; readonly storage?: unknown } {
  const [job] = harness.jobs();
  const claim = harness.kube.find("PersistentVolumeClaim retail/back-00000001-scratch");
  const [, storage] = /"requests":\{"storage":"(\w+)"/.exec(JSON.stringify(claim)) ?? [];
  return { selective: (harness.getJobConfig(job) as { selective?: object }).selective, storage };
}

/** Kubernetes deletes the pod of a Job that is replaced. */
async function askForAnotherJob(retry: object): Promise<void> {
  await finishJob({ retry });
  await harness.kube.delete(toObjectRef(harness.findJobPod("back-00000001")!));
  await harness.reconcile();
}

async function startTableRestore(backup: object = {}, spec: object = {}): Promise<void> {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({
    storage: { size: "1Ti" },
    backup: { ...SAMPLE_BACKUP_STORES, ...backup },
  });
  harness.agents.updateAllMembers({
    disk: { totalBytes: 1024 * GIB, freeBytes: 524 * GIB, ownBytes: 500 * GIB },
  });
  harness.createRestore("back", { tables: [{ database: "shop", name: "orders" }], ...spec });
  await harness.reconcileTimes(2);
  await markUsersReady();
}

test("a table restore starts with a small volume, and gets a larger one or a full restore if its Job asks", async () => {
  await startTableRestore();
  expect(describeLoadJob()).toEqual({
    storage: "10Gi",
    selective: { bytes: 10 * GIB, fullBytes: 600 * GIB },
  });

  await askForAnotherJob({ scratchBytes: 40.5 * GIB });
  expect(describeLoadJob()).toEqual({
    storage: "41Gi",
    selective: { bytes: 41 * GIB, fullBytes: 600 * GIB },
  });
  expect(await harness.reconcile()).not.toEqual({ requeueAfterMs: 1_000 });

  const fullBecause = "transaction a:7 was logged as a statement";
  await askForAnotherJob({ fullBecause });
  expect(describeLoadJob()).toEqual({ storage: "600Gi" });
  expect(harness.describeRestore("back")).toContain(`The whole backup is needed, because ${fullBecause}.`);

  await finishJob(SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  await finishJob({ refused: [] });
  expect(harness.kube.all("MySQLRestore")).toMatchObject([
    { status: { phase: "AwaitingConclusion", fullBecause } },
  ]);
});

test("a table restore keeps to the configured size of the temporary volume", async () => {
  await startTableRestore({ scratch: { size: "700Gi" } });
  expect(describeLoadJob()).toEqual({
    storage: "700Gi",
    selective: { bytes: 700 * GIB, fullBytes: 700 * GIB },
  });
});
