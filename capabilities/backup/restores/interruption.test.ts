/** Tests what happens to a restore whose Job's pod is stopped from outside. */
import { beforeEach, expect, test } from "vitest";
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import type { Pod } from "../../../lib/kube/objects";
import { SAMPLE_BACKUP_STORES, SUCCESSFUL_BACKUP_RESULT } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import type { Job } from "../jobs/jobs";
import { classifyJobFailure } from "../jobs/interruption";

const NOW = new Date("2026-11-21T02:30:00Z");
const ended = (terminated: object) => ({ containerStatuses: [{ name: "backup", state: { terminated } }] });
const DISRUPTED = { conditions: [{ type: "DisruptionTarget", status: "True" }] };

test.each<[string, object, string, string?]>([
  ["reported an error", ended({ exitCode: 1 }), "failed"],
  ["ran out of memory", ended({ exitCode: 137, reason: "OOMKilled" }), "failed"],
  ["was killed", ended({ exitCode: 137, reason: "Error" }), "interrupted"],
  ["was on a node that restarted", ended({ exitCode: 255, reason: "Unknown" }), "interrupted"],
  ["was evicted by the kubelet", { phase: "Failed", reason: "Evicted" }, "interrupted"],
  ["was preempted", { ...ended({ exitCode: 1 }), ...DISRUPTED }, "interrupted"],
  ["was deleted and has stopped", ended({ exitCode: 1 }), "interrupted", "2026-11-21T02:30:10Z"],
  ["was deleted and still runs", { phase: "Running" }, "stopping", "2026-11-21T02:30:10Z"],
  ["is on a lost node", { phase: "Running" }, "failed", "2026-11-21T02:28:00Z"],
])("classifies a Job whose pod %s", (_, status, expected, deletionTimestamp) => {
  expect(classifyJobFailure({} as Job, { metadata: { deletionTimestamp }, status } as Pod, NOW)).toBe(
    expected,
  );
});

test("a Job whose pod was deleted at its deadline gets no successor", () => {
  const job = { status: { conditions: [{ type: "FailureTarget", reason: "DeadlineExceeded" }] } } as Job;
  expect(classifyJobFailure(job, undefined, NOW)).toBe("failed");
});

const JOB = "back-00000001";
let harness: RestoreTestHarness;
beforeEach(async () => {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

const findClaim = () => harness.kube.find(`PersistentVolumeClaim retail/${JOB}-scratch`);

async function startDatabaseRestore(): Promise<void> {
  harness.createRestore("back", { databases: ["shop"] });
  await harness.reconcileTimes(2);
  const conditions = [{ type: "Ready", status: "True", reason: HEALTHY_REASON, message: "" }];
  for (const user of harness.kube.all("MySQLUser")) harness.kube.putStatus(user, { conditions });
  await harness.reconcile();
}

async function schedulePod(): Promise<void> {
  harness.startJobs({ phase: "Pending", conditions: [{ type: "PodScheduled", status: "True" }] });
  await harness.reconcile();
}

async function killJob(): Promise<void> {
  harness.startJobs();
  harness.finishJob(JOB, undefined, 137);
  await harness.reconcile();
  harness.kube.collectGarbage();
  await harness.reconcile();
}

test("an in-place restore keeps its data for five successors, and then fails", async () => {
  harness.createRestore("back");
  await harness.reconcileTimes(2);
  for (let interruptions = 1; interruptions <= 5; interruptions += 1) {
    await killJob();
    expect(harness.getRestore("back").status).toMatchObject({ phase: "Preparing", interruptions });
    expect(harness.jobs()).toHaveLength(1);
  }
  expect(harness.listAgentRequests).toEqual([]);
  await killJob();
  expect(harness.describeRestore("back")).toMatch(/^Failed: .*exited with code 137/);
});

test("the successor of a database restore's Job gets the same volume, which is deleted at the end", async () => {
  await startDatabaseRestore();
  const { uid } = findClaim()?.metadata ?? expect.fail("there is no claim");
  await killJob();
  await schedulePod();
  expect(findClaim()?.metadata).toMatchObject({
    uid,
    ownerReferences: [{ uid: harness.jobs()[0].metadata.uid }],
  });
  expect(harness.events("RestoreWarning")).toEqual([expect.stringContaining("The Job was interrupted")]);
  harness.finishJob(JOB, SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  expect(findClaim()).toBeUndefined();
});

test("a successor that no node can run with that volume starts again on a new one", async () => {
  await startDatabaseRestore();
  const claim = findClaim() ?? expect.fail("there is no claim");
  harness.kube.putStatus(claim, { phase: "Bound" });
  await killJob();
  harness.startJobs({ phase: "Pending", conditions: [{ type: "PodScheduled", status: "False" }] });
  await harness.reconcile();
  expect(findClaim()?.metadata.uid).toBe(claim.metadata.uid);
  harness.nowMs += 180_000;
  await harness.reconcileTimes(2);
  expect(findClaim()?.metadata.uid).toSatisfy((uid) => uid !== undefined && uid !== claim.metadata.uid);
});

test("deleting the Job starts the restore again, once its volume is gone", async () => {
  await startDatabaseRestore();
  await schedulePod();
  await harness.kube.delete({ apiVersion: "batch/v1", kind: "Job", namespace: "retail", name: JOB });
  // No watch reports that the volume is gone.
  expect(await harness.reconcile()).toEqual({ requeueAfterMs: 1_000 });
  expect(harness.describeRestore("back")).toContain(`Waiting for volume ${JOB}-scratch of the previous Job`);
  harness.kube.collectGarbage();
  await harness.reconcile();
  expect(harness.jobs()).toHaveLength(1);
});

test("leaves the claim unchanged while the scheduler updates it", async () => {
  await startDatabaseRestore();
  const before = structuredClone(findClaim());
  harness.startJobs({ phase: "Pending" });
  await harness.reconcile();
  expect(findClaim()).toEqual(before);
  expect(before?.metadata.ownerReferences).toMatchObject([{ kind: "MySQLRestore" }]);
});
